import { type Observable } from 'rxjs';
import { withoutContext } from './base/async-context.js';
import { ChurnSet } from './base/churn-map.js';
import {
  attachOptionWarnings,
  checkArgumentsOfMethods,
  checkClientOptions,
  checkClusterArguments,
} from './argument-checks.js';
import { ApplicationPhase, attachSteps, stepsOf } from './base/application-phase.js';
import { Backoff, type BackoffOptions, defaultBackoff } from './base/backoff.js';
import { abortable, manyListenersController, settledWithin } from './base/cancellation.js';
import { type ConnectionState } from './base/connection-state.js';
import { type Duration, durationMs } from './base/duration.js';
import { ClosedError, InvalidArgumentError, UnavailableError } from './base/errors.js';
import { endingOf, exitCalls } from './base/exit/last-report.js';
import { HeldCalls, HeldStore } from './base/held-store.js';
import { type ClientWarning, type Host, nodeHost } from './base/host.js';
import { type KvStore } from './base/kv-store.js';
import { CountedHold, heldUntil, heldWhileSubscribed, type Holder } from './base/process-hold.js';
import { checkNodeVersion } from './base/node-version.js';
import { type Clock, nodeRuntime, type Runtime } from './base/runtime.js';
import { warnOfSlowStart } from './base/slow-start.js';
import { Stop, whenAborted } from './base/stop.js';
import { StoreOutage } from './base/store-outage.js';
import { attachStoreTime, StoreTime } from './base/store-time.js';
import { type TelemetryOptions } from './base/telemetry-options.js';
import { telemetryOf } from './base/telemetry.js';
import { type TransportFactory } from './base/transport.js';
import { checkOptionNames, OptionWarnings, unknownOptionError } from './base/unknown-options.js';
import { AcquisitionGate } from './concurrency/claims/acquisition-gate.js';
import { AwaitedWork } from './concurrency/claims/awaited-work.js';
import {
  type Closable,
  type CloseTimes,
  closeTimes,
  drainAndClose,
  releaseMs,
} from './concurrency/claims/closing.js';
import { type ConcurrencyContext } from './concurrency/claims/context.js';
import { attachLog, CoordinationLog } from './concurrency/claims/coordination-log.js';
import { ExitClaims } from './concurrency/claims/exit-claims.js';
import { KeptHolds } from './concurrency/claims/kept-holds.js';
import { LocalQueues } from './concurrency/claims/local-queue.js';
import { LiveLeadership } from './concurrency/elections/live-leadership.js';
import { Elections, Locks } from './concurrency/locks.js';
import { lockedFunctionsEnded } from './concurrency/locks/live-lock-handle.js';
import { QueueHeads } from './concurrency/claims/queue-head.js';
import { QueueWatches } from './concurrency/claims/queue-watch.js';
import { type MigrationOptions, Scopes } from './concurrency/claims/scopes.js';
import { SessionPool } from './concurrency/claims/session-pool.js';
import { type ConfigOptions } from './config/model/config-options.js';
import { processRequests } from './requests/process-requests.js';
import { ClientConfigs, type ConfigContext } from './config/client-configs.js';
import { internalsOf } from './config/config-internals.js';
import { type Configs } from './config/configs.js';
import { isPrintedByPreload } from './config/model/preloaded.js';
import { type Instance } from './instance/instance.js';
import { withWrapper } from './instance/joining.js';
import { joinInstance } from './instance/process-instances.js';
import { type Kv } from './kv/kv.js';
import { type Leases } from './lease/leases.js';
import { withLiveVariables } from './live-variables.js';
import { localStartOf, withTestVariables } from './local-start.js';
import { clientNames, closeNames, readyNames } from './option-names.js';
import { printAs } from './printing.js';
import { processFacts } from './process/process-role.js';
import { scriptIdOf } from './process/script-id.js';
import { type ClientNetwork } from './remote/client-network.js';
import { type ClusterApi, heldCluster, noCluster } from './remote/cluster/cluster.js';
import { recordAddresses } from './remote/given-addresses.js';
import {
  defaultRequestTimeoutMs,
  type NetworkOptions,
  positive,
  remoteNetwork,
} from './remote/remote-network.js';
import { Schedules } from './services/schedules.js';
import { Services } from './services/services.js';
import { Topics } from './services/topics.js';
import { StoreAccess } from './store-access.js';
import { logConnection, observedHost } from './telemetry/observed-host.js';
import { inThisProcess, resolveOptions } from './url-options.js';
import { type Watches } from './watch/watches.js';

