import { Buffer } from 'node:buffer';
import { Entry } from '../base/entry.js';
import { type Clock } from '../base/runtime.js';
import { forEachInSteps, type Steps } from '../base/sliced-work.js';
import { reportingUncaught } from '../base/uncaught.js';
import { type CachedState, type PinnedState } from '../cache/cache-store.js';
import { KeptRows } from './kept-rows.js';
import { type WatchSignal } from './resuming-watch.js';
import { type KeyChange, type RevisionBatch } from './revision-batch.js';
import { SortedMap } from './sorted-map.js';
import { type Freshness, type StateEntry, type StateReading, type StateView } from './state.js';

type Put = Extract<KeyChange, { type: 'put' }>;

const nothing: ReadonlySet<string> = new Set();
const live: Freshness = Object.freeze({ kind: 'live' });

/**
 * Builds the views of a state from the signals of a watch.
 *
 * Invariants: `entries` is the content of `view`. `isSeeded` is true exactly while all of it comes from a
 * cache, which is before the first batch. `rows`, when requested, has the bytes of every entry. They do not hold
 * within a batch, so the steps of one call must be over before those of the next begin.
 */
export class StateFold<T> {
  private entries = SortedMap.of<StateEntry<T>>();
  private view: StateView<T> | undefined;
  private isSeeded = false;
  private clusterId = 0n;
  private readonly rows: KeptRows | undefined;

  constructor(
    private readonly reading: StateReading<T>,
    private readonly clock: Clock,
    options: { readonly keepsRows?: boolean } = {},
  ) {
    if (options.keepsRows === true) this.rows = new KeptRows();
  }

  /** True when the view shows data of the store. */
  get isLive(): boolean {
    return this.view !== undefined && !this.isSeeded;
  }

  /** Applies a signal. Returns the new view if the signal has changed it. */
  *take(signal: WatchSignal): Steps<StateView<T> | undefined> {
    const before = this.view;
    if (signal.kind === 'batch') yield* this.fold(signal.batch, signal.clusterId);
    else if (before !== undefined && !this.isSeeded) this.view = this.withFreshness(before, signal);
    return this.view === before ? undefined : this.view;
  }

  /** Shows the cached state, unless there is a view already. */
  *seed(cached: CachedState): Steps<StateView<T> | undefined> {
    if (this.view !== undefined) return undefined;
    const decoded: StateEntry<T>[] = [];
    const keys: string[] = [];
    yield* forEachInSteps(cached.entries, ({ key, value, modRevision }) => {
      const entry = this.decoded(key, value, modRevision);
      if (entry === undefined) return;
      this.rows?.set({ key, value, modRevision });
      decoded.push(entry);
      keys.push(key);
    });
    this.entries = yield* SortedMap.inSteps(keys, decoded);
    const changed = new Set<string>();
    yield* forEachInSteps(this.entries.keys(), (key) => changed.add(key));
    this.isSeeded = true;
    this.clusterId = cached.clusterId;
    const freshness: Freshness = Object.freeze({ kind: 'cached', savedAt: cached.savedAt });
    return this.show({ revision: cached.revision, freshness, changed, cause: 'initial' });
  }

  /**
   * Makes a view of the state that an operator pinned, to follow the shown view. The fold itself does not
   * change. Text is encoded as UTF-8, anything else as JSON.
   */
  pinned({ entries, source }: PinnedState, shown: StateView<T> | undefined): StateView<T> {
    const decoded = [...entries].flatMap(([key, value]) => {
      const text = typeof value === 'string' ? value : JSON.stringify(value);
      const entry = this.decoded(key, Buffer.from(text, 'utf8'), 0n);
      return entry === undefined ? [] : [[key, entry] as const];
    });
    const map = SortedMap.of(decoded);
    const freshness: Freshness = Object.freeze({ kind: 'pinned', source });
    const changed = differing(shown?.entries, map);
    return Object.freeze({ entries: map, revision: 0n, freshness, changed, cause: 'initial' });
  }

  /** Makes the newest view again, as the successor of the view that is shown. */
  after(shown: StateView<T> | undefined): StateView<T> | undefined {
    const { view } = this;
    return view && Object.freeze({ ...view, changed: differing(shown?.entries, view.entries) });
  }

  /** The newest view for the cache; undefined while nothing of the store is known, or without `keepsRows`. */
  toCache(): CachedState | undefined {
    const { rows, view, clusterId } = this;
    if (rows === undefined || view === undefined || this.isSeeded || clusterId === 0n) return undefined;
    return { clusterId, revision: view.revision, savedAt: this.clock.wall(), entries: rows.committed() };
  }

