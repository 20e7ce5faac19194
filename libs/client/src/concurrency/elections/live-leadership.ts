import { settledWithin } from '../../base/cancellation.js';
import { durationMs } from '../../base/duration.js';
import {
  CancelledError,
  InvalidArgumentError,
  LeadershipLostError,
  type LossReason,
} from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type CallOptions } from '../../base/kv-store.js';
import { heldUntil } from '../../base/process-hold.js';
import { op } from '../../kv/operations.js';
import { type FencingToken } from '../fencing/fence.js';
import { HeldClaim, type HeldKind } from '../claims/held-claim.js';
import { readQueuesAtOnce } from '../claims/queue-entries.js';
import { type Leadership, type ResignOptions, type LeadershipRecord } from './leadership.js';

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

/**
 * Invariant: `stop` aborts as soon as the leadership resigns or is lost. `done` settles after that.
 */
export class LiveLeadership extends HeldClaim implements Leadership {
  private settle: (how: LossReason | 'resigned') => void = () => undefined;
  private readonly stop = new AbortController();
  private readonly work = new Set<Promise<unknown>>();
  private readonly lastSteps: (() => Promise<unknown>)[] = [];
  private resigning: Promise<void> | undefined;

  readonly done: Promise<LossReason | 'resigned'> = new Promise((resolve) => {
    this.settle = resolve;
  });

  readonly stopping: AbortSignal = this.stop.signal;

  get term(): FencingToken {
    return this.token;
  }

  async proclaim(value: Value, options?: CallOptions): Promise<void> {
    const puts = this.claim.keys.map(({ key }) => op.put(key, value, { lease: this.leaseId }));
    await this.guardOwn((txn) => txn.do(...puts), options);
  }

  waitUntil(work: Promise<unknown>): void {
    const settled: Promise<unknown> = work.then(
      () => this.work.delete(settled),
      () => this.work.delete(settled),
    );
    this.work.add(settled);
    void this.claim.session.work.track(settled);
  }

  /** Adds a step to a resignation. It follows the work of {@link waitUntil} within the same drain, while the key is held. */
  finishWith(step: () => Promise<unknown>): void {
    this.lastSteps.push(step);
  }

  async resign(options: ResignOptions = {}): Promise<void> {
    const drainMs = durationMs(options.drain ?? '5s', 'drain');
    this.endUse();
    this.resigning ??= heldUntil(this.context.host, () => this.drainAndGo(drainMs, options.to));
    return this.resigning;
  }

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
    return this.needsDrain ? this.resign() : super.close();
  }

  override [Symbol.asyncDispose](): Promise<void> {
    return this.resign();
  }

  private get needsDrain(): boolean {
    return this.work.size + this.lastSteps.length > 0;
  }

  private async drain(): Promise<void> {
    await Promise.all(this.work);
    if (!this.isHeld()) return;
    await Promise.allSettled(this.lastSteps.map((step) => step()));
    this.lastSteps.length = 0;
  }

  private async drainAndGo(drainMs: number, to: string | undefined): Promise<void> {
    const limitMs = Math.min(drainMs, this.remainingMs());
    this.end(new CancelledError(`${this.key} resigns`));
    if (this.needsDrain && this.isHeld()) {
      await settledWithin(this.context.clock, limitMs, Promise.race([this.drain(), this.done]));
      if (this.needsDrain) return super.close();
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
