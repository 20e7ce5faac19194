import { abortable } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { asConclaveError } from '../../base/error-mapping.js';
import {
  CancelledError,
  type ConclaveError,
  InvalidArgumentError,
  LeadershipLostError,
  type LossReason,
} from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type CallOptions } from '../../base/kv-store.js';
import { heldUntil } from '../../base/process-hold.js';
import { op } from '../../kv/operations.js';
import { type FencingToken } from '../fencing/fence.js';
import { AwaitedWork } from '../claims/awaited-work.js';
import { type DrainTimes } from '../claims/closing.js';
import { callsInChain } from '../claims/held-chain.js';
import { HeldClaim, type HeldKind } from '../claims/held-claim.js';
import { readQueuesAtOnce } from '../claims/queue-entries.js';
import { type Leadership, type ResignOptions, type LeadershipRecord } from './leadership.js';

/** How long a resigning leader still leads while it has work. */
export interface Drain {
  readonly ms: number;
  /** True if the key is deleted afterwards even under running work, as when the user has set the time. */
  readonly limitsKey: boolean;
}

export const defaultDrain: Drain = { ms: 5_000, limitsKey: false };

/** Undefined if the user has set none. @throws InvalidArgumentError */
export function givenDrain(drain: Duration | undefined): Drain | undefined {
  // JavaScript callers also write null for an option that they leave out.
  return drain === undefined || drain === null
    ? undefined
    : { ms: durationMs(drain, 'drain'), limitsKey: true };
}

/** Receives the reason why the leadership ends. */
type LastStep = (how: LossReason | 'resigned') => Promise<unknown>;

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
 * A leadership and its one drain, which every way to resign uses: `resign()`, a campaign that ends, and `close()`.
 *
 * Invariants: `stop` aborts as soon as the leadership resigns or is lost, and `done` settles after that. While a
 * resigning leader has work, the end of the drain is its limit. Its key outlasts that work, unless a drain limits it.
 */
export class LiveLeadership extends HeldClaim implements Leadership {
  /** The drain of a resignation that names none. */
  usualDrain: Drain = defaultDrain;
  private settle: (how: LossReason | 'resigned') => void = () => undefined;
  private readonly stop = new AbortController();
  private readonly work = new AwaitedWork();
  private readonly lastSteps: LastStep[] = [];
  /** See {@link leadUntil}. */
  private delay: Promise<unknown> | undefined;
  /** Identifies the function of `runWithin` whose result is passed to `waitUntil`, so that it does not wait for itself. */
  private readonly callsByResult = new WeakMap<Promise<unknown>, object>();
  private readonly lossErrors = new WeakSet<object>();
  /** On the monotonic clock. Undefined until the leader resigns. */
  private drainEndsAt: number | undefined;
  /** The first `to`. A leader often names it only after `stopping` has aborted. */
  private successor: string | undefined;
  private drained: Promise<void> = Promise.resolve();
  private onResigned: () => void = () => undefined;
  private readonly resigned = new Promise<void>((resolve) => {
    this.onResigned = resolve;
  });

  readonly done: Promise<LossReason | 'resigned'> = new Promise((resolve) => {
    this.settle = resolve;
  });

  readonly stopping: AbortSignal = this.stop.signal;

  get term(): FencingToken {
    return this.token;
  }

  /** The margin of its session, which can differ from the election's options. */
  get marginMs(): number {
    return this.claim.session.lease.marginMs;
  }

  async proclaim(value: Value, options?: CallOptions): Promise<void> {
    const puts = this.claim.keys.map(({ key }) => op.put(key, value, { lease: this.leaseId }));
    await this.guardOwn((txn) => txn.do(...puts), options);
  }

  override runWithin<T>(fn: () => T): T {
    if (this.isCalledFromWork()) return super.runWithin(fn);
    const call = {};
    const result = this.runInCall(call, fn);
    if (result instanceof Promise) this.callsByResult.set(result, call);
    return result;
  }

  waitUntil(work: Promise<unknown>): void {
    this.endWith(this.work.begin(this.callsByResult.get(work) ?? {}), work);
    this.limitWork();
  }

  /** Runs one of the leader's own functions. A resignation waits for it, except inside that function. */
  perform<T>(fn: () => Promise<T>): Promise<T> {
    const call = this.work.begin({});
    this.limitWork();
    const running = this.runInCall(call, async () => fn());
    this.endWith(call, running);
    return running;
  }

  private endWith(item: object, work: Promise<unknown>): void {
    const end = (): void => this.work.end(item);
    void this.claim.session.work.track(work.then(end, end));
  }

