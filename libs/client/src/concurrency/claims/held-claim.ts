import { defer, EMPTY, merge, type Observable, ReplaySubject, type Subscription } from 'rxjs';
import { withoutContext } from '../../base/async-context.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { type LeaseId, type Revision } from '../../base/entry.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError, FencedOffError, type LossReason, NotHeldError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { KeyNamespace } from '../../base/key-range.js';
import { type CallOptions } from '../../base/kv-store.js';
import { heldUntil, type Release } from '../../base/process-hold.js';
import { type Timer } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { compare, type Comparison, op } from '../../kv/operations.js';
import { type TxnBuilder, type TxnResult } from '../../kv/txn.js';
import { type Lease } from '../../lease/lease.js';
import { type WatchSignal } from '../../watch/resuming-watch.js';
import { type Claim } from './claim.js';
import { type DrainTimes } from './closing.js';
import { type ConcurrencyContext } from './context.js';
import { type Fence, type FencingToken } from '../fencing/fence.js';
import { type HeldLink, isInChain, runHolding } from './held-chain.js';
import { type Held, type Validity } from './held.js';
import { relativeResults } from './relative-results.js';
import { SessionWork } from './session-work.js';

/** The words for error messages and warnings about a lock or a leadership. */
export interface HeldKind {
  readonly type: HeldLink['type'];
  readonly what: string;
  readonly name: string;
  /**
   * How many milliseconds to wait before the own key is watched. Opening a watch costs more than a short
   * critical section.
   */
  readonly watchAfterMs: number;
  lost(message: string, reason: LossReason): ConclaveError;
}

/** A time at which a hold ends although its lease is alive. */
export interface HoldLimit {
  /** On the monotonic clock. */
  readonly at: number;
  /** The option that has set the limit, for messages. */
  readonly option: 'maxHold' | 'drain';
  readonly reason: LossReason;
  /** Ends the hold. */
  reached(): void;
}

const watchAgainMs = 5_000;

function unwatched(what: string, key: string, cause: unknown): ClientWarning {
  const { message } = asConclaveError(cause);
  return {
    code: 'own-key-unwatched',
    message: `${what} is held, but its key cannot be watched (${message}), so this process is not notified if the key is deleted; the client needs valid credentials and read permission for ${key}`,
    key,
  };
}

/**
 * A granted claim. Its one deadline is the earlier of the session's and of its {@link HoldLimit}.
 *
 * Invariants: it ends once, by release or by loss, and never begins again. It keeps its place in the local queue and
 * its use of the session until its keys are deleted or lost, because the next local caller would adopt them.
 */
export abstract class HeldClaim implements Held {
  /** The signal is made on first use, because short holders rarely read it. It is an own property, so `{ ...handle }` has it. */
  private static readonly lazySignal: PropertyDescriptor = {
    configurable: true,
    enumerable: true,
    get(this: HeldClaim): AbortSignal {
      return this.loss.signal;
    },
    set(this: HeldClaim, value: AbortSignal): void {
      Object.defineProperty(this, 'signal', { value, writable: true });
    },
  };

  protected readonly loss = new Stop();
  private readonly validity = new ReplaySubject<Validity>(1);
  private readonly subscriptions: Subscription[] = [];
  private watchTimer: Timer | undefined;
  private ownKeyWatch: Subscription | undefined;
  private isUnwatched = false;
  /** True until the application releases or resigns, also after a loss. */
  private isInUse = true;
  private over: 'released' | LossReason | undefined;
  private releasing: Promise<void> | undefined;
  /** Set once the keys are being deleted, or are lost. */
  private deletion: Promise<void> | undefined;
  /** Set while the keys are kept for work, and so do not keep the process running. */
  private endUnref: Release | undefined;
  private onDeletion: (() => void)[] | undefined;
  private leaseValidity: Exclude<Validity, { kind: 'lost' }> | undefined;
  private limit: HoldLimit | undefined;
  private limitTimer: Timer | undefined;
  /**
   * When the keys are deleted even under running work, on the monotonic clock. Only a limit of the user sets it, or a
   * leader's loss of eligibility.
   */
  protected keysLimitAt = Infinity;
  /** The functions of {@link runWithin}. */
  protected readonly functions: SessionWork;

  declare readonly signal: AbortSignal;
  readonly validity$: Observable<Validity>;

