import {
  configClass,
  type ConclaveClient,
  type ConfigRef,
  type DocumentView,
  type NamespaceStatus,
} from '@conclave/client';
import { internal, RequestCounter, requestSourceOf } from '@conclave/client/internal';
import { areSame, flatten, type Values } from '../model/values.js';
import { type Build, type Harm, harmsOf, sizeViolations, totalViolations } from './builds.js';
import { ownNamespaces, restartOnlyPath } from './cast.js';
import { Connection } from './connection.js';
import { Handlers } from './handlers.js';
import { Logins } from './logins.js';
import { Pools } from './pools.js';
import { Process } from './time.js';
import { type World } from './world.js';

export interface InstanceOptions {
  readonly env: string;
  readonly app: string;
  readonly id: string;
  readonly build: Build;
  readonly token: string;
  readonly appKey: string | undefined;
  /** A namespace of another app that it also requests, and may be denied. */
  readonly foreign?: string | undefined;
  /** How often a supervisor restarts it under the same ID after a harmful value has ended it. */
  readonly restarts?: number | undefined;
  /** True for an instance that only tests whether a start succeeds. It reports nothing and suffers no harm. */
  readonly isProbe?: boolean;
}

/** What an instance runs of one namespace. */
export interface Running {
  readonly release: string;
  /** A restart-only path has its released value here. */
  readonly values: Values;
  /** The value that the instance has in use at {@link restartOnlyPath}. */
  readonly used: unknown;
}

export type InstanceEvent =
  | { readonly kind: 'values' | 'rejected' | 'stop' | 'crash' | 'freeze' }
  | { readonly kind: 'harmed'; readonly harm: Harm };

const longReport = Array.from({ length: 400 }, (_, at) => `item ${at}: ${'is not allowed, '.repeat(260)}`);
const harmfulFreezeMs = 60_000;
const startWaitMs = 5_000;
/** No snapshot is emitted while another namespace loads, so a release that is kept after a rejection may never be seen. */
export const unknownRelease = '?';
const slowHandlerMs = 4_000;
const restartDelayMs = 5_000;

/** One process of an application, with the production SDK. */
export class Instance {
  readonly process: Process;
  readonly client: ConclaveClient;
  readonly startedAt: number;
  /** Resolves when the instance has left the state `starting`. */
  readonly started: Promise<void>;
  state: 'starting' | 'running' | 'ended' = 'starting';
  startError: string | undefined;
  /** True after a user has revoked its token or retired its key. */
  isCutOff = false;
  running: ReadonlyMap<string, Running> = new Map();
  status: ReadonlyMap<string, NamespaceStatus> = new Map();
  /** The first value of {@link restartOnlyPath}, by namespace. Empty if the path is live. */
  readonly startup = new Map<string, unknown>();
  /** Validators see its released value. Keyed by namespace and revision. */
  private readonly released = new Map<string, unknown>();
  handlers: Handlers | undefined;
  pools: Pools | undefined;
  logins: Logins | undefined;
  private readonly connection: Connection;
  private refs: readonly ConfigRef<object>[] = [];
  /** The harmful values that it runs, and whether they have taken effect. */
  private harms = new Map<string, { isActive: boolean }>();

  constructor(
    private readonly world: World,
    readonly options: InstanceOptions,
  ) {
    const { env, app, id, build, token, appKey, isProbe = false } = options;
    this.startedAt = world.time.now;
    this.process = new Process(world.time);
    this.connection = new Connection(world.store.nextMember(), this.process);
    const [username, password] = token.split(':');
    this.client = this.connection.client(world.newRandom(isProbe ? 'probe' : id), {
      auth: { username, password },
      config: {
        ...{ env, app, build, instanceId: id, address: '127.0.0.1', cache: false, report: !isProbe },
        environment: { CONCLAVE_SECRET_KEY: appKey },
        restartOnly: world.hasRestartOnlyKey(app) ? [restartOnlyPath] : [],
        ...(world.loginNamespace !== undefined && {
          [internal]: { requests: requestSourceOf(new RequestCounter(), this.process, id) },
        }),
        // A denied reader keeps running, and reports the namespace that it cannot read.
        start: { mode: options.foreign === undefined ? 'allow-cached' : 'defaults' },
      },
    });
    world.plant?.client?.(this.client);
    this.started = this.start();
  }