  private *fold(batch: RevisionBatch, clusterId: bigint): Steps {
    // The cached state may come from another store, or from a revision after the one to which this store was
    // restored.
    const isOtherCluster = this.isSeeded && clusterId !== this.clusterId;
    const isForeign = isOtherCluster || (this.isSeeded && batch.revision < (this.view?.revision ?? 0n));
    const cause = isForeign ? 'store-replaced' : batch.cause;
    const changed = new Set<string>();
    if (batch.complete) yield* this.removeUnnamed(batch.changes, changed);
    const isSameStore = cause !== 'store-replaced';
    if (this.entries.size === 0 && batch.complete) yield* this.fill(batch.changes, changed);
    else
      yield* forEachInSteps(batch.changes, (change) => {
        // Another cluster's value must not stay because the codec rejects the new one, or `equals` matches it.
        if (isOtherCluster) this.remove(change.key, changed);
        if (this.apply(change, isSameStore)) changed.add(change.key);
      });
    const freshness = cause === 'change' ? (this.view?.freshness ?? live) : live;
    this.isSeeded = false;
    this.clusterId = clusterId;
    this.show({ revision: batch.revision, freshness, changed, cause });
  }

  private show(view: Omit<StateView<T>, 'entries'>): StateView<T> {
    this.rows?.commit();
    this.view = Object.freeze({ entries: this.entries, ...view });
    return this.view;
  }

  private *removeUnnamed(changes: readonly KeyChange[], changed: Set<string>): Steps {
    if (this.entries.size === 0) return;
    const named = new Set<string>();
    yield* forEachInSteps(changes, (change) => named.add(change.key));
    yield* forEachInSteps(this.entries.keys(), (key) => {
      if (!named.has(key)) this.remove(key, changed);
    });
  }

  private remove(key: string, changed: Set<string>): void {
    const before = this.entries;
    this.entries = before.without(key);
    this.rows?.delete(key);
    if (this.entries !== before) changed.add(key);
  }

  /** Applies a first batch in linear time. */
  private *fill(changes: readonly KeyChange[], changed: Set<string>): Steps {
    const entries: StateEntry<T>[] = [];
    const keys: string[] = [];
    yield* forEachInSteps(changes, (change) => {
      const entry = change.type === 'put' ? this.read(change) : undefined;
      if (entry === undefined) return;
      entries.push(entry);
      keys.push(change.key);
      changed.add(change.key);
    });
    this.entries = yield* SortedMap.inSteps(keys, entries);
  }

  /** Applies a change. True when the view shows another value afterwards. */
  private apply(change: KeyChange, isSameStore: boolean): boolean {
    const old = this.entries.get(change.key);
    if (change.type === 'delete') {
      this.entries = this.entries.without(change.key);
      this.rows?.delete(change.key);
      return old !== undefined;
    }
    if (old !== undefined && isSameStore && this.rows?.has(change) === true) return false;
    const entry = this.read(change);
    if (entry === undefined) return false;
    if (old !== undefined && this.areEqual(old.value, entry.value)) return false;
    this.entries = this.entries.with(change.key, entry);
    return true;
  }

  /** Decodes a changed entry; undefined when the codec refuses its value. */
  private read(change: Put): StateEntry<T> | undefined {
    const { key, value, modRevision } = change;
    try {
      const entry = this.entry(key, value, modRevision);
      this.rows?.set({ key, value, modRevision });
      return entry;
    } catch (error) {
      this.reportInvalid(entryOf(change), error);
      return undefined;
    }
  }

  /** Decodes an entry of a cache or of an operator; undefined when the codec refuses its value. */
  private decoded(key: string, value: Uint8Array, modRevision: bigint): StateEntry<T> | undefined {
    try {
      return this.entry(key, value, modRevision);
    } catch (error) {
      const bytes = Buffer.from(value);
      this.reportInvalid(new Entry(Buffer.from(key), bytes, 0n, modRevision, 0n, 0n), error);
      return undefined;
    }
  }

  /** An error of the application's function must not interrupt a batch, whose other changes would be lost. */
  private areEqual(a: T, b: T): boolean {
    const { reading } = this;
    return reading.equals !== undefined && reportingUncaught(() => reading.equals?.(a, b)) === true;
  }

  private reportInvalid(entry: Entry, error: unknown): void {
    reportingUncaught(() => this.reading.onInvalid?.(entry, error));
  }

  private entry(key: string, bytes: Uint8Array, modRevision: bigint): StateEntry<T> {
    const { codec } = this.reading;
    const value = codec === undefined ? (bytes as T) : codec.decode(bytes, key);
    return Object.freeze({ key, value, modRevision });
  }

  private withFreshness(view: StateView<T>, signal: Exclude<WatchSignal, { kind: 'batch' }>): StateView<T> {
    if (signal.kind === view.freshness.kind) return view;
    const freshness: Freshness =
      signal.kind === 'live' ? live : { kind: 'stale', since: this.clock.wall(), error: signal.error };
    return Object.freeze({ ...view, freshness, changed: nothing });
  }
}

function differing<T>(
  before: ReadonlyMap<string, StateEntry<T>> | undefined,
  after: ReadonlyMap<string, StateEntry<T>>,
): ReadonlySet<string> {
  const changed = new Set<string>();
  for (const [key, entry] of after) if (before?.get(key) !== entry) changed.add(key);
  for (const key of before?.keys() ?? []) if (!after.has(key)) changed.add(key);
  return changed;
}

function entryOf({ keyBytes, value, createRevision, modRevision, version, lease }: Put): Entry {
  return new Entry(keyBytes, value, createRevision, modRevision, version, lease ?? 0n);
}
