import { defer, type Observable, ReplaySubject, share, tap } from 'rxjs';
import { type Clock } from '../base/runtime.js';
import { delayed$ } from './delayed.js';

interface SharedState {
  readonly options: object;
  readonly view$: Observable<unknown>;
}

/**
 * The states in use. All subscribers of the same state share one watch.
 *
 * Invariant: every state in `inUse` is subscribed to its source, or about to be.
 */
export class SharedStates {
  /** The states by prefix. */
  private readonly inUse = new Map<string, readonly SharedState[]>();

  constructor(private readonly clock: Clock) {}

  /**
   * Shares `source$` among all subscribers with the same prefix and equal options. The watch ends
   * `keepWarmMs` after the last one has left. An error goes to the current subscribers; the next one starts a
   * new watch.
   */
  share<V>(prefix: string, options: object, keepWarmMs: number, source$: Observable<V>): Observable<V> {
    return defer(() => {
      const found = this.inUse.get(prefix)?.find((one) => isSame(one.options, options));
      return (found ?? this.begin(prefix, options, keepWarmMs, source$)).view$ as Observable<V>;
    });
  }

  private begin<V>(prefix: string, options: object, keepWarmMs: number, source$: Observable<V>): SharedState {
    const warm$ = delayed$(this.clock, keepWarmMs);
    const forget = (): void => {
      const others = this.inUse.get(prefix)?.filter((one) => one !== shared) ?? [];
      if (others.length === 0) this.inUse.delete(prefix);
      else this.inUse.set(prefix, others);
    };
    const view$ = source$.pipe(
      // A subscriber may subscribe again while it is notified of the end, and must not find this state then.
      tap({ error: forget, complete: forget, unsubscribe: forget }),
      share({ connector: () => new ReplaySubject<V>(1), resetOnRefCountZero: () => warm$ }),
    );
    const shared: SharedState = { options, view$ };
    this.inUse.set(prefix, [...(this.inUse.get(prefix) ?? []), shared]);
    return shared;
  }
}

function isSame(a: object, b: object): boolean {
  const names = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...names].every((name) => Reflect.get(a, name) === Reflect.get(b, name));
}
