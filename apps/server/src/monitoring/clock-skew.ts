import { clockSkewMaxMs } from '@conclave/center/member';
import { type Clock } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { ThrottledLog } from '../peer/throttled-log.js';

const warningIntervalMs = 600_000;

/** Compares the other members' wall clocks with this member's. */
export class ClockSkew {
  private readonly offsets = new Map<string, number>();
  /** Each member's time at the zero of the monotonic clock, so that a jump of this wall clock moves none. */
  private readonly origins = new Map<string, number>();
  private readonly log: ThrottledLog;

  constructor(
    private readonly clock: Clock,
    logger: Pick<Logger, 'warn'>,
    private readonly requestTime: (member: string) => Promise<unknown>,
  ) {
    this.log = new ThrottledLog(logger, clock, warningIntervalMs);
  }

  /** How many milliseconds the member's clock is ahead of this one; undefined if that is unknown. */
  offsetOf(member: string): number | undefined {
    return this.offsets.get(member);
  }

  /** The member's time now. It outlasts the member's outage, so that two remaining clocks have a tiebreaker. */
  timeOf(member: string): number | undefined {
    const origin = this.origins.get(member);
    return origin === undefined ? undefined : origin + this.clock.now();
  }

  async measure(member: string): Promise<void> {
    const sentAt = this.clock.now();
    const time = await this.requestTime(member).catch(() => undefined);
    if (typeof time !== 'number') {
      this.offsets.delete(member);
      return;
    }
    // The member read its clock at some point of the round trip. A slow response must not look like skew.
    const uncertainty = (this.clock.now() - sentAt) / 2;
    if (uncertainty <= clockSkewMaxMs) this.origins.set(member, time - sentAt - uncertainty);
    const offset = Math.round(time - (this.clock.wall() - uncertainty));
    if (Math.abs(Math.abs(offset) - clockSkewMaxMs) < uncertainty) return;
    this.offsets.set(member, offset);
    if (Math.abs(offset) <= clockSkewMaxMs) return;
    this.log.warn(member, 'clock skew between this member and another; synchronize both clocks with NTP', {
      'remote-peer-id': member,
      'remote-ahead-ms': offset,
    });
  }
}