export interface RetryOptions {
  /** Upper bound of the first delay; default 100 ms. */
  readonly base?: Duration;
  /** Upper bound of every delay; default 5 s. */
  readonly max?: Duration;
  /** How delays are randomized. Default: `full`. */
  readonly jitter?: 'full' | 'decorrelated';
}

export interface ClientOptions extends NetworkOptions, MigrationOptions {
  /** A prefix for all keys outside `/conclave/`. It does not affect the scopes `app` and `env`. Default: none. */
  readonly keyPrefix?: string;
  readonly retry?: RetryOptions;
  /** The source of time and timers. Default: the system clock. */
  readonly clock?: Clock;
  /** Returns a number in [0, 1), for jitter. Default: `Math.random`. */
  readonly random?: () => number;
  /** Receives warnings, such as a blocked event loop. Default: `telemetry.logger`, or else a process warning. */
  readonly onWarning?: (warning: ClientWarning) => void;
  /** Spans, metrics and logs, such as `openTelemetry(api)`. Default: none. */
  readonly telemetry?: TelemetryOptions;
  /** What `client.config` reads. Without an app, only plain keys are available. Default: from `CONCLAVE_URL`. */
  readonly config?: Partial<ConfigOptions>;
  /** Opens connections to members. Default: `grpcTransport`. */
  readonly transport?: TransportFactory;
  /**
   * Locks, elections and schedules of an application that has started without a URL. With `memory`, they work within
   * this process, which therefore always leads. Default: `fail`.
   */
  readonly localCoordination?: 'fail' | 'memory';
}

export interface CloseOptions {
  /**
   * The time limit for the work of lock holders, leaders and jobs, and for the release of locks and leases. Work that
   * takes longer can overlap the next holder. Default: `close()` waits for about 5 s, and such work keeps its hold.
   */
  readonly drain?: Duration;
  /**
   * Set it after a fatal error: the instance is listed as missing, and a rollout counts a crash. Default:
   * false.
   */
  readonly crashed?: boolean;
}

export interface ReadyOptions {
  readonly signal?: AbortSignal;
  /** Default: none. */
  readonly timeout?: Duration;
}

/** A client of one cluster. It connects on first use, or when {@link ready} is called. */
export interface ConclaveClient extends AsyncDisposable {
  readonly kv: Kv;
  readonly watch: Watches;
  readonly leases: Leases;
  readonly locks: Locks;
  readonly elections: Elections;
  readonly services: Services;
  readonly topics: Topics;
  readonly schedules: Schedules;
  readonly config: Configs;
  readonly cluster: ClusterApi;
  /** Emits the newest state on subscription, and completes after `closed`. */
  readonly connection$: Observable<ConnectionState>;
  /** The store that everything else in the client is built on. */
  readonly store: KvStore;
  /**
   * Resolves when the client is connected. Without a `timeout` it waits until a member can be reached,
   * however long that takes.
   *
   * @throws UnavailableError when the timeout passed, ClosedError, CancelledError (rejects).
   */
  ready(options?: ReadyOptions): Promise<void>;
  /**
   * Reports that the application has finished starting, for the option `start: { up: 'manual' }`. Health checks and
   * scheduled jobs begin then. Later calls have no effect.
   */
  markUp(): void;
  /**
   * Stops acquiring locks and leaderships, as the first step of a shutdown. Waiting callers get a
   * ClosedError. Participations in elections end, those of leaders after their leadership. Locks and
   * leaderships that are held stay held. Health checks end, and the clean shutdown is reported.
   */
  stopAcquiring(): void;
  /**
   * Cancels all waits, releases locks and leaderships, revokes the leases and closes the connection. The signals of
   * locks abort at once, but each lock is kept until its function has ended. Leaders resign, and resources stay
   * usable while the call waits for the work. It takes at most `drain`, or 6 s, and never rejects. Without a `drain`, work
   * that takes longer keeps its hold and the connection. Inside such work, the call waits for everything but that work,
   * its hold and the disposal of resources.
   */
  close(options?: CloseOptions): Promise<void>;
}

/** The clock of this process. Its timers keep no caller's context, and only the client's holds keep the process running. */
const backgroundClock: Clock = {
  ...nodeRuntime.clock,
  setTimer: (delayMs, callback) => withoutContext(() => nodeRuntime.clock.setTimer(delayMs, callback)),
};

