import { type Observable } from 'rxjs';
import { type Duration } from '../../base/duration.js';
import { type LeaseId, type Revision } from '../../base/entry.js';
import { type LossReason } from '../../base/errors.js';
import { type CallOptions } from '../../base/kv-store.js';
import { type TxnBuilder, type TxnResult } from '../../kv/txn.js';
import { type Fence, type FencingToken } from '../fencing/fence.js';

/**
 * Whether a lock or leadership is still held. `deadline` is in milliseconds on the client's monotonic clock. After it,
 * you must treat the lock as lost.
 */
export type Validity =
  | { readonly kind: 'held'; readonly deadline: number }
  | { readonly kind: 'suspect'; readonly deadline: number }
  | { readonly kind: 'lost'; readonly reason: LossReason };

/**
 * A held lock or leadership.
 *
 * A process can pause between checking its lock and writing to another system, and lose the lock meanwhile. No client
 * can prevent that. Send the fencing `token` with each write, and have the resource reject tokens lower than the
 * highest one it has seen. For writes to this store, use {@link guardTxn}.
 */
export interface Held extends AsyncDisposable {
  /**
   * Aborts when the lock or leadership is lost, but not when it is released. A blocked event loop can delay the abort,
   * so also call {@link assertHeld} before side effects.
   */
  readonly signal: AbortSignal;
  /**
   * Emits the current validity on subscription, then each change. Completes after `lost` or a release. A subscriber that
   * arrives after the release gets no value.
   */
  readonly validity$: Observable<Validity>;
  readonly token: FencingToken;
  /**
   * The holder's key in the store, including its scope or key prefix. For a lock on several names, the key of the first
   * name.
   */
  readonly key: string;
  /** The last revision at which the store confirmed the ownership. */
  readonly acquiredAt: Revision;
  /** Returns the fencing token with the ID of its store. Pass it to a fencing gate. */
  fence(): Fence;
  /**
   * Runs the function as the holder of this lock. `currentLock` finds the lock in all code that the function calls.
   * Acquiring the same lock again from there fails with DeadlockError.
   */
  runWithin<T>(fn: () => T): T;
  readonly leaseId: LeaseId;
  /**
   * For how many more milliseconds this is guaranteed to be held, or 0. That includes `maxHold`, and the `drain` of a
   * resigning leader. It reads the clock, so a late timer does not affect it.
   */
  remainingMs(): number;
  isHeld(): boolean;
  /**
   * Throws unless this is guaranteed to be held. Call it before every side effect.
   *
   * @throws LockLostError or LeadershipLostError when it is not guaranteed to be held for another `minRemaining`
   * (default 0).
   * @throws NotHeldError when it was released.
   */
  assertHeld(minRemaining?: Duration): void;
  /**
   * Commits a transaction only if this is still held. The store checks that atomically, in the same transaction.
   *
   * @throws (rejects) the errors of {@link assertHeld} when this process already knows that it is no longer held, and
   * FencedOffError when the store finds that. In both cases, nothing was changed.
   */
  guardTxn(build: (txn: TxnBuilder) => TxnBuilder, options?: CallOptions): Promise<TxnResult>;
  /**
   * Checks with the store that this is still held.
   *
   * @throws LockLostError or LeadershipLostError (rejects) when the key no longer exists.
   */
  verify(options?: CallOptions): Promise<void>;
  /** HTTP headers for a downstream service that checks tokens. Several names are separated by commas. */
  headers(): { readonly 'x-conclave-fencing-token': string; readonly 'x-conclave-lock': string };
}
