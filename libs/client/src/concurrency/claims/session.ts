import { type Observable } from 'rxjs';
import { type LeaseId } from '../../base/entry.js';
import { type Lease, type LeaseState } from '../../lease/lease.js';

/**
 * A lease that locks and leaderships are attached to. If the session is lost, they are all lost together. Closing it
 * deletes all its keys.
 */
export interface Session extends AsyncDisposable {
  readonly lease: Lease;
  readonly leaseId: LeaseId;
  /** Aborts with a LeaseExpiredError when the session is lost or closed. */
  readonly signal: AbortSignal;
  readonly state$: Observable<LeaseState>;
  /** For how many more milliseconds the session is guaranteed to be alive, by the local clock. */
  remainingMs(): number;
  isAlive(): boolean;
  /** Revokes the lease. Idempotent; never rejects. */
  close(): Promise<void>;
}
