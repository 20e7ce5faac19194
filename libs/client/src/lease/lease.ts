import { type Observable } from 'rxjs';
import { type LeaseId } from '../base/entry.js';
import { type LossReason } from '../base/errors.js';

/**
 * `deadline` is a time in milliseconds on the client's monotonic clock. From then on the lease must be
 * treated as lost.
 */
export type LeaseState =
  | { readonly kind: 'alive'; readonly deadline: number }
  /** An answer is overdue or the stream was lost; the lease is good until the deadline all the same. */
  | { readonly kind: 'suspect'; readonly deadline: number }
  | { readonly kind: 'lost'; readonly reason: LossReason };

/** A lease that the client keeps alive until it is revoked or lost. `await using` revokes it. */
export interface Lease extends AsyncDisposable {
  /** Emits the newest state on subscription. Completes after `lost`. */
  readonly state$: Observable<LeaseState>;
  /**
   * Aborts with a LeaseExpiredError when the lease is lost. A timer does this, which may be late: check
   * {@link isAlive} before side effects.
   */
  readonly signal: AbortSignal;
  readonly id: LeaseId;
  /** The TTL that the server granted, in milliseconds. */
  readonly ttlMs: number;
  /**
   * The milliseconds for which the lease is certainly valid; 0 when it is lost. The clock decides, not a
   * timer.
   */
  remainingMs(): number;
  /** Reads the clock, so the result is correct even when a blocked event loop has delayed every timer. */
  isAlive(): boolean;
  /** The reason of the loss; undefined while the lease is not lost. */
  readonly lossReason: LossReason | undefined;
  /**
   * Revokes the lease, and the store deletes every key that is bound to it. Idempotent. Never rejects: when
   * no member can be reached before the deadline, the lease expires by its TTL.
   */
  revoke(): Promise<void>;
  /** Stops renewing the lease without revoking it, so its keys remain until the TTL expires. */
  abandon(): void;
  /** @deprecated Internal to the SDK. A granted lease keeps the process running until it ends. */
  hold(): void;
  /** @deprecated Internal to the SDK. */
  unhold(): void;
  /** @deprecated Internal to the SDK. Use `revoke()` or `abandon()` to end a lease. */
  notFound(): void;
}
