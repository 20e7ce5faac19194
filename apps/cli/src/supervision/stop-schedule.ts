/** SIGKILL is scheduled this long before the deadline, because timers fire late. */
const killLeadMs = 200;

/**
 * Milliseconds on the system's monotonic clock. Unlike `performance.now()`, all processes read the same value,
 * so a deadline does not move when its message is delayed.
 */
export function monotonicNow(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

/** The time from now until SIGTERM is due. With a grace period of 0, until SIGKILL is due. */
export function msUntilStop(deadline: number, graceMs: number): number {
  return Math.max(0, deadline - killLeadMs - graceMs - monotonicNow());
}
