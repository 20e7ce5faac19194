import { settledWithin } from '../base/cancellation.js';
import { type Duration, durationMs } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import {
  CancelledError,
  InvalidArgumentError,
  LeadershipLostError,
  type LossReason,
} from '../base/errors.js';
import { type Value } from '../base/key-range.js';
import { type CallOptions } from '../base/kv-store.js';
import { heldUntil } from '../base/process-hold.js';
import { op } from '../kv/operations.js';
import { type FencingToken } from './fence.js';
import { Held, type HeldKind } from './held.js';
import { readQueuesAtOnce } from './queue-entries.js';

/** The words for messages about a leadership. */
export class LeadershipKind implements HeldKind {
  readonly type = 'leadership';
  readonly watchAfterMs = 0;
  readonly what: string;
  constructor(readonly name: string) {
    this.what = `leadership of '${name}'`;
  }
  lost(message: string, reason: LossReason): LeadershipLostError {
    return new LeadershipLostError(message, reason);
  }
}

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

/**
 * A leadership that is held. `await using` resigns it.
 *
 * Invariant: `stop` aborts as soon as the leadership resigns or is lost. `done` settles after that.
 */
export class Leadership extends Held {
  private settle: (how: LossReason | 'resigned') => void = () => undefined;
  private readonly stop = new AbortController();
  private readonly work = new Set<Promise<unknown>>();
  private resigning: Promise<void> | undefined;

  /**
   * Resolves once, when the leadership is over, with the reason. The reason is `closed` when the client
   * closed or a drain was cut off. Never rejects.
   */
  readonly done: Promise<LossReason | 'resigned'> = new Promise((resolve) => {
    this.settle = resolve;
  });

  /**
   * Aborts when the work should finish, because the leadership resigns or is lost. Resigning waits for the
   * work of {@link waitUntil}. During that time the leadership is still held, so the last writes can be
   * guarded. `signal` aborts only when the leadership is no longer certain.
   */
  readonly stopping: AbortSignal = this.stop.signal;

  /** The fencing token under its usual name in consensus. Later leaders have higher terms. */
  get term(): FencingToken {
    return this.token;
  }

  /**
   * Replaces the value that observers see. Setting the same value twice does no harm, so after a lost answer
   * the call can be repeated.
   *
   * @throws FencedOffError (rejects) when another candidate leads; MaybeAppliedError when the answer was
   * lost.
   */
  async proclaim(value: Value, options?: CallOptions): Promise<void> {
    const puts = this.claim.keys.map(({ key }) => op.put(key, value, { lease: this.leaseId }));
    await this.guardOwn((txn) => txn.do(...puts), options);
  }

  /** Makes `resign` wait until this work has settled, within its limits. */
  waitUntil(work: Promise<unknown>): void {
    const settled: Promise<unknown> = work.then(
      () => this.work.delete(settled),
      () => this.work.delete(settled),
    );
    this.work.add(settled);
  }

  /**
   * Lets the work finish, then hands the leadership to the next candidate. The work may take as long as
   * `drain` says, but at most until the local deadline at the moment of this call. After that `signal` aborts
   * and the leadership ends anyway. Idempotent: the first call decides.
   *
   * @throws InvalidArgumentError (rejects) for a drain that is no duration; never for anything else.
   */
  async resign(options: ResignOptions = {}): Promise<void> {
    const drainMs = durationMs(options.drain ?? '5s', 'drain');
    this.resigning ??= heldUntil(this.context.host, () => this.drainAndGo(drainMs, options.to));
    return this.resigning;
  }

  /**
   * Returns the data for {@link Election.resume} after a restart. Store it where only this instance reads it.
   *
   * @throws InvalidArgumentError when the election uses the client's shared session. Resuming that one would
   * also revive all other locks of the former process.
   */
  record(): LeadershipRecord {
    if (this.claim.session.isShared) {
      throw new InvalidArgumentError(
        'record: the leadership uses the shared session of the client; pass the election its own session from locks.session()',
      );
    }
    return { leaseId: this.leaseId, key: this.key, token: this.token };
  }

  /** Ends the leadership because the client closes. Work of {@link waitUntil} may finish first. */
  override close(): Promise<void> {
    return this.work.size > 0 ? this.resign() : super.close();
  }

  override [Symbol.asyncDispose](): Promise<void> {
    return this.resign();
  }

  private async drainAndGo(drainMs: number, to: string | undefined): Promise<void> {
    const limitMs = Math.min(drainMs, this.remainingMs());
    this.end(new CancelledError(`${this.key} resigns`));
    if (this.work.size > 0 && this.isHeld()) {
      const settled = Promise.all(this.work);
      const over = this.done;
      await settledWithin(this.context.clock, limitMs, Promise.race([settled, over]));
      if (this.work.size > 0) return super.close();
    }
    if (to !== undefined && this.isHeld()) await this.cede(to).catch(() => undefined);
    await this.giveBack();
  }

  /**
   * Records the favoured candidate by its create revision. The record is bound to that candidate's lease, so
   * it disappears together with the candidate.
   */
  private async cede(to: string): Promise<void> {
    const { keys } = this.claim;
    const timeoutMs = Math.max(1, this.remainingMs());
    const prefixes = keys.map(({ prefix }) => prefix);
    const candidates = await readQueuesAtOnce(this.context.kv, prefixes, { timeoutMs });
    const heir = candidates.find(
      ({ key, text, token }) => token !== this.token && (key === to || text === to),
    );
    if (heir === undefined) return;
    const notes = keys.flatMap(({ cession }) =>
      cession === undefined ? [] : [op.put(cession, String(heir.token), { lease: heir.leaseId })],
    );
    await this.guardOwn((txn) => txn.do(...notes), { timeoutMs });
  }

  protected override ended(how: 'released' | LossReason): void {
    this.end(this.signal.aborted ? this.signal.reason : new CancelledError(`${this.key} resigned`));
    this.settle(how === 'released' ? 'resigned' : how);
  }

  private end(reason: unknown): void {
    if (!this.stop.signal.aborted) this.stop.abort(reason);
  }
}