/**
 * Creates a client of one cluster. Without `endpoints`, the client connects with the variable `CONCLAVE_URL`.
 * Create one client and reuse it: each has its own connection, watches and leases until you close it.
 *
 * @example
 * ```ts
 * import { createClient } from '@conclave/client';
 *
 * const client = createClient();
 * try {
 *   await client.kv.put('greeting', 'hello');
 *   console.log((await client.kv.get('greeting'))?.text);
 * } finally {
 *   await client.close();
 * }
 * ```
 *
 * @throws InvalidArgumentError for invalid options.
 */
export function createClient(given: ClientOptions = {}): ConclaveClient {
  checkClientOptions(given);
  checkOptionNames('createClient()', given, clientNames);
  const warn: Host['warn'] = (warning) => hostOf(given).warn(warning);
  const local = localStartOf(given, warn);
  const options = local ? { ...given, ...local.client, config: { ...given.config, ...local.config } } : given;
  const client = assembleClient(options, local?.connect);
  warnOfSlowStart(stepsOf(client)!.phase, given.clock ?? backgroundClock, warn);
  return client;
}

export type Connect = (...parts: Parameters<typeof remoteNetwork>) => {
  readonly store: KvStore;
  readonly network: ClientNetwork;
};

/** Like {@link createClient}, for a caller that has checked the names of the options. */
export function assembleClient(given: ClientOptions, connect: Connect = remoteNetwork): ConclaveClient {
  checkNodeVersion();
  const options = { ...given, ...resolveOptions(given) };
  const runtime: Runtime = {
    clock: simulatedClockOf(options) ?? backgroundClock,
    random: options.random ?? nodeRuntime.random,
  };
  const backoff = backoffOf(options.retry ?? {});
  const host = hostOf(options);
  const leaseRemainingMs = (): number => client.leaseRemainingMs();
  const { endpoints, addresses } = recordAddresses(options.endpoints);
  const { store, network } = connect({ ...options, endpoints }, runtime, backoff, host, leaseRemainingMs);
  const { keyPrefix = '' } = options;
  // With a simulated clock or network, each client stands for a process of its own.
  const isSimulated =
    (simulatedClockOf(options) ?? options.transport) !== undefined || connect !== remoteNetwork;
  const resolved = isSimulated ? options.config : inThisProcess(options, network.username);
  const config = resolved && withTestVariables(withWrapper(resolved, given.auth !== undefined, host.warn));
  const own: Host = { ...host, endpoints: addresses };
  const client = new StoreClient(store, runtime, backoff, keyPrefix, network, own, config, options);
  return client;
}

function simulatedClockOf({ clock }: ClientOptions): Clock | undefined {
  return clock === nodeRuntime.clock ? undefined : clock;
}

export function hostOf(options: ClientOptions): Host {
  // With a logger, warnings become log lines and are not emitted by the process.
  const unheard = options.telemetry?.logger === undefined ? printWarning : () => undefined;
  // On a simulated clock nothing keeps the process running: it might wait forever for time that does not
  // pass.
  const isReal = simulatedClockOf(options) === undefined;
  const hold = isReal ? nodeHost.hold : undefined;
  const countRequests = isReal ? () => processRequests(nodeRuntime.clock) : undefined;
  const script = isReal ? scriptIdOf(processFacts().script, process.argv.slice(2)) : undefined;
  const own: Host = { ...nodeHost, warn: options.onWarning ?? unheard, hold, countRequests, script };
  return observedHost(own, telemetryOf(options.telemetry));
}

function printWarning(warning: ClientWarning): void {
  if (!isPrintedByPreload(warning)) nodeHost.warn(warning);
}

function backoffOf(retry: RetryOptions): BackoffOptions {
  const baseMs = positive(retry.base ?? defaultBackoff.baseMs, 'retry.base');
  const maxMs = positive(retry.max ?? defaultBackoff.maxMs, 'retry.max');
  if (maxMs < baseMs)
    throw new InvalidArgumentError(`retry.max: ${maxMs} ms is less than retry.base, ${baseMs} ms`);
  return { baseMs, maxMs, jitter: retry.jitter ?? defaultBackoff.jitter };
}

