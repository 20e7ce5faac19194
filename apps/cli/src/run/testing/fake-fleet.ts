import { type HttpPorts, RequestCounter } from '@conclave/client/internal';
import { fakeConclave } from '@conclave/client/testing';
import {
  currentKey,
  decodeCheck,
  decodeInstance,
  encodeCurrent,
  encodeInstance,
  encodeVerdict,
  type InstanceRow,
  instancesPrefix,
  preflightCapability,
  requestsCapability,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { type Launch, type Outcome } from '../../supervision/messages.js';
import { CommandInstance } from '../command-instance.js';
import { ConfigFiles } from '../config-files.js';
import { type RunFlags } from '../run-flags.js';
import { type Launcher, type RunHost } from '../run-host.js';
import { planOf } from '../run-plan.js';

export interface PodOptions {
  readonly flags?: RunFlags;
  /**
   * How the command reports. A `late-module` connects only once it is up, a `client` is a preload with a client that
   * assumes that it is up, and an `old-preload` reports no ports. Default: `module`.
   */
  readonly sdk?: 'module' | 'late-module' | 'preload' | 'client' | 'old-preload' | 'none';
  /** True if the command listens on a port for probes from its first moment. */
  readonly hasSidePort?: boolean;
  /** A further mode with which this command hangs. */
  readonly hangsWith?: string;
  /** Default: 1 s, so that a restart takes the 5 s of `--settle`. */
  readonly startMs?: number;
  /** The time from SIGTERM to the exit. Default: none. */
  readonly stopMs?: number;
  /** A worker is not behind the load balancer. */
  readonly isWorker?: boolean;
  /** True if the instance writes its report to the store. */
  readonly reports?: boolean;
}

const namespace = { env: 'dev', app: 'shop', namespace: 'main' };
const requestIntervalMs = 500;

/** Instances under `conclave run --restart` behind a load balancer like nginx, in simulated time. */
export class FakeFleet {
  readonly conclave = fakeConclave();
  readonly pods: FakePod[] = [];
  /** The starts of commands since the last call of `release`. */
  starts: { readonly pod: FakePod; readonly seconds: number }[] = [];
  /** How long the load balancer avoids an instance after a failed connection. */
  avoidMs = 10_000;
  /** The requests for which the load balancer had no instance. */
  failedRequests = 0;
  private readonly center = this.conclave.client();
  private readonly avoidedUntil = new Map<FakePod, number>();
  private releases = 0n;
  private releasedAt = 0;

  /** Resolves when all instances are up and have served requests. */
  static async start(pods: readonly PodOptions[]): Promise<FakeFleet> {
    const fleet = new FakeFleet();
    await fleet.release('first');
    fleet.pods.push(...pods.map((options) => new FakePod(fleet, options)));
    await fleet.conclave.advance('40s');
    fleet.sendRequests();
    await fleet.conclave.advance('2s');
    return fleet;
  }

  readonly now = (): number => this.conclave.clock.monotonic();

  readonly wait: RunHost['wait'] = (ms, signal) =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = (): void => {
        timer.cancel();
        reject(new Error('aborted'));
      };
      const timer = this.conclave.clock.setTimer(ms, () => {
        signal?.removeEventListener('abort', abort);
        resolve();
      });
      signal?.addEventListener('abort', abort);
    });

  /** The whole seconds from the last release to each start of a command. */
  get startSeconds(): readonly number[] {
    return this.starts.map(({ seconds }) => Math.floor(seconds));
  }

  /**
   * A command exits instead of coming up with the mode `crash`, and never comes up with one that begins with `hang`. With
   * `late-crash`, it exits after 30 s, and with one that begins with `errors`, its requests fail.
   */
  async release(mode: string): Promise<void> {
    const content = JSON.stringify({ mode });
    const sha256 = createHash('sha256').update(content).digest('hex');
    const head = { release: ++this.releases, sha256, extends: [], group: [], content };
    [this.starts, this.releasedAt] = [[], this.now()];
    await this.center.kv.put(currentKey(namespace), encodeCurrent({ ...head, format: 'json' }));
  }

  /** Stops an instance with SIGTERM, and starts another with the same options, as after a failed liveness probe. */
  async replace(pod: FakePod): Promise<FakePod> {
    pod.stop();
    await this.conclave.advance('3s');
    const replacement = new FakePod(this, pod.options);
    this.pods[this.pods.indexOf(pod)] = replacement;
    return replacement;
  }

  /** The report of the only instance. */
  async report(): Promise<InstanceRow> {
    const prefix = instancesPrefix(namespace.env, namespace.app);
    const { entries } = await this.center.kv.range(prefix, { prefix: true });
    return decodeInstance(entries.find(({ key }) => !key.startsWith(`${prefix}_`))!.text);
  }

  noteStart(pod: FakePod): void {
    this.starts.push({ pod, seconds: (this.now() - this.releasedAt) / 1_000 });
  }

  /** Each instance that the load balancer does not avoid gets a request. */
  private sendRequests(): void {
    const servers = this.pods.filter(({ options }) => options.isWorker !== true);
    const tried = servers.filter((pod) => this.now() >= (this.avoidedUntil.get(pod) ?? 0));
    const failed = tried.filter((pod) => !pod.serve());
    for (const pod of failed) this.avoidedUntil.set(pod, this.now() + this.avoidMs);
    if (servers.length > 0 && failed.length === tried.length) this.failedRequests++;
    this.conclave.clock.setTimer(requestIntervalMs, () => this.sendRequests());
  }
}

