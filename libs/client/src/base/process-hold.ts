import { Observable } from 'rxjs';
import { inSubscriberContext } from './async-context.js';

/** Releases a hold on the process. Idempotent. */
export type Release = () => void;

/**
 * Keeps the process running while something is held. Without `hold`, as in simulations and tests, nothing
 * does.
 *
 * Timers and sockets of the SDK never keep the process running by themselves. A hold does, as long as the
 * application waits, subscribes or holds a lock or lease.
 */
export interface Holder {
  readonly hold?: (() => Release) | undefined;
}

/**
 * Combines many holds into one. `begin` is called for the first hold, and its result when the last hold is
 * given back. Invariant: after `end` no hold counts.
 */
export class CountedHold implements Holder {
  private count = 0;
  private release: Release | undefined;
  private isOver = false;

  constructor(private readonly begin: () => Release) {}

  hold(): Release {
    if (this.isOver) return () => undefined;
    this.count += 1;
    if (this.count === 1) this.release = this.begin();
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      this.count -= 1;
      if (this.count === 0) this.release?.();
    };
  }

  /** Gives back all holds at once. */
  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    if (this.count > 0) this.release?.();
  }
}

/** Keeps the process running until the work has settled. */
export function heldUntil<T>(holder: Holder, work: () => Promise<T>): Promise<T> {
  const release = holder.hold?.();
  if (release === undefined) return work();
  return new Promise<T>((resolve, reject) => {
    const failed = (error: unknown): void => {
      release();
      reject(error);
    };
    try {
      work().then((value) => {
        release();
        resolve(value);
      }, failed);
    } catch (error) {
      failed(error);
    }
  });
}

/** Prepares an observable for the application: a subscription keeps the process running, and keeps its async context. */
export function heldWhileSubscribed<T>(holder: Holder, source$: Observable<T>): Observable<T> {
  if (holder.hold === undefined) return source$;
  return new Observable((subscriber) => {
    subscriber.add(holder.hold?.());
    return inSubscriberContext(source$).subscribe(subscriber);
  });
}

/** Wraps the iterable so that the process keeps running while the consumer waits for an item. */
export function heldWhilePulled<T>(holder: Holder, source: AsyncIterable<T>): AsyncIterable<T> {
  if (holder.hold === undefined) return source;
  return {
    [Symbol.asyncIterator]: () => {
      const iterator = source[Symbol.asyncIterator]();
      return {
        next: () => heldUntil(holder, () => iterator.next()),
        return: (value?: unknown) =>
          heldUntil(holder, () => iterator.return?.(value) ?? Promise.resolve({ done: true, value })),
      };
    },
  };
}