/** A client on any KvStore: remote members, a member in this machine, the in-memory store of tests. */
export class StoreClient implements ConclaveClient {
  static {
    printAs(this, 'ConclaveClient', ({ network, closed }) => ({
      username: network.username,
      isClosed: closed !== undefined,
    }));
  }

  readonly kv: Kv;
  readonly watch: Watches;
  readonly leases: Leases;
  readonly locks: Locks;
  readonly elections: Elections;
  readonly services: Services;
  readonly topics: Topics;
  readonly schedules: Schedules;
  readonly config: Configs;
  readonly cluster: ClusterApi;
  readonly connection$: Observable<ConnectionState>;
  readonly store: KvStore;
  private readonly closing = manyListenersController();
  private readonly acquiring = new AcquisitionGate();
  private readonly campaigning = new AcquisitionGate();
  private readonly phase = new ApplicationPhase();
  /** Aborts at the end of `close`, whereas `closing` aborts at its beginning. */
  private readonly ended = new Stop();
  /** Aborts with `ended`, or later when the last kept hold is released. */
  private readonly disconnected = new Stop();
  private readonly unclosed = new AwaitedWork<Closable>();
  private readonly drained = new Stop();
  private readonly context: ConcurrencyContext & {
    readonly phase: ApplicationPhase;
    readonly time: StoreTime;
    readonly drained: Stop;
    readonly disconnected: Stop;
    readonly calls: Holder;
    readonly replaced$: KvStore['replaced$'];
  };
  /** `config`, with the members that only the client calls. */
  private readonly configs: ClientConfigs;
  /**
   * Access to the store for background work that no caller waits for, such as keeping configuration up to
   * date and the shared session. It does not keep the process running.
   */
  private readonly background: StoreAccess;
  /** Invariant: once the client is closed, only {@link callHolds} and the release of a kept hold keep the process running. */
  private readonly holds: CountedHold;
  /** The holds of calls with a timeout. They last until the disconnection, because the work of a kept hold awaits such calls. */
  private readonly callHolds: CountedHold;
  private readonly host: Host;
  private readonly outage: StoreOutage;
  private readonly optionWarnings: OptionWarnings;
  /** Set once the client reports. */
  private instance: Instance | undefined;
  private closed: Promise<void> | undefined;
  /** Resolves when the instance's end is reported, and the configuration is no longer read. */
  private configsClosed: Promise<void> | undefined;

  constructor(
    store: KvStore,
    private readonly runtime: Runtime,
    backoff: BackoffOptions,
    keyPrefix: string,
    private readonly network: ClientNetwork,
    host: Host = nodeHost,
    config?: ConfigOptions,
    { scope, migrateFrom }: MigrationOptions = {},
  ) {
    checkArgumentsOfMethods();
    const identity = { app: config?.app, env: config?.env, username: network.username };
    const scopes = new Scopes({ scope, migrateFrom, keyPrefix, ...identity });
    const { hold, ...unheld } = host;
    this.holds = new CountedHold(() => hold?.() ?? (() => undefined));
    this.host = hold === undefined ? unheld : { ...unheld, hold: () => this.holds.hold() };
    this.callHolds = new CountedHold(() => hold?.() ?? (() => undefined));
    const calls = hold === undefined ? store : new HeldCalls(store, this.callHolds);
    this.store = hold === undefined ? store : new HeldStore(calls, this.host);
    this.background = new StoreAccess(store, runtime, backoff, keyPrefix, unheld, this.ended);
    const access = new StoreAccess(calls, runtime, backoff, keyPrefix, this.host, this.ended);
    this.kv = access.kv;
    this.watch = access.watches;
    this.leases = access.leases;
    this.connection$ = heldWhileSubscribed(this.host, network.connection$);
    logConnection(host.telemetry, network.connection$);
    const { connection$, cluster = noCluster } = network;
    const { warn } = host;
    this.cluster = checkClusterArguments(heldCluster(cluster, this.host, this.callHolds));
    this.outage = new StoreOutage({
      connection$,
      endpoints$: cluster.endpoints$,
      clock: runtime.clock,
      warn,
    });
    // A kept hold is released after `close`, when the client's own holds on the process have ended.
    this.context = this.concurrencyContext(access, backoff, scopes, new KeptHolds(runtime.clock, host));
    attachLog(this, this.context.log);
    attachStoreTime(this, this.context.time);
    this.locks = new Locks(this.context);
    this.elections = new Elections({ ...this.context, acquiring: this.campaigning });
    attachSteps(this, {
      phase: this.phase,
      stopCampaigning: () => this.campaigning.close(stoppedError()),
      stopAcquiring: () => this.closeGates(stoppedError()),
      lockedFunctionsEnded: () => lockedFunctionsEnded(this.context),
      closeWithin: (drainMs, crashed) => this.closeWithin(drainMs, crashed),
      detachWaits: () => this.acquiring.detach(),
      exit: () => this.context.exitClaims.exit(() => undefined),
      signal: () => this.instance?.onSignal(true),
      reportExit: (code) => {
        const last = this.instance?.writer.lastReport();
        return last ? exitCalls(last, endingOf(code, this.instance!.isSignalled)) : [];
      },
    });
    this.configs = new ClientConfigs(this.configContext(store), config && withLiveVariables(config, warn));
    this.config = this.configs;
    this.services = new Services(this.context);
    this.topics = new Topics(this.context);
    this.schedules = new Schedules(this.context, {
      ...this.background.absolute,
      leases: this.background.leases,
      configuration: this.configs.forJobs,
      staggersClaims: network.cluster !== undefined,
    });
    this.optionWarnings = new OptionWarnings(warn);
    attachOptionWarnings(this, this.optionWarnings);
  }

