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
  /** How long work passed to `waitUntil` may take, up to the local lease deadline. Default: 5 s. */
  readonly drain?: Duration;
}

/** The data with which a restarted process takes its leadership over again, as long as the lease lives. */
export interface LeadershipRecord {
  readonly leaseId: LeaseId;
  readonly key: string;
  readonly token: FencingToken;
}

/** A leadership that is held. `await using` resigns it. */
export interface Leadership extends Held {
  /**
   * Resolves once, when the leadership is over, with the reason. The reason is `closed` when the client
   * closed or a drain was cut off. Never rejects.
   */
  readonly done: Promise<LossReason | 'resigned'>;
  /**
   * Aborts when the work should finish, because the leadership resigns or is lost. Resigning waits for the
   * work of {@link waitUntil}. During that time the leadership is still held, so the last writes can be
   * guarded. `signal` aborts only when the leadership is no longer certain.
   */
  readonly stopping: AbortSignal;
  /** The fencing token under its usual name in consensus. Later leaders have higher terms. */
  readonly term: FencingToken;
  /**
   * Replaces the value that observers see. Setting the same value twice does no harm, so after a lost answer
   * the call can be repeated.
   *
   * @throws FencedOffError (rejects) when another candidate leads; MaybeAppliedError when the answer was
   * lost.
   */
  proclaim(value: Value, options?: CallOptions): Promise<void>;
  /** Makes `resign` wait until this work has settled, within its limits. After a loss, it delays revoking the lease. */
  waitUntil(work: Promise<unknown>): void;
  /**
   * Lets the work finish, then hands the leadership to the next candidate. The work may take as long as
   * `drain` says, but at most until the local deadline at the moment of this call. After that `signal` aborts
   * and the leadership ends anyway. Idempotent: the first call decides.
   *
   * @throws InvalidArgumentError (rejects) for a drain that is no duration; never for anything else.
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
