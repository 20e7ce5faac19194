import { type CommandInstance } from '../../../apps/cli/src/run/command-instance.js';
import { type Published } from '../model/published.js';
import { ownNamespaces } from './cast.js';
import { Command } from './command.js';
import { Connection } from './connection.js';
import { restartPlan, runToEnd, supervise, wrapperConfig } from './supervision.js';
import { Process } from './time.js';
import { type World } from './world.js';

export interface WrapperOptions {
  readonly env: string;
  readonly app: string;
  readonly id: string;
  readonly hasHealthCheck: boolean;
  readonly startMs: number;
}

/** The longest wait for a turn, which follows each start of another instance. */
const turnMs = 60_000;

/** `conclave run --restart` with its default times. The production code supervises a simulated command. */
export class Wrapper {
  readonly process: Process;
  /** Every command that it has started, oldest first. */
  readonly commands: Command[] = [];
  isAlive = true;
  private readonly connection: Connection;
  private readonly instance: CommandInstance;

  constructor(
    private readonly world: World,
    readonly options: WrapperOptions,
  ) {
    const { env, app, id, hasHealthCheck } = options;
    const { token, appKey } = world.fleet.deployment(env, app);
    const [username, password] = token.split(':');
    const plan = restartPlan(env, ownNamespaces(app), hasHealthCheck);
    this.process = new Process(world.time);
    this.connection = new Connection(world.store.nextMember(), this.process);
    const identity = { env, app, instanceId: id, build: 'run', address: '127.0.0.1' };
    const client = this.connection.client(world.newRandom(id), {
      auth: { username, password },
      scope: 'app',
      config: wrapperConfig(plan, { ...identity, environment: { CONCLAVE_SECRET_KEY: appKey } }),
    });
    this.instance = supervise(client, {
      plan,
      process: this.process,
      draw: world.newRandom(`${id} turns`),
      newCommand: () => this.newCommand(),
      isUp: () => this.isUp,
      log: (message) => world.note(`${id} logs`, message),
    });
    world.plant?.wrapper?.(this.instance);
    void runToEnd(this.instance, client).then(() => this.crash());
    world.disturb(`${id} starts`);
  }

  get isUp(): boolean {
    return this.commands.at(-1)?.state === 'up';
  }

  stop(): void {
    if (this.process.isFrozen) this.crash();
    else this.instance.installation.forward('SIGTERM');
  }

  crash(): void {
    this.isAlive = false;
    this.connection.kill();
    this.world.disturb(`${this.options.id} has ended`);
  }

  private newCommand(): Command {
    const { startMs, hasHealthCheck: mayHang } = this.options;
    const { published } = this.world.model;
    return new Command(this.process, { startMs, mayHang }, (command) => this.onLaunch(command, published));
  }

  private onLaunch(command: Command, published: Published): void {
    this.commands.push(command);
    this.world.disturb(`${this.options.id} starts its command`, turnMs);
    this.world.notify('onLaunch', this, command, published);
  }
}
