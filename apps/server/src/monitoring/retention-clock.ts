import { type Clock, type Timer } from '../engine/platform/clock.js';
import { type CompactionClock } from '../engine/replica/auto-compaction.js';
import { type MedianClock } from './median-clock.js';

/**
 * The clock by which periodic compaction bridges a restart. By its own clock, a member that starts far ahead would
 * find the whole history expired. It exists before the engine, and so before the median.
 */
export class RetentionClock implements CompactionClock {
  /** Resolves when `wall` has been compared with the other members. */
  readonly checked: Promise<void>;
  private markChecked = (): void => undefined;
  private median: MedianClock | undefined;

  constructor(private readonly local: Clock) {
    this.checked = new Promise((resolve) => (this.markChecked = resolve));
  }

  /** @param ready Resolves when the member serves, and so can probably reach the others. */
  follow(median: MedianClock, ready: Promise<void>): void {
    this.median = median;
    median.onCompared = this.markChecked;
    ready.then(() => median.read()).catch(() => undefined);
  }

  wall(): number {
    const time = this.median?.current();
    return time?.kind === 'median' ? time.earliest : this.local.wall();
  }

  /** With only two clocks, the earlier one can be the wrong one. */
  latestWall(): number {
    const time = this.median?.current();
    return time?.kind === 'median' ? time.latest : this.local.wall();
  }

  now(): number {
    return this.local.now();
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.local.after(delayMs, callback);
  }

  defer(callback: () => void): void {
    this.local.defer(callback);
  }
}
