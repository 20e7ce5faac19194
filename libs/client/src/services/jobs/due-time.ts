import { dateAt } from '../../base/runtime.js';

/** The part of `CronTime`, of the package cron, that the SDK uses. */
export interface CronTimes {
  getNextDateFrom(start: Date, timeZone?: string): { toMillis(): number };
}

/**
 * Returns the newest due time of the schedule at or before a moment. Every instance finds the same one,
 * although their timers fire some milliseconds apart and their clocks differ. Undefined when there is none
 * within the last `withinMs`.
 *
 * @param timeZone the zone of the schedule. In the repeated hour at the end of summer time, the due times are
 * those of the package cron.
 */
export function latestDue(
  times: CronTimes,
  nowMs: number,
  withinMs: number,
  timeZone: string,
): number | undefined {
  const next = (afterMs: number): number => times.getNextDateFrom(dateAt(afterMs), timeZone).toMillis();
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