/** The production code of the wrapper, with a simulated command. */
export class FakePod {
  readonly logged: string[] = [];
  /** Set while the command is up. */
  counter: RequestCounter | undefined;
  /** A frozen command responds to nothing, until it is restarted. */
  isFrozen = false;
  /** The mode of the release that the instance has accepted. */
  acceptedMode: unknown;
  hasExited = false;
  private launches = 0;
  /** The mode of the running command. */
  private mode = '';
  private hasServed = false;
  private readonly instance: CommandInstance;

  constructor(
    private readonly fleet: FakeFleet,
    readonly options: PodOptions,
  ) {
    const { now, wait, conclave } = fleet;
    const flags = { prefix: 'APP', restart: true, ...options.flags };
    const config = { app: namespace.app, env: namespace.env, report: options.reports ?? false };
    const client = conclave.client({ scope: 'app', config });
    this.instance = new CommandInstance(client, {
      plan: planOf(['shop/main'], ['server'], flags, {}),
      files: ConfigFiles.open([]),
      channel: this.newChannel(),
      host: { now, wait, random: () => 0, startLauncher: () => Promise.resolve(this.newCommand()) },
      checks: { validate: () => Promise.resolve([]), health: () => this.checkHealth() },
      diagnostics: { log: (line) => void this.logged.push(line), remember: (violations) => violations },
    });
    void this.instance.follow().then(() => {
      this.hasExited = true;
      return client.close();
    });
    client.config.document$('main').subscribe(({ values }) => (this.acceptedMode = values.get('mode')));
  }

  /** False until the wrapper takes its first start, or a restart, for up. */
  get hasRun(): boolean {
    return this.instance.hasRun;
  }

  stop(): void {
    this.instance.installation.forward('SIGTERM');
  }

  /** False if the connection fails. */
  serve(): boolean {
    if (this.isFrozen) return false;
    const now = this.fleet.now();
    this.counter?.responded(undefined, this.mode.startsWith('errors') ? 500 : 200, now, now);
    this.hasServed ||= this.counter !== undefined;
    return this.counter !== undefined;
  }

  /** It requests a path that the SDK does not recognize as a probe. */
  private async checkHealth(): Promise<{ healthy: boolean; reason: string }> {
    await this.fleet.wait(20);
    const healthy = this.serve();
    await this.fleet.wait(300);
    return { healthy, reason: '--health' };
  }

  private newChannel() {
    const { sdk = 'module' } = this.options;
    const capabilities = [preflightCapability, requestsCapability];
    const row = encodeInstance({
      sdk: '0.6.0',
      labels: {},
      address: '',
      namespaces: new Map(),
      capabilities,
    });
    const member = () => ({
      row: this.counter && row,
      earlierRow: undefined,
      request: (_: string, check: string) => this.respond(check),
    });
    const isPreloaded = ['preload', 'client', 'old-preload'].includes(sdk);
    const members = () => {
      if (sdk === 'client') return [{ ...member(), row, assumesUp: true }];
      return sdk === 'module' || (sdk === 'late-module' && this.counter !== undefined) ? [member()] : [];
    };
    const ports = () => {
      if (sdk === 'old-preload') return this.counter === undefined ? [] : [undefined];
      return isPreloaded ? [this.ports()] : [];
    };
    return {
      announce: () => undefined,
      liveVariables: [],
      get all() {
        return members();
      },
      get ports() {
        return ports();
      },
      get counters() {
        return isPreloaded ? [member()] : [];
      },
    };
  }

  private ports(): HttpPorts {
    const { hasSidePort = false, isWorker = false } = this.options;
    const listens = this.counter !== undefined && !isWorker;
    return {
      ...(hasSidePort && { 9000: 'probes' }),
      ...(listens && { 3000: this.hasServed ? 'clients' : 'idle' }),
    };
  }

  private respond(check: string): Promise<string | undefined> {
    if (this.isFrozen) return new Promise(() => undefined);
    const sample = this.counter?.sample(decodeCheck(check).requests!, this.fleet.now());
    const requests = sample === undefined ? [] : [{ counter: String(this.launches), ...sample }];
    return Promise.resolve(encodeVerdict({ hash: '', validators: 0, violations: [], requests }));
  }

  private newCommand(): Launcher {
    let end: (outcome: Outcome) => void = () => undefined;
    const run = ({ environment }: Launch): Promise<Outcome> => {
      this.launches++;
      this.fleet.noteStart(this);
      const { clock } = this.fleet.conclave;
      const mode = (this.mode = environment['APP_MODE'] ?? '');
      const crash = (): void => end({ kind: 'exited', status: { code: 1 } });
      const start = clock.setTimer(this.options.startMs ?? 1_000, () => {
        if (mode === 'crash') crash();
        else if (!mode.startsWith('hang') && mode !== this.options.hangsWith)
          this.counter = new RequestCounter();
      });
      if (mode === 'late-crash') clock.setTimer(30_000, crash);
      return new Promise((resolve) => {
        end = (outcome) => {
          start.cancel();
          [this.counter, this.isFrozen, this.hasServed] = [undefined, false, false];
          resolve(outcome);
        };
      });
    };
    const stop = (): void =>
      void this.fleet.conclave.clock.setTimer(this.options.stopMs ?? 0, () => end({ kind: 'stopped' }));
    return { run, stop, signal: stop, cancel: () => undefined };
  }
}
