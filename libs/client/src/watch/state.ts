import { Observable } from 'rxjs';
import { type Entry, type Revision } from '../base/entry.js';
import { type Clock } from '../base/runtime.js';
import { SlicedWork, type Steps } from '../base/sliced-work.js';
import { type WatchSignal } from './resuming-watch.js';
import { type BatchCause } from './revision-batch.js';
import { StateFold } from './state-fold.js';

/** Decodes stored values. A codec rejects a value by throwing. */
export interface Codec<T> {
  decode(value: Uint8Array, key: string): T;
}

/** Whether the data is up to date. Times are milliseconds since the Unix epoch. */
export type Freshness =
  | { readonly kind: 'live' }
  /** The last known data. It may have been out of date since the given time. */
  | { readonly kind: 'stale'; readonly since: number; readonly error: Error }
  /** From the cache, saved at the given time. No live data has arrived yet. */
  | { readonly kind: 'cached'; readonly savedAt: number }
  /** From a file that an operator pinned, at the given location. */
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
   * The entries by key, in ascending order. Every view has its own map, which never changes. It shares its unchanged
   * parts with the previous map, so a change costs O(log n), and unchanged entries are the same objects.
   */
  readonly entries: ReadonlyMap<string, StateEntry<T>>;
  readonly revision: Revision;
  readonly freshness: Freshness;
  /** The keys that differ from the previous view. A subscriber's first view names all keys. */
  readonly changed: ReadonlySet<string>;
  readonly cause: BatchCause;
}

export interface StateReading<T> {
  readonly codec?: Codec<T>;
  readonly equals?: (a: T, b: T) => boolean;
  readonly onInvalid?: (entry: Entry, error: unknown) => void;
}

/** The view for a subscriber that has seen no earlier one. */
export function asFirstView<T>(view: StateView<T>): StateView<T> {
  // Many subscribers read one view and leave, so the keys are copied only on demand.
  let changed: ReadonlySet<string> | undefined;
  return Object.freeze({
    ...view,
    cause: 'initial',
    get changed(): ReadonlySet<string> {
      return (changed ??= new Set(view.entries.keys()));
    },
  });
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
