import { type Duration } from '../../base/duration.js';
import { type LeaseId } from '../../base/entry.js';
import { type LossReason } from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type CallOptions } from '../../base/kv-store.js';
import { type FencingToken } from '../fencing/fence.js';
import { type Held } from '../claims/held.js';

export interface ResignOptions {
  /**
   * The successor's key or value, from `candidates()`. Candidates ahead of it queue again once. Best effort:
   * other etcd clients ignore it. Default: the next candidate.
   */
  readonly to?: string;
  /**
   * How long the leader's work may take, before the next candidate leads. Default: the `drain` of `runAsLeader` or
   * `participate`, or else no limit.
   */
  readonly drain?: Duration;
}

/** The data that a restarted process needs to resume its leadership, as long as the lease has not expired. */
export interface LeadershipRecord {
  readonly leaseId: LeaseId;
  readonly key: string;
  readonly token: FencingToken;
}

/** The leadership of an election, held by this process. `await using` resigns it. */
export interface Leadership extends Held {
  /**
   * Resolves with the reason when leadership ends. The reason is `closed` if the work did not finish within the drain
   * time, or if the client closed and knew of no work to wait for. Never rejects.
   */
  readonly done: Promise<LossReason | 'resigned'>;
  /**
   * Aborts when the work should finish, because the leader is resigning or has lost leadership. A resigning leader
   * keeps its leadership while it waits for the work passed to {@link waitUntil}, so its last writes can still be
   * guarded. `signal` aborts only when leadership is no longer guaranteed.
   */
  readonly stopping: AbortSignal;
  /** The same number as the fencing token. Later leaders have higher terms. */
  readonly term: FencingToken;
  /**
   * Replaces the value that observers see. It is idempotent, so you can retry it after a lost response.
   *
   * @throws (rejects) the errors of {@link guardTxn}; MaybeAppliedError when the response was lost.
   */
  proclaim(value: Value, options?: CallOptions): Promise<void>;
  /**
   * Makes a resignation wait until this work has settled, also one that has already begun. After a loss, it delays
   * revoking the lease.
   */
  waitUntil(work: Promise<unknown>): void;
  /**
   * Waits for the leader's work to finish, then transfers leadership to the next candidate. The call waits at most for
   * `drain`, or 5 s, and until the local lease deadline at the time of this call. After that, `signal` aborts, but the next
   * candidate still waits for the work, unless a `drain` has passed. Idempotent: the first `drain` applies, and the first
   * `to` that is given before the work ends. The call does not wait for a function of `runWithin`, but the next candidate does.
   *
   * In the leader's own function, the call waits only for other work. The key stays until that function has ended. That
   * includes timers and listeners that the function has started; there, await `done` for the end of the leadership.
   *
   * @throws InvalidArgumentError (rejects) when `drain` is not a valid duration. It rejects for no other reason.
   */
  resign(options?: ResignOptions): Promise<void>;
  /**
   * Returns the data for {@link Election.resume} after a restart. Store it where only this instance reads it.
   *
   * @throws InvalidArgumentError when the election uses the client's shared session. Resuming that one would
   * also revive all other locks of the former process.
   */
  record(): LeadershipRecord;
}