  /** True when the innermost of the leader's functions that the caller comes from has not settled. */
  isCalledFromOwnFunction(): boolean {
    const [call] = callsInChain(this);
    return call !== undefined && this.work.has(call);
  }

  override isCalledFromWork(): boolean {
    return callsInChain(this).some((call) => this.work.has(call));
  }

  /** Returns a `runWithin` whose functions belong to the current call of {@link perform}. */
  withinThisCall(): <T>(fn: () => T) => T {
    const [call] = callsInChain(this);
    return (fn) => this.runInCall(call, fn);
  }

  /** True for an error with which this handle has reported that it is lost, or has too little time left. */
  isOwnLoss(error: unknown): error is LeadershipLostError {
    return error instanceof LeadershipLostError && this.lossErrors.has(error);
  }

  /**
   * Adds a last step, which counts as work. In a resignation it follows the work of {@link waitUntil}. If the drain passes
   * or the leadership is lost before that, it begins at once, because it may be what ends the other work.
   */
  finishWith(step: LastStep): void {
    this.lastSteps.push(step);
  }

  /** Delays a resignation, at most for its drain. Unlike work, this never keeps the key afterwards. */
  leadUntil(until: Promise<unknown>): void {
    this.delay = until.then(() => (this.delay = undefined));
  }

  async resign(options: ResignOptions = {}): Promise<void> {
    const ownCalls = callsInChain(this).filter((call) => this.work.has(call));
    const resigned = this.stepDown(options);
    if (ownCalls.length > 0) await Promise.race([resigned, this.work.othersEnded(ownCalls)]);
    // A function that has ended does not await this call, which may come from one of its timers.
    if (!ownCalls.some((call) => this.work.has(call))) await resigned;
  }

  /**
   * Like {@link resign}, but it waits for all work, whatever its caller is.
   *
   * @throws InvalidArgumentError when `drain` is not a valid duration.
   */
  stepDown({ drain, to }: ResignOptions = {}): Promise<void> {
    const given = givenDrain(drain);
    this.endUse();
    this.successor ??= to;
    if (this.drainEndsAt === undefined) {
      this.beginDrain(given ?? this.usualDrain);
      this.handOver();
    } else if (given !== undefined && this.keysLimitAt === Infinity) {
      this.keysLimitAt = this.context.clock.monotonic() + given.ms;
      this.shortenDrain(given.ms);
      this.context.kept.reviewLimits();
    }
    return this.resigned;
  }

  drain({ leaderMs }: DrainTimes): Promise<unknown> {
    if (this.drainEndsAt === undefined) {
      this.endUse();
      this.beginDrain(this.usualDrain, leaderMs);
      // The client knows of no work to wait for, so only the signal can stop what the application does as the leader.
      if (!this.hasWork) this.end('closed');
      this.handOver();
    } else this.shortenDrain(leaderMs);
    return this.drained;
  }

  record(): LeadershipRecord {
    if (this.claim.session.isShared) {
      throw new InvalidArgumentError(
        'record: the leadership uses the shared session of the client; pass the election its own session from locks.session()',
      );
    }
    return { leaseId: this.leaseId, key: this.key, token: this.token };
  }

  override async close(): Promise<void> {
    await this.drain({ lockMs: 0, leaderMs: Infinity });
    await this.resigned;
  }

  override [Symbol.asyncDispose](): Promise<void> {
    return this.resign();
  }

  private get hasWork(): boolean {
    return !this.work.isIdle || this.lastSteps.length > 0 || this.delay !== undefined;
  }

  protected override get isWorking(): boolean {
    return !this.work.isIdle || super.isWorking;
  }

  protected override async workEnded(): Promise<void> {
    while (this.isWorking) await Promise.all([this.work.idle(), super.workEnded()]);
  }

  private beginDrain({ ms, limitsKey }: Drain, atMostMs = Infinity): void {
    // Reading the remaining time can report a loss, whose listeners may resign again.
    this.drainEndsAt = this.context.clock.monotonic();
    if (limitsKey) this.keysLimitAt = this.drainEndsAt + ms;
    this.drainEndsAt += Math.min(ms, atMostMs, this.remainingMs());
    this.limitWork();
    this.abortStopping(new CancelledError(`${this.key} resigns`));
  }

  private shortenDrain(atMostMs: number): void {
    this.drainEndsAt = Math.min(this.drainEndsAt ?? Infinity, this.context.clock.monotonic() + atMostMs);
    this.limitWork();
  }

  private beginLastSteps(how: LossReason | 'resigned'): void {
    for (const step of this.lastSteps.splice(0)) void this.perform(() => step(how));
  }

