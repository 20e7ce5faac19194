import { type LossReason } from '../base/errors.js';
import { type Clock } from '../base/runtime.js';

/**
 * The tolerance when comparing the two clocks. The wall clock is read in whole milliseconds, and time
 * synchronisation makes it run slightly faster or slower.
 */
const clockToleranceMs = 100;

/** One moment, read from both clocks. */
export interface Stamp {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export function stampOf(clock: Clock): Stamp {
  return { monotonicMs: clock.monotonic(), wallMs: clock.wall() };
}

/**
 * Computes how long this process may rely on a lease: from the sending of the last acknowledged request, for the
 * granted TTL less the margin. The time counts from sending, because the server starts its own count after that. Two
 * clocks are compared, because the monotonic one may stand still while the machine sleeps, and the wall clock may be
 * changed. The term ends as soon as it has expired on either clock.
 */
export class LeaseTerm {
  constructor(
    private readonly clock: Clock,
    readonly marginMs: number,
    private sent: Stamp,
    private ttlMs: number,
  ) {}

  /** The TTL that the server granted last, in milliseconds. */
  get grantedMs(): number {
    return this.ttlMs;
  }

  /**
   * Extends the term, because the request sent at `sent` was acknowledged. Acknowledgements that arrive out
   * of order never shorten it.
   */
  renew(sent: Stamp, ttlMs: number): void {
    if (sent.monotonicMs + ttlMs < this.sent.monotonicMs + this.ttlMs) return;
    this.sent = sent;
    this.ttlMs = ttlMs;
  }

  /** The remaining milliseconds on the stricter clock. The term is over at 0 or less. */
  remainingMs(): number {
    return Math.min(this.monotonicRemainingMs(), this.wallRemainingMs());
  }

  /** The end of the term on the monotonic clock, in milliseconds. */
  deadline(): number {
    return this.clock.monotonic() + this.remainingMs();
  }

  /**
   * The time that holders get to stop after a loss: the rest of the full TTL, and at least the margin, because a
   * stalled process notices the loss late. It ignores the wall clock, which may have jumped.
   */
  graceMs(): number {
    return Math.max(0, this.monotonicRemainingMs()) + this.marginMs;
  }

  /** Why the term is over, or undefined while it is not. */
  over(): LossReason | undefined {
    if (this.monotonicRemainingMs() <= 0) return 'lease-expired-local';
    if (this.wallRemainingMs() > 0) return undefined;
    return this.monotonicRemainingMs() <= clockToleranceMs ? 'lease-expired-local' : 'clock-jump';
  }

  private monotonicRemainingMs(): number {
    return this.sent.monotonicMs + this.ttlMs - this.marginMs - this.clock.monotonic();
  }

  private wallRemainingMs(): number {
    return this.sent.wallMs + this.ttlMs - this.marginMs - this.clock.wall();
  }
}