  constructor(
    protected readonly context: ConcurrencyContext,
    protected readonly claim: Claim,
    private readonly kind: HeldKind,
    private readonly onOver: () => void,
  ) {
    Object.defineProperty(this, 'signal', HeldClaim.lazySignal);
    this.validity$ = defer(() => (this.over === 'released' ? EMPTY : this.validity));
    this.functions = new SessionWork(claim.session.work);
    claim.session.work.begin();
  }

  /** Starts to follow the session and the own key. Called once, after the lock was acquired. */
  begin(): this {
    const { session } = this.claim;
    this.context.open.add(this);
    this.context.exitClaims.granted(this.claim, this);
    this.subscriptions.push(
      session.state$.subscribe((state) => {
        if (state.kind === 'lost') return this.lose(state.reason);
        this.leaseValidity = { kind: state.kind === 'alive' ? 'held' : 'suspect', deadline: state.deadline };
        this.emitValidity();
      }),
    );
    // If the session was already lost, this has ended before the timer could be set.
    if (this.over !== undefined) this.stopListening();
    else if (this.kind.watchAfterMs === 0) this.watchOwnKey();
    else this.watchTimer = this.context.clock.setTimer(this.kind.watchAfterMs, () => this.watchOwnKey());
    // A client that began to close during the grant does not know this hold, and would revoke the lease under it.
    if (this.context.closing.aborted) void this.close();
    return this;
  }

  /** Watches the own key from the revision of the ownership on, so that no earlier deletion is missed. */
  private watchOwnKey(): void {
    const { keys, confirmedAt } = this.claim;
    const fromRevision = confirmedAt + 1n;
    const signals$ = merge(
      ...keys.map(({ key }) => this.context.watches.open(key, { fromRevision, baseline: [key] })),
    );
    this.ownKeyWatch = signals$.subscribe({
      next: (signal) => this.onOwnKey(signal),
      error: (error: unknown) => this.onWatchRefused(error),
    });
    if (this.over !== undefined) this.stopListening();
  }

  /**
   * Without the watch, only the end of the lease reveals a loss. So this warns once and opens the watch
   * again, from the same revision.
   */
  private onWatchRefused(error: unknown): void {
    if (this.over !== undefined) return;
    if (!this.isUnwatched) this.context.host.warn(unwatched(this.kind.what, this.key, error));
    this.isUnwatched = true;
    this.watchTimer = this.context.clock.setTimer(watchAgainMs, () => this.watchOwnKey());
  }

  get token(): FencingToken {
    return this.claim.token;
  }

  get key(): string {
    return this.claim.key;
  }

  get acquiredAt(): Revision {
    return this.claim.confirmedAt;
  }

  fence(): Fence {
    return { clusterId: this.claim.clusterId, token: this.token };
  }

  runWithin<T>(fn: () => T): T {
    return this.runInCall(undefined, fn);
  }

  /** @param call see {@link HeldLink.call}. */
  protected runInCall<T>(call: object | undefined, fn: () => T): T {
    const { keys, clusterId } = this.claim;
    const link = { type: this.kind.type, clusterId, owner: this.context, held: this, call };
    const result = runHolding(
      keys.map(({ name, prefix }) => ({ ...link, name, prefix })),
      fn,
    );
    return this.functions.track(result);
  }

  get leaseId(): LeaseId {
    return this.claim.session.leaseId;
  }

  remainingMs(): number {
    return this.isHeld() ? Math.max(0, Math.min(this.claim.session.remainingMs(), this.untilLimitMs())) : 0;
  }

  /** Reads the clock, because timers may be late. After the deadline, the hold has ended when this returns. */
  isHeld(): boolean {
    if (this.over !== undefined || !this.claim.session.isAlive()) return false;
    if (this.untilLimitMs() > 0) return true;
    this.limit?.reached();
    return false;
  }

  private untilLimitMs(): number {
    return this.limit === undefined ? Infinity : this.limit.at - this.context.clock.monotonic();
  }

  /** Replaces the limit. Undefined leaves only the session's deadline. */
  protected setLimit(limit: HoldLimit | undefined): void {
    if (this.over !== undefined || limit?.at === this.limit?.at) return;
    this.limitTimer?.cancel();
    this.limit = limit;
    if (limit !== undefined)
      this.limitTimer = this.context.clock.setTimer(Math.max(0, this.untilLimitMs()), () => {
        if (this.isHeld()) limit.reached();
      });
    this.emitValidity();
  }