  private limitWork(): void {
    const at = this.drainEndsAt;
    if (at === undefined || !this.hasWork) return;
    this.setLimit({ at, option: 'drain', reason: 'closed', reached: () => this.end('closed') });
  }

  /** Resolves when no work is left, including work that has begun meanwhile, or when the leadership has ended. */
  private async finishWork(): Promise<void> {
    while (this.isHeld() && this.hasWork) {
      this.limitWork();
      await Promise.race([this.work.idle(), this.done]);
      if (!this.work.isIdle || !this.isHeld()) continue;
      if (this.lastSteps.length > 0) this.beginLastSteps('resigned');
      else await Promise.race([this.delay, this.done]);
    }
    // The work has ended in time, so the drain does not limit the transfer.
    this.setLimit(undefined);
  }

  private handOver(): void {
    const { host } = this.context;
    // Once the session has ended, the key expires with it, so a pending request is not worth waiting for.
    void heldUntil(host, () => abortable(this.drainAndDelete(), this.claim.session.signal)).then(
      this.onResigned,
      this.onResigned,
    );
  }

  /** Resolves when the key is deleted, or is kept for work that has outlasted the drain. It then runs again later. */
  private async drainAndDelete(): Promise<void> {
    // A hold that `close()` has ended waits too, so that an exit in the same tick still follows `releaseOnExit`.
    if (this.hasWork || !this.isHeld()) await (this.drained = this.finishWork());
    if (this.keepKeyAfterDrain()) return;
    const to = this.successor;
    if (to !== undefined && this.keepsKeys)
      await this.cede(to).catch((error: unknown) =>
        this.logFailedTransfer(to, asConclaveError(error).message),
      );
    while (this.hasWork && this.isHeld()) await (this.drained = this.finishWork());
    if (this.keepKeyAfterDrain()) return;
    await this.giveBack();
    await this.deleteKeys();
  }

  /** A function of `runWithin` does not delay the end of the leadership, but it keeps the key like other work. */
  private keepKeyAfterDrain(): boolean {
    if (!this.hasWork && this.isWorking && this.isHeld()) {
      this.markReleased();
      this.loss.abort(new CancelledError(`${this.key} resigned`));
      this.ended('released');
    }
    return this.keepKeysForWork(() => this.drainAndDelete());
  }

  /**
   * Records the favoured candidate by its create revision. The record is bound to that candidate's lease, so
   * it disappears together with the candidate.
   */
  private async cede(to: string): Promise<void> {
    const { keys } = this.claim;
    const timeoutMs = Math.max(1, this.claim.session.remainingMs());
    const prefixes = keys.map(({ prefix }) => prefix);
    const candidates = await readQueuesAtOnce(this.context.kv, prefixes, { timeoutMs });
    const heir = candidates.find(
      ({ key, text, token }) => token !== this.token && (key === to || text === to),
    );
    if (heir === undefined) return this.logFailedTransfer(to, 'no other candidate has that key or value');
    const notes = keys.flatMap(({ cession }) =>
      cession === undefined ? [] : [op.put(cession, String(heir.token), { lease: heir.leaseId })],
    );
    // The key is still there when the drain has passed, although the handle no longer counts as held.
    await this.context.kv
      .txn()
      .if(...this.isMine())
      .do(...notes)
      .commit({ timeoutMs });
  }

  private logFailedTransfer(to: string, problem: string): void {
    const [{ name }] = this.claim.keys;
    this.context.host.telemetry?.logger?.warn(
      `the transfer of the leadership of '${name}' to '${to}' has failed (${problem}), so the next candidate in the queue may lead; check the result with leader()`,
      { name, to },
    );
  }

  protected override lost(message: string, reason: LossReason): ConclaveError {
    const error = super.lost(message, reason);
    this.lossErrors.add(error);
    return error;
  }

  protected override ended(how: 'released' | LossReason): void {
    this.abortStopping(this.signal.aborted ? this.signal.reason : new CancelledError(`${this.key} resigned`));
    const reason = how === 'released' ? 'resigned' : how;
    this.beginLastSteps(reason);
    this.settle(reason);
  }

  private abortStopping(reason: unknown): void {
    if (!this.stop.signal.aborted) this.stop.abort(reason);
  }
}

/** Runs one of a leader's own functions, also for a leadership from another copy of the SDK. */
export function performAsLeader<T>(leadership: Leadership, fn: () => Promise<T>): Promise<T> {
  if (leadership instanceof LiveLeadership) return leadership.perform(fn);
  const running = leadership.runWithin(fn);
  leadership.waitUntil(running);
  return running;
}
