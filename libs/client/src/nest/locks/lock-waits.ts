import { DeadlockError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';

/** One call of a locked method from the decorators above it. */
export interface Attempt {
  readonly title: string;
  readonly names: readonly string[];
  readonly clock: Clock;
  /** True if a decorator has changed the async context, so that only the arguments show the outer call. */
  isInferred: boolean;
}

/** An attempt's wait for its lock. */
export interface LockWait {
  readonly signal: AbortSignal;
  /** Call it when the lock is acquired, or the attempt has failed. */
  end(): void;
}

const stalledAfterMs = 30_000;

const waits = new Map<Attempt, AbortController>();
/** The attempts that keep their lock after the method has failed, each with its release. */
const failed = new Map<Attempt, () => void>();

/**
 * A shared queue can make one outer call depend on another, which then must not wait for its lock forever.
 * After a failure there is nothing to commit, so the lock passes on, and a retry can queue behind the other call.
 */
export function beginWait(attempt: Attempt): LockWait {
  const stop = new AbortController();
  waits.set(attempt, stop);
  for (const [keeper, release] of failed) if (mayDependOn(keeper, attempt)) release();
  return { signal: stop.signal, end: () => void waits.delete(attempt) };
}

/** Watches a lock that is kept for the decorators above, until `kept` resolves. See {@link beginWait}. */
export async function watchKept(
  keeper: Attempt,
  result: Promise<unknown>,
  kept: Promise<void>,
  release: () => void,
): Promise<void> {
  const blocked = () => [...waits].filter(([waiter]) => mayDependOn(keeper, waiter));
  // A slow commit looks the same as a circular wait, so the waiter fails and the lock stays held.
  const failBlockedLater = (): Timer =>
    keeper.clock.setTimer(stalledAfterMs, () => {
      timer = failBlockedLater();
      for (const [waiter, stop] of blocked()) stop.abort(stalled(waiter, keeper));
    });
  let timer = failBlockedLater();
  await result.catch(() => {
    failed.set(keeper, release);
    if (blocked().length > 0) release();
  });
  await kept;
  timer.cancel();
  failed.delete(keeper);
}

function mayDependOn(keeper: Attempt, waiter: Attempt): boolean {
  return (keeper.isInferred || waiter.isInferred) && keeper.names.some((name) => waiter.names.includes(name));
}

function stalled(waiter: Attempt, keeper: Attempt): DeadlockError {
  return new DeadlockError(
    `${waiter.title} has not run: another call of ${keeper.title} has kept the lock for ${stalledAfterMs / 1_000} s after its end, ` +
      'because a decorator above @WithLock has not settled and may be waiting for this call. If that decorator settles several calls together, move @WithLock to a separate method that it calls',
  );
}
