import { type JobRecord } from '@conclave/config-model';
import { type Clock, type Timer } from '../../base/runtime.js';
import { aheadMaxMs, type StoreTime } from '../../base/store-time.js';

/** An instance that is slightly ahead dates records by its own clock, so a smaller difference proves nothing. */
const setBackMinMs = 2 * aheadMaxMs;

/**
 * The time of one job. If a lone member's clock is far before the job's record, the record, advanced by the monotonic
 * clock, replaces the store's time. The instance's wall clock cannot replace it, because it may be hours ahead.
 *
 * Invariant: the time is between that of `delayed` and the instance's own.
 */
export class JobClock implements Clock {
  /** The latest time that a record has shown, minus the monotonic time at which it was read. */
  private originMs = -Infinity;

  /** @param delayed the result of `time.delayed`. */
  constructor(
    private readonly delayed: Clock,
    private readonly time: StoreTime,
  ) {}

  observe({ seenAt }: JobRecord): void {
    this.originMs = Math.max(this.originMs, seenAt - this.monotonic());
  }

  /** How far this clock is ahead of a slow member's; otherwise 0. */
  correctionMs(): number {
    const aheadMs = this.time.aheadMs();
    if (aheadMs === 0 || this.time.hasSeveralClocks) return 0;
    const setBackMs = Math.round(this.originMs + this.monotonic() - this.delayed.wall());
    if (setBackMs <= setBackMinMs) return 0;
    return aheadMs - setBackMs > aheadMaxMs ? setBackMs : aheadMs;
  }

  /** True for a time that only a slow member's clock shows as due. */
  isOutdated(dueMs: number, graceMs: number): boolean {
    return this.correctionMs() > 0 && dueMs < this.wall() - graceMs;
  }

  wall(): number {
    return this.delayed.wall() + this.correctionMs();
  }

  monotonic(): number {
    return this.delayed.monotonic();
  }

  setTimer(...timer: Parameters<Clock['setTimer']>): Timer {
    return this.delayed.setTimer(...timer);
  }
}