  /** True while the store has a key of this holder under one of the prefixes, as far as this process can know. */
  ownsKeyIn(prefixes: readonly string[]): boolean {
    return (
      this.claim.isOwner &&
      this.claim.keys.some(({ key }) => prefixes.some((prefix) => key.startsWith(prefix)))
    );
  }

  assertHeld(minRemaining: Duration = 0): void {
    const leastMs = durationMs(minRemaining, 'minRemaining');
    const remainingMs = this.remainingMs();
    if (remainingMs > 0 && remainingMs >= leastMs) return;
    // The deadline can have passed between two readings of the clock.
    this.isHeld();
    if (this.over === 'released') throw new NotHeldError(`${this.kind.what} was released`);
    if (this.over !== undefined) throw this.lossError(this.over);
    const message = `${this.kind.what} is valid for only ${Math.floor(remainingMs)} ms, and ${leastMs} ms are needed`;
    const { limit } = this;
    if (limit === undefined || this.untilLimitMs() > remainingMs)
      throw this.lost(message, 'lease-expired-local');
    throw this.lost(`${message}; the option ${limit.option} limits it`, limit.reason);
  }

  async guardTxn(build: (txn: TxnBuilder) => TxnBuilder, options?: CallOptions): Promise<TxnResult> {
    const result = await this.guard(build(this.context.userTxn()), options);
    const { keyPrefix } = this.context.scopes.settings;
    if (keyPrefix === '') return result;
    return { ...result, results: relativeResults(result.results, new KeyNamespace(keyPrefix)) };
  }

  /** Commits a guarded transaction whose keys have their full names. */
  protected guardOwn(build: (txn: TxnBuilder) => TxnBuilder, options?: CallOptions): Promise<TxnResult> {
    return this.guard(build(this.context.kv.txn()), options);
  }

  private async guard(inner: TxnBuilder, options: CallOptions | undefined): Promise<TxnResult> {
    this.assertHeld();
    const outer = await this.context.kv
      .txn()
      .if(...this.isMine())
      .do(op.txn(inner))
      .commit(options);
    const [result] = outer.results;
    if (outer.succeeded && result?.kind === 'txn') {
      const { revision, clusterId } = outer;
      return { succeeded: result.succeeded, revision, clusterId, results: result.results };
    }
    this.lose('key-deleted');
    throw new FencedOffError(
      `${this.kind.what} is no longer held by token ${this.token}: nothing was changed`,
    );
  }

  async verify(options?: CallOptions): Promise<void> {
    this.assertHeld();
    const entries = await Promise.all(this.claim.keys.map(({ key }) => this.context.kv.get(key, options)));
    if (entries.some((entry) => entry?.createRevision !== this.token)) this.lose('key-deleted');
    this.assertHeld();
  }

  headers(): { readonly 'x-conclave-fencing-token': string; readonly 'x-conclave-lock': string } {
    // Header values must be ASCII, but a lock name may contain any character.
    return {
      'x-conclave-fencing-token': String(this.token),
      'x-conclave-lock': this.claim.names.map(encodeURIComponent).join(','),
    };
  }

  /** Lets the work under this hold finish, because the client closes. Resolves when it has, or its time has passed. */
  abstract drain(times: DrainTimes): Promise<unknown>;

  /** Deletes the keys, unless work still runs under this hold. That work sees a loss. */
  async close(): Promise<void> {
    this.end('closed');
    if (!this.keepKeysForWork(() => this.close()))
      await heldUntil(this.context.host, () => this.deleteKeys());
  }

  isCalledFromWork(): boolean {
    return !this.functions.isIdle && isInChain(this);
  }

  usedLease(): Lease {
    return this.claim.session.lease;
  }

  protected get isWorking(): boolean {
    return !this.functions.isIdle;
  }

  protected workEnded(): Promise<unknown> {
    return this.functions.idle();
  }

  /** True if the hold has ended under running work that may keep the keys. `release` is then called later. */
  protected keepKeysForWork(release: () => Promise<void>): boolean {
    if (this.isHeld() || !this.keepsKeys || !this.isWorking) return false;
    const isKept = this.context.kept.keep({
      what: this.kind.what,
      lease: this.claim.session.lease,
      limitAt: () => this.keysLimitAt,
      workEnded: () => this.workEnded(),
      release,
    });
    if (isKept) this.endUnref ??= this.claim.session.unrefClaim();
    return isKept;
  }

