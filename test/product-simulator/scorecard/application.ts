import { type ConclaveClient, configClass, type Timer } from '@conclave/client';
import {
  internal,
  type InternalConfigOptions,
  RequestCounter,
  requestSourceOf,
  stepsOf,
} from '@conclave/client/internal';
import { type FleetProcess, identityOf, type Placement } from './fleet-process.js';
import { type Effect } from './scenario.js';
import { type Host, subject } from './site.js';

/** Linux gives up on a silent host after this time. */
const connectTimeoutMs = 127_000;

const Settings = configClass<{ readonly mode?: unknown }>({
  name: 'Settings',
  namespace: subject.namespace,
  properties: { mode: { default: '' } },
  validate: (value) => ({ value }),
});

/** A server, queue worker or task with the real SDK. */
export class Application implements FleetProcess {
  readonly counter = new RequestCounter();
  /** That of the value that it runs. */
  effect: Effect = {};
  private phase: 'starting' | 'up' | 'ending' | 'ended' = 'starting';
  private readonly host: Host;
  private readonly client: ConclaveClient;
  private crashTimer: Timer | undefined;

  constructor(private readonly placement: Placement) {
    const { site, id } = placement;
    this.host = site.newHost();
    const config: InternalConfigOptions = {
      ...identityOf(placement),
      start: { up: 'manual' },
      [internal]: { requests: requestSourceOf(this.counter, this.host.process, id) },
    };
    this.client = site.newClient(this.host, config);
    void this.start();
  }

  get isUp(): boolean {
    return this.phase === 'up';
  }

  stop(): void {
    if (!this.beginEnd('gets SIGTERM')) return;
    stepsOf(this.client)!.signal();
    this.client.stopAcquiring();
    void this.pause(this.placement.fleet.stopMs)
      .then(() => this.client.close())
      .then(() => this.exit(0));
  }

  kill(): void {
    if (this.beginEnd('is killed')) this.end(true);
  }

  private async start(): Promise<void> {
    const { config } = this.client;
    const { startMs, handlerMs, hasHealthCheck, taskMs } = this.placement.fleet;
    const ref = await config.ref(Settings);
    await this.pause(startMs);
    if (this.phase !== 'starting') return;
    this.apply(ref.value.mode);
    if (this.effect.crashesAfterSeconds === 0) return this.crash();
    if (this.effect.hangs === true) return this.pause(connectTimeoutMs).then(() => this.crash());
    ref.changes$.subscribe(() => this.apply(ref.value.mode));
    if (handlerMs !== undefined) config.onChange(ref, ({ current }) => this.handle(current.mode, handlerMs));
    if (hasHealthCheck) config.addHealthCheck(() => true);
    this.phase = 'up';
    this.client.markUp();
    if (this.placement.isTask) void this.pause(taskMs).then(() => this.finish());
  }

  private apply(value: unknown): void {
    const { site, id, effectOf } = this.placement;
    site.note(`${id} runs ${String(value)}`);
    this.effect = effectOf(value);
    const seconds = this.effect.crashesAfterSeconds;
    this.crashTimer?.cancel();
    if (seconds !== undefined)
      this.crashTimer = this.host.process.setTimer(seconds * 1_000 + 5, () => this.crash());
  }

  private async handle(value: unknown, ms: number): Promise<void> {
    const { hangs = false } = this.placement.effectOf(value);
    await this.pause(hangs ? connectTimeoutMs : ms);
    if (hangs) throw new Error('connect ETIMEDOUT');
  }

  private finish(): void {
    if (this.beginEnd('finishes')) void this.client.close().then(() => this.exit(0));
  }

  private crash(): void {
    const { crashesBy } = this.placement.fleet;
    if (!this.beginEnd('crashes')) return;
    if (crashesBy === 'kill') this.end(true);
    else if (crashesBy === 'error') void this.exit(1);
    else void this.client.close().then(() => this.exit(1));
  }

  /** Sends the calls of the SDK's exit thread, which outlives the event loop. */
  private async exit(code: number): Promise<void> {
    const calls = stepsOf(this.client)!.reportExit(code);
    const { connection } = this.placement.site.newHost();
    this.end(code !== 0);
    for (const { path, message, mayFail } of calls) {
      await connection.unary(path, message, { metadata: {}, timeoutMs: 1_000 }).catch((error: unknown) => {
        if (mayFail !== true) throw error;
      });
    }
  }

  private beginEnd(event: string): boolean {
    if (this.phase === 'ending' || this.phase === 'ended') return false;
    this.phase = 'ending';
    this.placement.site.note(`${this.placement.id} ${event}`);
    return true;
  }

  private end(hasCrashed: boolean): void {
    this.phase = 'ended';
    this.host.connection.kill();
    this.placement.onEnd(hasCrashed);
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.host.process.setTimer(ms, resolve));
  }
}

/** The primary of a Node.js cluster has only the preload, so it keeps the values of its start. */
export function startPrimary(site: Placement['site']): void {
  const config: InternalConfigOptions = {
    ...identityOf({ id: 'primary', build: 'a' }),
    restartOnly: ['mode'],
    [internal]: { role: 'preload' },
  };
  void site.newClient(site.newHost(), config).config.ref(Settings);
}
