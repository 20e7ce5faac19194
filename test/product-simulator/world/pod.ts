import { configClass, type ConclaveClient, type ConfigRef } from '@conclave/client';
import { flatten } from '../model/values.js';
import { harmsOf } from './builds.js';
import { ownNamespaces } from './cast.js';
import { Connection } from './connection.js';
import { Process } from './time.js';
import { type World } from './world.js';

export interface PodOptions {
  readonly env: string;
  readonly app: string;
  readonly id: string;
  readonly startMs: number;
  readonly stopMs: number;
}

const restartDelayMs = 10_000;

/**
 * A process whose database is open only while it is up, so its health check, handler and validator fail in the other
 * phases. A harmful value ends its start, and its supervisor restarts it for as long as that value is current.
 */
export class Pod {
  phase: 'starting' | 'up' | 'stopping' | 'ended' = 'starting';
  hasBeenUp = false;
  /** True once it has had a harmful value while it was up. */
  wasHarmed = false;
  private readonly process: Process;
  private readonly connection: Connection;
  private readonly client: ConclaveClient;
  private refs: readonly ConfigRef<object>[] = [];

  constructor(
    private readonly world: World,
    readonly options: PodOptions,
  ) {
    const { env, app, id } = options;
    const { token, appKey } = world.fleet.deployment(env, app);
    const [username, password] = token.split(':');
    this.process = new Process(world.time);
    this.connection = new Connection(world.store.nextMember(), this.process);
    const identity = { env, app, appKey, instanceId: id, build: 'normal', address: '127.0.0.1' };
    this.client = this.connection.client(world.newRandom(id), {
      auth: { username, password },
      config: { ...identity, cache: false, environment: {}, start: { up: 'manual' } },
    });
    world.plant?.pod?.(this.client);
    world.pods.push(this);
    this.start().catch(() => this.crash());
  }

  stop(): void {
    if (this.phase === 'stopping' || this.phase === 'ended') return;
    this.enter('stopping');
    this.world.disturb(`${this.options.id} stops`, this.options.stopMs);
    this.client.stopAcquiring();
    this.process.setTimer(this.options.stopMs, () => {
      void this.client.close().then(() => this.exit());
    });
  }

  crash(): void {
    if (this.phase === 'stopping' || this.phase === 'ended') return;
    this.exit();
    this.world.time.after(restartDelayMs, () => void new Pod(this.world, this.options));
  }

  private async start(): Promise<void> {
    const { config } = this.client;
    config.addHealthCheck(() => this.query());
    config.addValidator(() => (this.phase === 'stopping' ? ['the database is closed'] : []));
    const classes = ownNamespaces(this.options.app).map((namespace) =>
      configClass<object>({ name: 'Settings', namespace, validate: (value) => ({ value }) }),
    );
    this.refs = await Promise.all(classes.map((each) => config.ref(each)));
    await this.pause(this.options.startMs);
    if (this.phase !== 'starting' || this.isHarmful) return this.crash();
    for (const ref of this.refs) config.onChange(ref, () => this.pause(1_500).then(() => this.query()));
    this.hasBeenUp = true;
    this.enter('up');
    this.client.markUp();
  }

  private get isHarmful(): boolean {
    return this.refs.some(({ value }) => harmsOf(flatten(value)).length > 0);
  }

  private query(): void {
    this.wasHarmed ||= this.phase === 'up' && this.isHarmful;
    if (this.phase !== 'up' || this.isHarmful) throw new Error('the database is not available');
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.process.setTimer(ms, resolve));
  }

  private exit(): void {
    this.enter('ended');
    this.connection.kill();
  }

  private enter(phase: Pod['phase']): void {
    this.phase = phase;
    this.world.note(`${this.options.id}: ${phase}`);
  }
}