  /** Ends this because the process exits. The caller deletes the keys. */
  abandon(): void {
    this.end('closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.giveBack();
  }

  /**
   * Deletes the key if it still belongs to this owner. Idempotent; never rejects. The delete is retried until
   * the local deadline. After that the key goes with its lease.
   */
  protected giveBack(): Promise<void> {
    this.endUse();
    this.releasing ??= heldUntil(this.context.host, () => this.finish());
    return this.releasing;
  }

  protected endUse(): void {
    if (this.isInUse) this.claim.session.work.end();
    this.isInUse = false;
  }

  protected ended(_how: 'released' | LossReason): void {}

  protected isMine(): readonly Comparison[] {
    return this.claim.keys.map(({ key }) => compare.createRevision(key).equals(this.token));
  }

  /** Reports a loss to the holder, but keeps the keys until {@link deleteKeys}, so that its work can end first. */
  protected end(reason: LossReason): void {
    if (this.over !== undefined) return;
    this.over = reason;
    this.stopListening();
    // Any request that uses the shared session can be the first to notice its end.
    withoutContext(() => {
      this.validity.next({ kind: 'lost', reason });
      this.validity.complete();
      this.loss.abort(this.lossError(reason));
      this.ended(reason);
    });
  }

  /** Ends this because its session or one of its keys is gone. */
  private lose(reason: LossReason): void {
    if (this.over !== undefined) return;
    this.end(reason);
    // When one of several keys was deleted, the others would block their queues for as long as the session lives.
    if (this.claim.keys.length > 1) void this.deleteKeys();
    else if (this.deletion === undefined) {
      this.deletion = Promise.resolve();
      this.leave();
    }
  }

  protected get keepsKeys(): boolean {
    return this.deletion === undefined;
  }

  /** Calls back when the keys that a closed hold has kept for its work are deleted, or at once if it has kept none. */
  whenKeysEnd(callback: () => void): void {
    if (this.over === 'closed' && this.keepsKeys) (this.onDeletion ??= []).push(callback);
    else callback();
  }

  /** Idempotent; never rejects. */
  protected deleteKeys(): Promise<void> {
    if (this.deletion !== undefined) return this.deletion;
    this.context.exitClaims.released(this.claim);
    this.deletion = this.claim.withdraw().then(() => this.leave());
    for (const callback of this.onDeletion ?? []) callback();
    return this.deletion;
  }

  private leave(): void {
    this.context.open.delete(this);
    this.context.exitClaims.delete(this.claim);
    this.onOver();
    this.endUnref?.();
  }

  private async finish(): Promise<void> {
    // The clock decides here too: an expired lock is reported as lost, not as released.
    if (!this.isHeld()) return;
    this.markReleased();
    await this.deleteKeys();
    this.ended('released');
  }

  /** Ends the hold without a loss. The keys stay until {@link deleteKeys}. */
  protected markReleased(): void {
    this.over = 'released';
    this.stopListening();
    this.validity.complete();
  }

  private onOwnKey(signal: WatchSignal): void {
    if (signal.kind !== 'batch') return;
    if (signal.batch.cause === 'store-replaced') return this.lose('store-replaced');
    // After a pause, the deletion of an expired key can arrive before the lease's timer fires.
    if (!this.isHeld()) return;
    for (const change of signal.batch.changes) {
      if (change.type === 'delete' || change.createRevision !== this.token) this.lose('key-deleted');
    }
  }

  protected lossError(reason: LossReason): ConclaveError {
    return this.lost(`${this.kind.what} is lost: ${reason}`, reason);
  }

  protected lost(message: string, reason: LossReason): ConclaveError {
    return this.kind.lost(message, reason);
  }

  private emitValidity(): void {
    const { leaseValidity: validity, limit } = this;
    if (this.over !== undefined || validity === undefined) return;
    const isLimited = limit !== undefined && limit.at < validity.deadline;
    this.validity.next(isLimited ? { kind: validity.kind, deadline: limit.at } : validity);
  }

  private stopListening(): void {
    this.limitTimer?.cancel();
    this.watchTimer?.cancel();
    this.ownKeyWatch?.unsubscribe();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
  }
}
