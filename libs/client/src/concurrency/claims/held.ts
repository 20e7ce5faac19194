import { type Observable } from 'rxjs';
import { type Duration } from '../../base/duration.js';
import { type LeaseId, type Revision } from '../../base/entry.js';
import { type LossReason } from '../../base/errors.js';
import { type CallOptions } from '../../base/kv-store.js';
import { type TxnBuilder, type TxnResult } from '../../kv/txn.js';
import { type Fence, type FencingToken } from '../fencing/fence.js';

/**
 * `deadline` is a time in milliseconds on the client's monotonic clock. From then on the lock must be treated
 * as lost.
 */
export type Validity =
  | { readonly kind: 'held'; readonly deadline: number }
  | { readonly kind: 'suspect'; readonly deadline: number }
  | { readonly kind: 'lost'; readonly reason: LossReason };

/**
 * A lock or a leadership that is held.
 *
 * Any amount of time may pass between a check here and the arrival of a write at another system. No client
 * can prevent that. Pass `token` along with the write and let the resource refuse lower ones; for this store
 * use {@link guardTxn}.
 */
export interface Held extends AsyncDisposable {
  /**
   * Aborts on loss, never on release. A timer does this, which may be late after a blocked event loop, so use
   * {@link assertHeld} as well.
   */
  readonly signal: AbortSignal;
  /** Emits the newest validity on subscription. Completes after `lost` or a release. */
  readonly validity$: Observable<Validity>;
  readonly token: FencingToken;
  /** The owner's key in the store, with its scope or key prefix. Of several names, the key of the first. */
  readonly key: string;
  /** The last revision at which the store confirmed the ownership. */
  readonly acquiredAt: Revision;
  /** The token with the id of its store, for the gate of a protected resource. */
  fence(): Fence;
  /**
   * Runs the function as the holder of this lock. `currentLock` finds the lock in all code that the function
   * calls. Acquiring the same lock again from there is refused as a deadlock.
   */
  runWithin<T>(fn: () => T): T;
  readonly leaseId: LeaseId;
  /**
   * The milliseconds for which this is certainly still held; 0 when it is not. The clock decides, not a
   * timer.
   */
  remainingMs(): number;
  isHeld(): boolean;
  /**
   * Throws unless this is certainly still held. Call it before every side effect.
   *
   * @throws LockLostError or LeadershipLostError when it is not certainly held for `minRemaining` (default 0)
   * more.
   * @throws NotHeldError when it was released.
   */
  assertHeld(minRemaining?: Duration): void;
  /**
   * Commits a transaction only if this is still held. The store itself checks that within the same
   * transaction.
   *
   * @throws FencedOffError (rejects) when it is no longer held; nothing was changed then.
   */
  guardTxn(build: (txn: TxnBuilder) => TxnBuilder, options?: CallOptions): Promise<TxnResult>;
  /**
   * Asks the store whether this is still held. @throws LockLostError or LeadershipLostError (rejects) when
   * the key is gone.
   */
  verify(options?: CallOptions): Promise<void>;
  /** HTTP headers for a downstream service that checks tokens. Several names are separated by commas. */
  headers(): { readonly 'x-conclave-fencing-token': string; readonly 'x-conclave-lock': string };
  /** @deprecated Internal to the SDK. */
  begin(): this;
  /** @deprecated Use `release()` for a lock, and `resign()` for a leadership. */
  close(): Promise<void>;
}
