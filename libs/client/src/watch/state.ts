import { Observable } from 'rxjs';
import { type Entry, type Revision } from '../base/entry.js';
import { type Clock } from '../base/runtime.js';
import { SlicedWork, type Steps } from '../base/sliced-work.js';
import { type WatchSignal } from './resuming-watch.js';
import { type BatchCause } from './revision-batch.js';
import { StateFold } from './state-fold.js';

/** Decodes values. @throws any error to refuse a value. */
export interface Codec<T> {
  decode(value: Uint8Array, key: string): T;
}

/** Says whether the shown data is up to date. Times are milliseconds since the Unix epoch. */
export type Freshness =
  | { readonly kind: 'live' }
  /** Last known, since a time. */
  | { readonly kind: 'stale'; readonly since: number; readonly error: Error }
  /** From a cache, saved at this time; nothing live was there yet. */
  | { readonly kind: 'cached'; readonly savedAt: number }
  /** From a file that an operator wrote; where it stands. */
  | { readonly kind: 'pinned'; readonly source: string };

/** One decoded entry of a state. The entry is frozen; its value is what the codec returned. */
export interface StateEntry<T> {
  readonly key: string;
  readonly value: T;
  /** 0n for entries that an operator pinned. */
  readonly modRevision: Revision;
}

/** All keys of a prefix at one revision. Frozen. */
export interface StateView<T> {
  /**
   * The entries by key, in ascending order. Every view has its own map, which never changes. It shares the
   * unchanged part with the map before, so a change costs O(log n), and unchanged entries are the same
   * objects.
   */
  readonly entries: ReadonlyMap<string, StateEntry<T>>;
  readonly revision: Revision;
  readonly freshness: Freshness;
  /** The keys that differ from the view before. */
  readonly changed: ReadonlySet<string>;
  readonly cause: BatchCause;
}

export interface StateReading<T> {
  readonly codec?: Codec<T>;
  readonly equals?: (a: T, b: T) => boolean;
  readonly onInvalid?: (entry: Entry, error: unknown) => void;
}

/** Combines the signals of a watch into views. The watch must begin with a batch of everything. */
export function stateOf<T>(
  signals$: Observable<WatchSignal>,
  reading: StateReading<T>,
  clock: Clock,
): Observable<StateView<T>> {
  return new Observable((subscriber) => {
    const fold = new StateFold(reading, clock);
    const jobs = new SlicedWork(clock);
    subscriber.add(() => jobs.stop());
    function* take(signal: WatchSignal): Steps {
      const view = yield* fold.take(signal);
      if (view !== undefined) subscriber.next(view);
    }
    return signals$.subscribe({
      next: (signal) => jobs.add(take(signal)),
      error: (error: unknown) => jobs.add(() => subscriber.error(error)),
      complete: () => jobs.add(() => subscriber.complete()),
    });
  });
}
