import { internal, type InternalConfigOptions } from '@conclave/client/internal';
import { CommandInstance } from '../../../apps/cli/src/run/command-instance.js';
import { ConfigFiles } from '../../../apps/cli/src/run/config-files.js';
import { type RunHost } from '../../../apps/cli/src/run/run-host.js';
import { planOf } from '../../../apps/cli/src/run/run-plan.js';
import { type Published } from '../model/published.js';
import { ownNamespaces } from './cast.js';
import { Command } from './command.js';
import { Connection } from './connection.js';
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
    const flags = { env, prefix: 'APP', restart: true, ...(hasHealthCheck && { health: ['probe'] }) };
    const plan = planOf(ownNamespaces(app), ['app'], flags, {});
    this.process = new Process(world.time);
    this.connection = new Connection(world.store.nextMember(), this.process);
    const config: InternalConfigOptions = {
      ...{ env, app, instanceId: id, build: 'run', address: '127.0.0.1', cache: false },
      ...{ environment: { CONCLAVE_SECRET_KEY: appKey }, restartsApplication: true, report: true },
      [internal]: { variables: plan.variables },
    };
    const client = this.connection.client(world.newRandom(id), {
      auth: { username, password },
      scope: 'app',
      config,
    });
    this.instance = new CommandInstance(client, {
      ...{ plan, files: ConfigFiles.open([]), channel: undefined, host: this.host() },
      checks: {
        validate: () => Promise.resolve([]),
        health: () => Promise.resolve({ healthy: this.isUp, reason: '--health exited with 1' }),
      },
      diagnostics: {
        log: (message) => world.note(`${id} logs`, message),
        remember: (violations) => violations,
      },
    });
    world.plant?.wrapper?.(this.instance);
    void this.instance
      .follow()
      .then(() => client.close({ crashed: !this.instance.installation.stopping.aborted }))
      .then(() => this.crash());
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

  private host(): RunHost {
    const { process, world, options } = this;
    const draw = world.newRandom(`${options.id} turns`);
    const traits = { startMs: options.startMs, mayHang: options.hasHealthCheck };
    return {
      now: () => process.monotonic(),
      random: () => draw.next(),
      wait: (ms, signal) => wait(process, ms, signal),
      startLauncher: () => {
        const { published } = world.model;
        return Promise.resolve(new Command(process, traits, (command) => this.onLaunch(command, published)));
      },
    };
  }

  private onLaunch(command: Command, published: Published): void {
    this.commands.push(command);
    this.world.disturb(`${this.options.id} starts its command`, turnMs);
    this.world.notify('onLaunch', this, command, published);
  }
}

function wait(process: Process, ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = (): void => {
      timer.cancel();
      reject(new Error('aborted'));
    };
    const timer = process.setTimer(ms, () => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
    signal?.addEventListener('abort', abort, { once: true });
  });
}
