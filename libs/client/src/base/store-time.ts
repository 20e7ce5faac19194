import { type ClusterTime } from '@conclave/protocol';
import { type Observable, Subject } from 'rxjs';
import { type Clock, isDateMocked } from './runtime.js';

/** Smaller differences are within the error of a measurement. */
const toleranceMs = 1_000;
/** Jobs follow the local clock unless it is further ahead. */
export const aheadMaxMs = 60_000;
const refreshMs = 600_000;
const skewedRefreshMs = 10_000;
const retryMs = 1_000;

interface Measurement {
  readonly time: ClusterTime;
  /** When the response arrived, on the monotonic clock. */
  readonly at: number;
  readonly wall: number;
  readonly roundTripMs: number;
}

/**
 * The members' median time. A measurement advances with the monotonic clock, so a jump of the wall clock does not
 * move it. There is no timer: reading the time refreshes an old measurement in the background.
 *
 * Invariant: while the members' time is unknown, or agrees with the local clock, every method returns local time.
 */
export class StoreTime {
  private readonly measurements = new Subject<void>();
  readonly measured$: Observable<void> = this.measurements;
  private last: Measurement | undefined;
  private running: Promise<void> | undefined;
  private retryAt = -Infinity;

  /** @param request Absent for a simulated clock, and for a store without members. */
  constructor(
    private readonly clock: Clock,
    private readonly request?: () => Promise<ClusterTime>,
  ) {}

  /** True until the first measurement, after a jump of the clock, and when a large offset is due for another check. */
  get isUnconfirmed(): boolean {
    const { clock, last } = this;
    if (!this.isEnabled) return false;
    if (last === undefined) return true;
    if (last.time.kind !== 'median') return false;
    const ageMs = clock.monotonic() - last.at;
    // This may also be a machine that has slept, whose wall clock is the correct one.
    if (Math.abs(clock.wall() - last.wall - ageMs) > toleranceMs) return true;
    const offsetMs = Math.max(last.wall - last.time.earliest, last.time.latest - last.wall);
    return offsetMs > aheadMaxMs && ageMs >= skewedRefreshMs;
  }

  /** True if the time comes from several members, so that one slow clock cannot delay jobs. */
  get hasSeveralClocks(): boolean {
    return this.last?.time.kind === 'median' && this.last.time.clocks > 1;
  }

  /** Concurrent callers share a request, and continue in order. @throws any ConclaveError of the store (rejects). */
  measure(): Promise<void> {
    return (this.running ??= this.requestTime().finally(() => {
      this.running = undefined;
      this.retryAt = this.clock.monotonic() + retryMs;
    }));
  }

  /** The time by which to check an expiry. */
  earliest(): number {
    const wall = this.clock.wall();
    return wall - this.offsetMs(wall, 'earliest');
  }

  /** The time from which to set an expiry. */
  latest(): number {
    const wall = this.clock.wall();
    return wall - this.offsetMs(wall, 'latest');
  }

  /** How far the local clock is ahead, if that is more than a minute; otherwise 0. */
  aheadMs(): number {
    const offsetMs = this.offsetMs(this.clock.wall(), 'latest');
    return offsetMs > aheadMaxMs ? offsetMs : 0;
  }

  /** Like {@link aheadMs}, for a clock that is behind. */
  behindMs(): number {
    const offsetMs = -this.offsetMs(this.clock.wall(), 'earliest');
    return offsetMs > aheadMaxMs ? offsetMs : 0;
  }

  /** The clock for jobs. It is never set forward, or a lone member's fast clock would start every job early. */
  delayed(clock: Clock): Clock {
    if (this.request === undefined) return clock;
    return {
      monotonic: () => clock.monotonic(),
      wall: () => clock.wall() - this.aheadMs(),
      setTimer: (...timer) => clock.setTimer(...timer),
    };
  }

  private get isEnabled(): boolean {
    return this.request !== undefined && !isDateMocked();
  }

  private offsetMs(wall: number, bound: 'earliest' | 'latest'): number {
    if (!this.isEnabled) return 0;
    const [last, now] = [this.last, this.clock.monotonic()];
    const isOld = last === undefined || now - last.at >= refreshMs || this.isUnconfirmed;
    if (isOld && this.running === undefined && now >= this.retryAt) this.measure().catch(() => undefined);
    if (last?.time.kind !== 'median') return 0;
    const offsetMs = Math.round(wall - last.time[bound] - (now - last.at));
    // The member read its time at some point of the round trip. A slow response must not look like skew.
    return offsetMs < -toleranceMs || offsetMs > toleranceMs + last.roundTripMs ? offsetMs : 0;
  }

  private async requestTime(): Promise<void> {
    const sentAt = this.clock.monotonic();
    const time = await this.request?.();
    if (time === undefined || time.kind === 'pending') return;
    const at = this.clock.monotonic();
    this.last = { time, at, wall: this.clock.wall(), roundTripMs: at - sentAt };
    this.measurements.next();
  }
}

const times = new WeakMap<object, StoreTime>();

export function attachStoreTime(client: object, time: StoreTime): void {
  times.set(client, time);
}

/** Undefined for a mock, and for a client of another copy of the SDK. */
export function storeTimeOf(client: object): StoreTime | undefined {
  return times.get(client);
}
