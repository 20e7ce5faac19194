import { type Observable } from 'rxjs';
import { type LeaseId } from '../base/entry.js';
import { type LossReason } from '../base/errors.js';

/**
 * The state of a lease. `deadline` is in milliseconds on the client's monotonic clock. After it, you must treat the
 * lease as lost.
 */
export type LeaseState =
  | { readonly kind: 'alive'; readonly deadline: number }
  /** A renewal is overdue or its stream was lost. The lease is still valid until the deadline. */
  | { readonly kind: 'suspect'; readonly deadline: number }
  | { readonly kind: 'lost'; readonly reason: LossReason };

/** A lease that the client keeps alive until it is revoked or lost. `await using` revokes it. */
export interface Lease extends AsyncDisposable {
  /** Emits the newest state on subscription. Completes after `lost`. */
  readonly state$: Observable<LeaseState>;
  /**
   * Aborts with a LeaseExpiredError when the lease is lost. A blocked event loop can delay the abort, so check
   * {@link isAlive} before side effects.
   */
  readonly signal: AbortSignal;
  readonly id: LeaseId;
  /** The TTL that the server granted, in milliseconds. */
  readonly ttlMs: number;
  /**
   * For how many more milliseconds the lease is guaranteed to be valid, or 0 if it is lost. It reads the clock, so a
   * late timer does not affect it.
   */
  remainingMs(): number;
  /** Whether the lease is still valid. It reads the clock, so the result is correct even after a blocked event loop. */
  isAlive(): boolean;
  /** Why the lease was lost; undefined until then. */
  readonly lossReason: LossReason | undefined;
  /**
   * Revokes the lease, and the store deletes every key that is attached to it. Idempotent. Never rejects: when no
   * member can be reached before the deadline, the lease expires by its TTL.
   */
  revoke(): Promise<void>;
  /** Stops renewing the lease without revoking it, so its keys remain until the TTL expires. */
  abandon(): void;
}