  /** Until then it may emit no snapshot, because it waits for a namespace that it cannot get. */
  get readyAt(): number {
    return this.options.foreign === undefined ? -Infinity : this.startedAt + startWaitMs;
  }

  get isHealthy(): boolean {
    return this.passesCheck && this.handlers?.hasFailed !== true;
  }

  private get passesCheck(): boolean {
    return ![...this.harms.values()].some(({ isActive }) => isActive);
  }

  get isRejecting(): boolean {
    return [...this.status.values()].some(({ state }) => state === 'rejected');
  }

  /** True when it has started, and can reach the store. */
  get isResponsive(): boolean {
    return this.state === 'running' && !this.process.isFrozen && !this.isCutOff;
  }

  stop(): void {
    if (this.process.isFrozen) return this.crash();
    if (this.end('stop')) void this.client.close().then(() => this.connection.kill());
  }

  crash(): void {
    this.end('crash');
    this.connection.kill();
  }

  freeze(ms: number): void {
    this.emit({ kind: 'freeze' });
    this.process.freeze(ms);
    this.world.disturb(`${this.options.id} freezes`, ms);
  }

  private async start(): Promise<void> {
    const { config } = this.client;
    const { app, build, foreign } = this.options;
    const names = ownNamespaces(app);
    config.addHealthCheck(() => this.passesCheck);
    config.addValidator((views, { purpose }) => {
      for (const [name, { revision, values }] of purpose === 'release' ? this.byFullName(views) : [])
        this.released.set(`${name} ${revision}`, values.get(restartOnlyPath));
      const sizes = names.map((name) => this.byFullName(views).get(name)?.values.get('size'));
      return totalViolations(build, sizes);
    });
    try {
      this.refs = await Promise.all(names.map((name) => config.ref(classOf(name, build))));
    } catch (error) {
      this.startError = String(error).slice(0, 300);
      return this.stop();
    }
    if (this.state === 'ended') return;
    this.state = 'running';
    if (this.world.hasRestartOnlyKey(app))
      names.forEach((name, at) => this.startup.set(name, flatten(this.refs[at].value).get(restartOnlyPath)));
    // Its classes declare only `size`, but it uses every key.
    for (const name of names) config.current(name);
    if (this.world.hasHandlers && this.options.isProbe !== true) this.addHandlers(names);
    if (this.world.hasResources && this.options.isProbe !== true) this.addPools(names);
    // After a rejection, the SDK can emit the views before the config classes have their values.
    config.snapshot$().subscribe((views) => queueMicrotask(() => this.onViews(this.byFullName(views))));
    config.status$.subscribe((status) => this.onStatus(this.byFullName(status)));
    // The first views are queued, and `started` promises them.
    await Promise.resolve();
    if (foreign !== undefined) config.ref(classOf(foreign, 'lenient')).catch(() => undefined);
  }

  private addHandlers(names: readonly string[]): void {
    const delayMs = Number(this.options.id.at(-1)) % 2 === 0 ? 10 : slowHandlerMs;
    const failed = (harm: Harm): void => void (this.state === 'ended' || this.emit({ kind: 'harmed', harm }));
    const handlers = (this.handlers = new Handlers(this.client, this.process, delayMs, failed));
    names.forEach((name, at) => handlers.follow(name, this.refs[at]));
  }

  private addPools(names: readonly string[]): void {
    const connected = (name: string): void => this.world.notify('onConnect', this, name);
    const pools = (this.pools = new Pools(this.client, this.process, connected));
    // It rejects when the instance stops during the first build.
    names.forEach((name, at) => void pools.follow(name, this.refs[at]).catch(() => undefined));
    const name = names.find((each) => each === this.world.loginNamespace);
    if (name === undefined) return;
    this.logins = new Logins(this.client, this.process);
    this.logins.run(name).catch(() => undefined);
  }

