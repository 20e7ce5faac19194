import { filter, map, type Observable, takeUntil, tap } from 'rxjs';
import { type GivenAddresses } from '../base/host.js';
import { type BackoffOptions } from '../base/backoff.js';
import { type Duration, durationMs } from '../base/duration.js';
import { type Entry, type Revision } from '../base/entry.js';
import { type ClientWarning, nodeHost } from '../base/host.js';
import { bytesOf, type Key, type KeyNamespace, type RangeSelection } from '../base/key-range.js';
import { type KvStore } from '../base/kv-store.js';
import { serverInfoOf } from '../base/server-info.js';
import { type CacheStore } from '../cache/cache-store.js';

import { type Runtime } from '../base/runtime.js';
import { heldWhileSubscribed, type Holder } from '../base/process-hold.js';
import { observedMonitor } from './observed-watch.js';
import { Stop } from '../base/stop.js';
import { type Telemetry } from '../base/telemetry.js';
import { type IteratedBatch, iterateBatches } from './iterate.js';
import { keptStateOf } from './kept-state.js';
import { KnownKeys } from './known-keys.js';
import { resumingWatch, type WatchSignal } from './resuming-watch.js';
import { type RevisionBatch } from './revision-batch.js';
import { aborted$ } from './aborted.js';
import { SharedStates } from './shared-states.js';
import { asFirstView, type Codec, type StateView, stateOf } from './state.js';
import { type MonitorOf, warningMonitor } from './watch-monitor.js';
import { StoreWatchSource } from './watch-source.js';

export interface WatchOptions extends RangeSelection {
  /** The first revision to deliver, which may be in the past. Default, and with 0n: from now on. */
  readonly fromRevision?: Revision;
  /**
   * Begins with one batch of everything that exists, with the cause `initial`. Default false. It takes
   * precedence over `fromRevision`.
   */
  readonly initial?: boolean;
  /** Delivers the value before each change as well. */
  readonly prevKv?: boolean;
  /** Delivers only these kinds of changes; default: both. */
  readonly filter?: readonly ('put' | 'delete')[];
  /** Delivers a batch without changes when the server confirms that nothing is missing up to a revision. */
  readonly progress?: boolean;
  /**
   * Tracks the names of all keys in the range, so that deletes are reported even after a compaction. This costs one
   * listing of the keys at the start. If false, a `complete` batch lists all keys after a compaction. Default: true.
   */
  readonly trackKeys?: boolean;
  /** Aborting completes the observable. */
  readonly signal?: AbortSignal;
}

export interface IterateOptions extends WatchOptions {
  /**
   * The number of batches that are kept for a slow consumer; default 1,024. Further batches are merged: see
   * {@link IteratedBatch}.
   */
  readonly highWaterMark?: number;
}

export interface StateOptions<T> {
  /** Decodes the values. If it rejects a value, the key keeps its last valid one. Default: values are bytes. */
  readonly codec?: Codec<T>;
  /** How long the watch stays open after the last subscriber leaves. Default: 5 s. */
  readonly keepWarm?: Duration;
  /**
   * Compares two values. Equal values are not reported as changed. Default: identity, so every put counts.
   */
  readonly equals?: (a: T, b: T) => boolean;
  readonly onInvalid?: (entry: Entry, error: unknown) => void;
  /**
   * How often the names and revisions of all keys are reread and compared, in case a server lost a change. A difference
   * causes a warning, and a view with the cause `resync`. 0 disables it. Default: 10 minutes, with 10% jitter.
   */
  readonly resyncEvery?: Duration;
  /**
   * A cache for the state. Until the store responds, subscribers get the cached state (freshness `cached`). Another
   * cluster's cache is ignored once the cluster is known, and cached data never replaces live data. A state that an
   * operator has pinned in the cache overrides everything else while it exists (freshness `pinned`). Default: none.
   */
  readonly cache?: CacheStore | false;
}

type SignalOptions = WatchOptions & { readonly baseline?: readonly Key[]; readonly auditEveryMs?: number };

/**
 * The dependencies of watches, other than the store. The holder keeps the process running while there are subscribers.
 */
export interface WatchSurroundings extends Holder {
  readonly warn: (warning: ClientWarning) => void;
  readonly telemetry?: Telemetry;
  /** A cached state records them. */
  readonly endpoints?: GivenAddresses | undefined;
}

/** Watches keys and ranges under the client's key prefix: `client.watch`. */
export class Watches {
  private readonly states: SharedStates;
  private readonly monitorOf: MonitorOf;
  /** The id of the cluster that last answered a watch, for a store without `serverInfo`; 0n if none has. */
  private clusterIdSeen = 0n;

  constructor(
    private readonly store: KvStore,
    private readonly names: KeyNamespace,
    private readonly runtime: Runtime,
    private readonly backoff: BackoffOptions,
    private readonly surroundings: WatchSurroundings = nodeHost,
    /** Completes all watches. They would otherwise notice at their next retry, whose timer lets the process exit. */
    private readonly closed = new Stop(),
  ) {
    this.states = new SharedStates(runtime.clock);
    const { telemetry } = surroundings;
    const warn = (warning: ClientWarning): void => surroundings.warn(warning);
    this.monitorOf =
      telemetry === undefined
        ? (range) => warningMonitor(range, warn)
        : (range) => observedMonitor(telemetry, range, warn);
  }