  leaseRemainingMs(): number {
    return Math.min(this.context.leases.shortestRemainingMs(), this.background.leases.shortestRemainingMs());
  }

  private concurrencyContext(
    access: StoreAccess,
    backoff: BackoffOptions,
    scopes: Scopes,
    kept: KeptHolds,
  ): StoreClient['context'] {
    const { clock, random } = this.runtime;
    const log = new CoordinationLog(scopes, clock);
    const warned = new Set<string>();
    return {
      ...access.absolute,
      leases: access.leases,
      replaced$: access.replaced$,
      userTxn: () => this.kv.txn(),
      scopes,
      log,
      clock,
      newBackoff: () => new Backoff(backoff, random),
      random,
      host: this.host,
      warnOnce: (topic, warning) => {
        if (warned.has(topic)) return;
        warned.add(topic);
        this.host.warn(warning);
      },
      outage: this.outage,
      requestTimeoutMs: this.network.requestTimeoutMs ?? defaultRequestTimeoutMs,
      sessions: new SessionPool(this.background.leases, this.host, log),
      queues: new LocalQueues(this.host),
      exitClaims: new ExitClaims(this.host, this.network.onExit),
      handover: this.network.handover,
      heads: new QueueHeads(),
      queueWatches: new QueueWatches(this.background.absolute.watches, clock),
      closing: this.closing.signal,
      acquiring: this.acquiring,
      phase: this.phase,
      time: new StoreTime(clock, this.network.time),
      open: new ChurnSet(),
      kept,
      drained: this.drained,
      disconnected: this.disconnected,
      calls: this.callHolds,
    };
  }

  private configContext(store: KvStore): ConfigContext {
    const { absolute, watches: prefixedWatches, leases } = this.background;
    const { clock, random } = this.runtime;
    const { newBackoff, log } = this.context;
    const { warn, telemetry, endpoints } = this.host;
    const holder = this.host;
    return {
      ...absolute,
      store,
      endpoints,
      prefixedWatches,
      leases,
      clock,
      random,
      newBackoff,
      warn,
      telemetry,
      holder,
      phase: this.phase,
      exitRoute: this.network.exitRoute,
      onIdle: holder.hold === undefined ? undefined : holder.onIdle,
      countRequests: holder.countRequests,
      script: holder.script,
      joinInstance: (part) => (this.instance = joinInstance(part)),
      coordination: () => log.current(),
      coordinationChanges$: log.changes$,
    };
  }

  ready(options: ReadyOptions = {}): Promise<void> {
    const error = unknownOptionError('client.ready()', options, readyNames);
    if (error !== undefined) return Promise.reject(error);
    return heldUntil(this.host, () => this.connected(options));
  }

  private async connected({ signal, timeout }: ReadyOptions): Promise<void> {
    if (timeout === undefined) return this.network.ready(signal);
    const timeoutMs = durationMs(timeout, 'timeout');
    const late = new AbortController();
    const timer = this.runtime.clock.setTimer(timeoutMs, () => {
      late.abort(this.outage.error() ?? new UnavailableError(`no member responded within ${timeoutMs} ms`));
    });
    // `AbortSignal.any` would leave a reference in the caller's signal for each call.
    const cancel = (): void => late.abort(signal?.reason);
    if (signal?.aborted === true) cancel();
    const forget = whenAborted(signal, cancel);
    try {
      await this.network.ready(late.signal);
    } finally {
      forget();
      timer.cancel();
    }
  }