  /** The SDK omits the instance's own app from names. */
  private byFullName<T>(map: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
    const { app } = this.options;
    return new Map([...map].map(([name, value]) => [name.includes('/') ? name : `${app}/${name}`, value]));
  }

  private onStatus(status: ReadonlyMap<string, NamespaceStatus>): void {
    this.status = status;
    if (this.isRejecting) this.emit({ kind: 'rejected' });
  }

  private onViews(views: ReadonlyMap<string, DocumentView>): void {
    if (this.state === 'ended') return;
    this.running = new Map(
      ownNamespaces(this.options.app).map((name, at) => {
        const { release = '', tree = {}, revision } = views.get(name) ?? {};
        const ref = this.refs[at];
        const values = this.asReleased(name, ref.value, ref.revision);
        const used = flatten(ref.value).get(restartOnlyPath);
        if (areSame(values, this.asReleased(name, tree, revision))) return [name, { release, values, used }];
        // A document's view also shows a release that its config class has rejected.
        this.emit({ kind: 'rejected' });
        const mayHaveSkipped = this.world.time.now <= this.readyAt + 100;
        const last = mayHaveSkipped ? undefined : this.running.get(name);
        return [
          name,
          { release: last && areSame(last.values, values) ? last.release : unknownRelease, values, used },
        ];
      }),
    );
    if (this.options.isProbe === true) return;
    const harms = [...this.running.values()].flatMap(({ values }) => harmsOf(values));
    this.harms = new Map(
      harms.map((harm) => [harm.value, this.harms.get(harm.value) ?? this.incubate(harm)]),
    );
    this.emit({ kind: 'values' });
  }

  private asReleased(name: string, tree: object, revision: bigint | undefined): Values {
    const values = new Map(flatten(tree));
    if (!this.startup.has(name)) return values;
    const released = this.released.get(`${name} ${revision}`);
    if (released === undefined) values.delete(restartOnlyPath);
    else values.set(restartOnlyPath, released);
    return values;
  }

  private incubate(harm: Harm): { isActive: boolean } {
    const exposure = { isActive: false };
    this.process.setTimer(harm.delayMs, () => {
      if (this.harms.get(harm.value) !== exposure || this.state === 'ended') return;
      this.emit({ kind: 'harmed', harm });
      if (harm.kind === 'unhealthy') exposure.isActive = true;
      else if (harm.kind === 'freeze') this.freeze(harmfulFreezeMs);
      else this.exit(harm.kind);
    });
    return exposure;
  }

  private exit(how: 'stop' | 'crash'): void {
    const { restarts = 0 } = this.options;
    this[how]();
    if (restarts === 0) return;
    const next = { ...this.options, restarts: restarts - 1 };
    this.world.time.after(restartDelayMs, () => void this.world.fleet.start(next));
  }

  private end(kind: 'stop' | 'crash'): boolean {
    if (this.state === 'ended') return false;
    this.state = 'ended';
    this.emit({ kind });
    if (this.options.isProbe !== true) this.world.disturb(`${this.options.id} has ended`);
    return true;
  }

  private emit(event: InstanceEvent): void {
    if (this.options.isProbe === true) return;
    const releases = [...this.running.values()].map(({ release }) => release).join();
    this.world.note(`${this.options.id}: ${event.kind}, at releases ${releases}`, this.startError);
    this.world.notify('onInstance', this, event);
  }
}

function classOf(namespace: string, build: Build): ReturnType<typeof configClass<object>> {
  return configClass<object>({
    name: 'Settings',
    namespace,
    declare: () => [{ path: 'size', type: 'number' }],
    validate: (value) => {
      const violations = sizeViolations(build, value['size']);
      if (violations.length === 0) return { value };
      return { violations: build === 'verbose' ? [...violations, ...longReport] : violations };
    },
  });
}