  /**
   * Watches a key or a range. Each change is delivered once and in order, with one batch per revision. The watch
   * resumes after a lost connection, a compaction (cause `resync`) and a replaced store (cause `store-replaced`).
   *
   * Each subscription opens its own watch, which starts at `fromRevision`, or by default when the server responds to
   * the first request. It completes only when the signal aborts or the client closes. It errors only when a retry
   * cannot help, such as with UnauthorizedError or InvalidArgumentError.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   *
   * client.watch.events('stock/', { prefix: true, initial: true }).subscribe(({ revision, changes }) => {
   *   for (const change of changes) console.log(revision, change.type, change.key);
   * });
   * await client.kv.put('stock/apples', '12');
   * ```
   */
  events(key: Key, options: WatchOptions = {}): Observable<RevisionBatch> {
    return this.batches(key, options);
  }

  /** Calls no public method, which would warn of the same unknown option again. */
  private batches(key: Key, options: WatchOptions): Observable<RevisionBatch> {
    const signals$ = heldWhileSubscribed(this.surroundings, this.signals(key, options));
    return signals$.pipe(
      filter((signal) => signal.kind === 'batch'),
      map((signal) => signal.batch),
    );
  }

  /**
   * Delivers the batches of {@link events} to a loop, with backpressure. Up to `highWaterMark` batches wait for the
   * loop; after that they are merged by key. Each loop has a watch of its own, which ends when the loop exits or the
   * signal aborts. An error is thrown after all earlier batches.
   *
   * @throws InvalidArgumentError for a highWaterMark below 1.
   */
  iterate(key: Key, options: IterateOptions = {}): AsyncIterable<IteratedBatch> {
    const { highWaterMark = 1_024, ...watching } = options;
    return iterateBatches(this.batches(key, watching), highWaterMark);
  }

  /**
   * Emits all keys with this prefix as one view, which stays up to date. Subscribers with the same prefix and options
   * share one watch, which stays open for `keepWarm` after the last one leaves. New subscribers get the current view
   * immediately, with all keys as `changed`. An error that a subscriber throws affects neither the others nor the watch.
   *
   * @throws InvalidArgumentError for a malformed duration.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   *
   * client.watch.state('workers/').subscribe(({ entries, freshness }) => {
   *   console.log(`${entries.size} workers (${freshness.kind}):`, [...entries.keys()]);
   * });
   * ```
   */
  state<T = Uint8Array>(prefix: string, options: StateOptions<T> = {}): Observable<StateView<T>> {
    const keepWarmMs = durationMs(options.keepWarm ?? '5s', 'keepWarm');
    const auditEveryMs = durationMs(options.resyncEvery ?? '10m', 'resyncEvery');
    const { clock } = this.runtime;
    const signals$ = this.signals(prefix, { prefix: true, initial: true, auditEveryMs });
    const { cache: store } = options;
    const shared$ = (state$: Observable<StateView<T>>): Observable<StateView<T>> =>
      heldWhileSubscribed(
        this.surroundings,
        this.states
          .share(prefix, options, keepWarmMs, state$)
          .pipe(map((view, index) => (index === 0 ? asFirstView(view) : view))),
      );
    if (!store) return shared$(stateOf(signals$, options, clock));
    const keeping = {
      store,
      // The id contains the full names of the keys. The star makes it non-empty for an empty prefix.
      id: ['state', `${this.names.range(prefix, { prefix: true }).start.toString('utf8')}*`],
      clock,
      warn: this.surroundings.warn,
      owner: () => ({
        clusterId: serverInfoOf(this.store)?.clusterId ?? this.clusterIdSeen,
        endpoints: this.surroundings.endpoints?.value,
      }),
      endpoints$: this.surroundings.endpoints,
    };
    return shared$(keptStateOf(signals$, options, keeping));
  }

  /**
   * Like {@link events}, but also reports whether the watch is up to date. `baseline` names the keys that
   * exist just before `fromRevision`.
   */
  open(key: Key, options: SignalOptions = {}): Observable<WatchSignal> {
    return heldWhileSubscribed(this.surroundings, this.signals(key, options));
  }

  private signals(key: Key, options: SignalOptions): Observable<WatchSignal> {
    const kinds = options.filter ?? ['put', 'delete'];
    const puts = kinds.includes('put');
    const deletes = kinds.includes('delete');
    const trackKeys = options.trackKeys ?? true;
    const source = new StoreWatchSource(this.store, this.names.range(key, options), {
      prevKv: options.prevKv ?? false,
      // Tracking the keys needs both kinds of changes, whichever the subscriber gets.
      puts: puts || trackKeys,
      deletes: deletes || trackKeys,
    });
    const signals$ = resumingWatch(
      source,
      this.names,
      {
        // For etcd, 0n means from now on. A watch that resumed there would skip the changes in between.
        fromRevision: options.fromRevision === 0n ? undefined : options.fromRevision,
        initial: options.initial ?? false,
        trackKeys,
        ...(options.baseline === undefined
          ? {}
          : { baseline: KnownKeys.named(options.baseline.map((name) => this.names.key(name))) }),
        progress: options.progress ?? false,
        puts,
        deletes,
        backoff: this.backoff,
        auditEveryMs: options.auditEveryMs ?? 0,
        monitor: this.monitorOf(bytesOf(key).toString('utf8')),
      },
      this.runtime,
    );
    const noteCluster = (signal: WatchSignal): void => {
      if (signal.kind === 'batch') this.clusterIdSeen = signal.clusterId;
    };
    const untilClosed$ = signals$.pipe(tap(noteCluster), takeUntil(aborted$(this.closed)));
    const { signal } = options;
    return signal === undefined ? untilClosed$ : untilClosed$.pipe(takeUntil(aborted$(signal)));
  }
}
