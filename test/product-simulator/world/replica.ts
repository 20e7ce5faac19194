import { configClass, type ConclaveClient, type ConfigRef } from '@conclave/client';
import { stepsOf } from '@conclave/client/internal';
import { flatten } from '../model/values.js';
import { type Harm, harmsOf } from './builds.js';
import { ownNamespaces } from './cast.js';
import { Connection } from './connection.js';
import { type PodOptions } from './pod.js';
import { Process } from './time.js';
import { type World } from './world.js';

export interface ReplicaOptions extends PodOptions {
  /** Undefined without change handlers. A harmful value then affects only its start. */
  readonly handlerMs: number | undefined;
  /** The supervisor's delay after a crash. */
  readonly restartMs: number;
  /** False when the supervisor restarts it under another ID. */
  readonly keepsId: boolean;
  readonly isImmune: boolean;
}

/**
 * A process that records what really happens to it. A harmful value ends its start. Later, it makes the change handler
 * throw, hang, crash the process or stop it, always before the handler has succeeded.
 */
export class Replica {
  readonly startedAt: number;
  /** Each time is infinite until it has happened. */
  upAt = Infinity;
  stoppedAt = Infinity;
  crashedAt = Infinity;
  /** When it first had each value, and when its start or a handler first succeeded with it. */
  readonly received = new Map<unknown, number>();
  readonly worked = new Map<unknown, number>();
  /** Each lasts from the call of a handler with a harmful value until the next success of that handler. */
  readonly troubles: { readonly namespace: number; readonly from: number; until: number }[] = [];
  /** When its latest handler call has ended, or will. */
  busyUntil = 0;
  private readonly process: Process;
  private readonly connection: Connection;
  private readonly client: ConclaveClient;

  constructor(
    private readonly world: World,
    readonly options: ReplicaOptions,
    /** The first crash of its predecessors, none of which has been up since. */
    readonly crashingSince = Infinity,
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
    this.startedAt = this.note('starts');
    world.replicas.push(this);
    this.start().catch(() => this.crash());
  }

  get endedAt(): number {
    return Math.min(this.stoppedAt, this.crashedAt);
  }

  get isAlive(): boolean {
    return this.endedAt === Infinity;
  }

  stop(): void {
    if (!this.isAlive) return;
    this.stoppedAt = this.note('stops');
    stepsOf(this.client)!.signal();
    this.client.stopAcquiring();
    void this.pause(this.options.stopMs)
      .then(() => this.client.close())
      .then(() => this.connection.kill());
  }

  crash(): void {
    if (!this.isAlive) return;
    this.crashedAt = this.note('crashes');
    this.connection.kill();
    const { world, options } = this;
    world.time.after(options.restartMs, () => {
      const id = options.keepsId ? options.id : `${options.app}-${world.replicas.length}`;
      void new Replica(
        world,
        { ...options, id },
        Math.min(this.crashedAt, this.upAt === Infinity ? this.crashingSince : Infinity),
      );
    });
  }

  private async start(): Promise<void> {
    const { config } = this.client;
    const { app, startMs, handlerMs } = this.options;
    const refs: readonly ConfigRef<object>[] = await Promise.all(
      ownNamespaces(app).map((namespace) =>
        config.ref(configClass<object>({ name: 'Settings', namespace, validate: (value) => ({ value }) })),
      ),
    );
    for (const ref of refs) {
      this.record(this.received, ref.value);
      ref.changes$.subscribe(() => this.record(this.received, ref.value));
    }
    await this.pause(startMs);
    if (!this.isAlive || refs.some(({ value }) => this.harmOf(value) !== undefined)) return this.crash();
    for (const [at, ref] of refs.entries()) {
      this.record(this.worked, ref.value);
      if (handlerMs !== undefined) config.onChange(ref, ({ current }) => this.handle(at, current, handlerMs));
    }
    this.upAt = this.note('is up');
    this.client.markUp();
  }

  private async handle(namespace: number, values: object, handlerMs: number): Promise<void> {
    const { time } = this.world;
    const harm = this.harmOf(values);
    const durationMs = harm?.delayMs ?? handlerMs;
    this.busyUntil = Math.max(this.busyUntil, time.now + durationMs);
    if (harm !== undefined)
      this.troubles.push({ namespace, from: this.note(`handles ${harm.value}`), until: Infinity });
    await this.pause(durationMs);
    if (harm?.kind === 'crash' || harm?.kind === 'stop') this[harm.kind]();
    if (harm !== undefined) throw new Error('cannot reconnect');
    if (!this.isAlive) return;
    this.note('has reconnected');
    this.record(this.worked, values);
    for (const trouble of this.troubles)
      if (trouble.namespace === namespace) trouble.until = Math.min(trouble.until, time.now);
  }

  private harmOf(values: object): Harm | undefined {
    return this.options.isImmune ? undefined : harmsOf(flatten(values)).at(0);
  }

  private record(times: Map<unknown, number>, values: object): void {
    for (const value of flatten(values).values())
      if (!times.has(value)) times.set(value, this.world.time.now);
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.process.setTimer(ms, resolve));
  }

  /** Returns the time of the event. */
  private note(event: string): number {
    this.world.note(`${this.options.id} ${event}`);
    return this.world.time.now;
  }
}
