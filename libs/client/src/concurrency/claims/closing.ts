import { type Duration, durationMs } from '../../base/duration.js';
import { type Lease } from '../../lease/lease.js';
import { type AwaitedWork } from './awaited-work.js';

/** How long `close()` waits for running work, in milliseconds. */
export interface DrainTimes {
  readonly lockMs: number;
  readonly leaderMs: number;
}

export interface CloseTimes extends DrainTimes {
  /** The limit of the whole `close()`, and so of jobs. */
  readonly totalMs: number;
}

/** Something that `close()` of the client waits for. */
export interface Closable {
  /** Tells the application's work to finish. Resolves when it has, or when its time has passed. */
  drain?(times: DrainTimes): Promise<unknown>;
  /** Removes what it has in the store, unless running work still needs that. It follows its own drain. */
  close?(): Promise<void>;
  /** True when the caller has the async context of its running work, and so may be a part of that work. */
  isCalledFromWork?(): boolean;
  /** The lease that must stay alive until this is closed. */
  usedLease?(): Lease;
}

const defaultDrainMs = 5_000;
/** The part of the drain that is reserved for the release. */
export const releaseMs = 1_000;

/**
 * Divides the drain of `close()` between work and release. By default a leader gets the whole drain, as when it
 * resigns, and the release takes extra time.
 *
 * @throws InvalidArgumentError
 */
export function closeTimes(drain: Duration | undefined, hasLeader: boolean): CloseTimes {
  const drainMs = durationMs(drain ?? defaultDrainMs, 'drain');
  const workMs = drainMs - Math.min(releaseMs, drainMs / 2);
  if (drain === undefined && hasLeader)
    return { lockMs: workMs, leaderMs: drainMs, totalMs: drainMs + releaseMs };
  return { lockMs: workMs, leaderMs: workMs, totalMs: drainMs };
}

/**
 * Closes each item as soon as its own work has ended. Neither promise rejects.
 *
 * @param unclosed has each item until it is closed.
 */
export function drainAndClose(
  items: readonly Closable[],
  times: DrainTimes,
  unclosed: AwaitedWork<Closable>,
): { readonly drained: Promise<unknown>; readonly closed: Promise<unknown> } {
  const drains: Promise<unknown>[] = [];
  const close = async (item: Closable): Promise<void> => {
    const drain = item.drain?.(times);
    if (drain !== undefined) {
      drains.push(drain);
      await drain;
    }
    await item.close?.();
  };
  for (const item of items) unclosed.begin(item);
  const closes = items.map((item) => close(item).finally(() => unclosed.end(item)));
  return { drained: Promise.allSettled(drains), closed: Promise.allSettled(closes) };
}
