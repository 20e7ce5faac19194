import { type CronTimes, nextDue } from './next-due.js';

export { type CronTimes };

/**
 * Returns the newest due time of the schedule at or before a moment. Every instance finds the same one,
 * although their timers fire some milliseconds apart and their clocks differ. Undefined when there is none
 * within the last `withinMs`.
 */
export function latestDue(
  times: CronTimes,
  nowMs: number,
  withinMs: number,
  timeZone: string,
): number | undefined {
  return latestOf((afterMs) => nextDue(times, afterMs, timeZone), nowMs, withinMs);
}

/** Like {@link latestDue}, for a function that returns the first due time after a moment. */
export function latestOf(
  next: (afterMs: number) => number,
  nowMs: number,
  withinMs: number,
): number | undefined {
  // The package cron only finds later due times. So the search starts a short time back, and doubles the step
  // until it finds one. This keeps the number of due times to walk through small.
  for (let backMs = 1_000; ; backMs *= 2) {
    const reachMs = Math.min(backMs, withinMs);
    let dueMs = next(nowMs - reachMs);
    if (dueMs <= nowMs) {
      for (let after = next(dueMs); after <= nowMs && after > dueMs; after = next(dueMs)) dueMs = after;
      return dueMs;
    }
    if (reachMs === withinMs) return undefined;
  }
}