  markUp(): void {
    this.phase.mark();
  }

  stopAcquiring(): void {
    this.phase.stop();
    this.closeGates(stoppedError());
  }

  private closeGates(error: ClosedError): void {
    for (const gate of [this.acquiring, this.campaigning]) gate.close(error);
  }

  close(options: CloseOptions = {}): Promise<void> {
    this.optionWarnings.check('client.close()', options, closeNames);
    const drain = options.drain ?? undefined;
    if (drain !== undefined) this.context.kept.limitTo(closeTimes(drain, false).lockMs);
    return this.closeWithin(drain, options.crashed === true);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private closeWithin(drain: Duration | undefined, crashed: boolean): Promise<void> {
    const items = [...this.context.open.keys()];
    // An error handler can have the context of running work too, so the context never decides what is released.
    const callers = items.filter((item) => item.isCalledFromWork?.() === true);
    if (this.closed === undefined) {
      const leads = items.some((item) => item instanceof LiveLeadership);
      // The listeners that the shutdown calls may close the client again, so the promise must exist before it begins.
      const { promise, resolve } = Promise.withResolvers<void>();
      this.closed = promise;
      resolve(this.shutDown(closeTimes(drain, leads), crashed));
    }
    return callers.length === 0 ? this.closed : Promise.race([this.closed, this.closeAllBut(callers)]);
  }

  /** Closes everything that the callers' work does not need. The rest follows when that work has ended. */
  private async closeAllBut(callers: readonly Closable[]): Promise<void> {
    const { kept, leases, sessions } = this.context;
    await this.unclosed.othersEnded(callers);
    await Promise.allSettled([this.configsClosed, kept.releasesEnded()]);
    const used = new Set([...this.unclosed].flatMap((item) => item.usedLease?.() ?? []));
    const spared = used.union(kept.leases).union(kept.reserved);
    await Promise.all([sessions.close(spared), leases.close(spared)]);
  }

  private async shutDown(times: CloseTimes, crashed: boolean): Promise<void> {
    if (!crashed) this.phase.stop();
    this.closing.abort(new ClosedError());
    this.closeGates(new ClosedError());
    await heldUntil(this.host, () =>
      settledWithin(this.runtime.clock, times.totalMs, this.giveBack(times, crashed)),
    );
    this.drained.abort(new ClosedError());
    if (this.context.kept.isIdle) this.disconnect();
    else void this.disconnectAfterKeptHolds();
    this.ended.abort();
    this.holds.end();
  }

  private async giveBack(times: CloseTimes, crashed: boolean): Promise<void> {
    const { open, sessions, kept } = this.context;
    const { drained, closed } = drainAndClose([...open.keys()], times, this.unclosed);
    const workEnded = abortable(drained, this.drained).catch(() => undefined);
    // A job can outlast the work time, but the resources need the rest of the drain for their disposal.
    const lastUse = settledWithin(this.runtime.clock, times.leaderMs, drained);
    this.configsClosed = this.configs.close({ crashed });
    await Promise.allSettled([
      workEnded.then(() => this.drained.abort(new ClosedError())),
      closed,
      this.configsClosed,
      lastUse.then(() => internalsOf(this.configs)?.resources.close()),
    ]);
    await kept.releasesEnded();
    await sessions.close(kept.leases);
    await this.closeLeases();
  }

  private async disconnectAfterKeptHolds(): Promise<void> {
    void this.closeLeases();
    await this.context.kept.idle();
    await settledWithin(this.runtime.clock, releaseMs, this.closeLeases());
    this.disconnect();
  }

  private disconnect(): void {
    this.network.close();
    // If the drain has run out, this ends the leases locally, and with them every wait for a release.
    void this.closeLeases();
    this.disconnected.abort(new ClosedError());
    this.callHolds.end();
  }

  /** Revokes all leases but those of kept holds. */
  private async closeLeases(): Promise<void> {
    const { leases, kept } = this.context;
    await Promise.all([leases.close(kept.leases), this.background.leases.close(kept.leases)]);
  }
}

function stoppedError(): ClosedError {
  return new ClosedError('the client is closing and acquires no more locks or leaderships');
}
