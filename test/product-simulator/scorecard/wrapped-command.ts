import { type CommandInstance } from '../../../apps/cli/src/run/command-instance.js';
import { Command } from '../world/command.js';
import { restartPlan, runToEnd, supervise, wrapperConfig } from '../world/supervision.js';
import { type FleetProcess, identityOf, type Placement } from './fleet-process.js';
import { type Host, subject } from './site.js';

/** A command under `conclave run --restart`. It has no SDK, so it counts no work. */
export class WrappedCommand implements FleetProcess {
  private readonly host: Host;
  private readonly instance: CommandInstance;
  private command: Command | undefined;
  private hasEnded = false;

  constructor(private readonly placement: Placement) {
    const { site, fleet, id } = placement;
    const plan = restartPlan(subject.env, [`${subject.app}/${subject.namespace}`], fleet.hasHealthCheck);
    this.host = site.newHost();
    const client = site.newClient(this.host, wrapperConfig(plan, identityOf(placement)));
    this.instance = supervise(client, {
      plan,
      process: this.host.process,
      draw: site.newRandom(),
      newCommand: () => this.newCommand(),
      isUp: () => this.isUp,
      log: (message) => site.note(`${id}: ${message}`),
    });
    void runToEnd(this.instance, client).then(() => this.end(!this.instance.installation.stopping.aborted));
  }

  get isUp(): boolean {
    return !this.hasEnded && this.command?.state === 'up';
  }

  stop(): void {
    this.placement.site.note(`${this.placement.id} gets SIGTERM`);
    this.instance.installation.forward('SIGTERM');
  }

  kill(): void {
    this.placement.site.note(`${this.placement.id} is killed`);
    this.end(true);
  }

  private newCommand(): Command {
    const { fleet, effectOf } = this.placement;
    const harmOf = ([value = '']: readonly string[]): Command['harm'] => {
      const { hangs = false, crashesAfterSeconds } = effectOf(value);
      if (hangs) return { kind: 'freeze', delayMs: 0, value };
      return crashesAfterSeconds === undefined ? undefined : { kind: 'crash', delayMs: 300, value };
    };
    const traits = { startMs: fleet.startMs, mayHang: fleet.hasHealthCheck, harmOf };
    return new Command(this.host.process, traits, (command) => (this.command = command));
  }

  private end(hasCrashed: boolean): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.host.connection.kill();
    this.placement.onEnd(hasCrashed);
  }
}
