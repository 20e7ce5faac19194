import { blockingClaims, semaphoreLimitOf } from '@conclave/config-model';
import { EMPTY, filter, firstValueFrom, merge, mergeMap, type Observable, takeUntil } from 'rxjs';
import { type Backoff } from '../../base/backoff.js';
import { abortable, cancellationOf, pause, throwIfCancelled } from '../../base/cancellation.js';
import { type Entry } from '../../base/entry.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { ConclaveError, LeaseExpiredError } from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type InternalCallOptions, repeatable } from '../../base/kv-store.js';
import { type StopSignal } from '../../base/stop.js';
import { rangeResult, type TxnBuilder, type TxnResult } from '../../kv/txn.js';
import { aborted$ } from '../../watch/aborted.js';
import { delayed$ } from '../../watch/delayed.js';
import {
  type ClaimKeys,
  enqueueIfFreeTxn,
  enqueueTxn,
  predecessorsTxn,
  standingTxn,
  withdrawTxn,
} from './claim-keys.js';
import { type ConcurrencyContext } from './context.js';
import {
  type Ahead,
  type Behind,
  keyDeleted$,
  predecessorDeleted$,
  queuePosition,
} from './queue-position.js';
import { type KnownPosition, shortQueueMax } from './queue-watch.js';
import { type LiveSession } from './live-session.js';

/** A claim watches its own key only after this time, because a watch costs more than a short wait or hold. */
export const watchOwnKeyAfterMs = 50;
/** The same for a mutex's waiter, whose long queue may take this long even if every hold is short. */
export const watchQueuedKeyAfterMs = 500;

const sentAgain: InternalCallOptions = { [repeatable]: true };

/**
 * The claim is first in the queue but must queue again at the end, because the last leader resigned in favour
 * of another candidate.
 */
export class StandBack extends Error {}

/**
 * One key `<prefix><lease in hex>` in the queue of a lock or an election. This is etcd's recipe, so etcdctl
 * and every other client stand in the same queue. The key with the lowest create revision owns. Every other
 * claim waits for the deletion of the key just before its own. (A reader owns when no writer came before it,
 * and its key is in a subfolder of the queue. A semaphore's claim owns when fewer than `limit` came before it.)
 *
 * The name of the key is fixed before the first request. So when the answer to a transaction was lost, the same
 * transaction can be sent again, and finds the key of the first attempt.
 *
 * With several names, or during a migration, the claim has keys in several queues, and must own in all. The keys
 * are created at one revision. So the claim has one token, and waits only for lower ones, which cannot deadlock.
 *
 * Invariants: `created` is the create revision of the keys, once known. After `withdraw` no attempt is made
 * any more.
 */
export class Claim {
  readonly key: string;
  /** Set when the holder's work has ended, shortly before it calls {@link withdraw}. It settles after that. */
  expectedWithdrawal: Promise<unknown> | undefined;
  private created = 0n;
  private confirmed = 0n;
  private cluster = 0n;
  /** The request under way. Withdrawing waits for it, so that the delete comes after the put. */
  private attempt: Promise<unknown> = Promise.resolve();
  /** The number of puts whose outcome is unknown: they may have been applied, or may still be. */
  private unknownPuts = 0;
  private wasDenied = false;
  /** The position at which `enqueue` created the keys. Undefined if it owned, or found keys of a lost request. */
  private queuedAt: Behind | undefined;
  /** The same position with all keys ahead, if they are few enough to watch the queue as a whole. */
  private knownPosition: KnownPosition | undefined;
  private withdrawing: Promise<void> | undefined;

  constructor(
    private readonly context: ConcurrencyContext,
    readonly session: LiveSession,
    readonly keys: ClaimKeys,
    private readonly value: Value,
    private readonly onOtherLimit?: (limit: number) => void,
  ) {
    this.key = keys[0].key;
  }

  /**
   * Takes over the claim of an earlier run of this process, which created its key at the revision `token`.
   * @throws LeaseExpiredError (rejects) when that key is gone.
   */
  static async resumed(
    context: ConcurrencyContext,
    session: LiveSession,
    keys: ClaimKeys,
    token: bigint,
    stop: StopSignal,
  ): Promise<Claim> {
    const claim = new Claim(context, session, keys, '');
    claim.created = token;
    await claim.readPosition(stop);
    return claim;
  }

  get names(): readonly string[] {
    return [...new Set(this.keys.map(({ name }) => name))];
  }

  /** The cluster that holds the key; 0n before the first answer. */
  get clusterId(): bigint {
    return this.cluster;
  }

  /** The create revision of the key: the fencing token. */
  get token(): bigint {
    return this.created;
  }

  /** The last revision at which the store confirmed that this claim owns; 0n if it never did. */
  get confirmedAt(): bigint {
    return this.confirmed;
  }

  get isOwner(): boolean {
    return this.confirmed > 0n && this.withdrawal === undefined && this.session.isAlive();
  }

  /** Undefined until {@link withdraw} is called or expected. */
  get withdrawal(): Promise<unknown> | undefined {
    return this.withdrawing ?? this.expectedWithdrawal;
  }

  /** True when a request has created the keys, or still may. */
  get mayHaveKeys(): boolean {
    return this.created > 0n || this.unknownPuts > 0;
  }

  /** Puts the key into the queue, or finds it there. Returns true when the claim owns at once. */
  async enqueue(stop: StopSignal): Promise<boolean> {
    const { context, keys, value, session } = this;
    const result = await this.repeat(stop, true, () =>
      enqueueTxn(context.kv.txn(), keys, value, session.leaseId).commit(sentAgain),
    );
    if (!result.succeeded) return this.recover(result);
    this.cluster = result.clusterId;
    this.created = result.revision;
    this.queuedAt = this.positionIn(result, 0);
    if (this.queuedAt === undefined) this.confirmed = result.revision;
    else if (keys[0].readAhead !== undefined) this.notePosition(rangeResult(result, 0));
    return this.queuedAt === undefined;
  }

  private notePosition(ahead: readonly Entry[]): void {
    const { prefix, key } = this.keys[0];
    if (ahead.length > shortQueueMax) this.context.queueWatches.closeIdle(prefix);
    else this.knownPosition = { prefix, key, ahead, clusterId: this.cluster, revision: this.created };
  }

  /** Returns true when the claim owns without waiting. Otherwise it must be withdrawn if it {@link mayHaveKeys}. */
  async enqueueIfFree(stop: StopSignal): Promise<boolean> {
    const { context, keys, value, session } = this;
    if (keys[0].limit !== undefined) {
      // A transaction cannot compare a count. Reading first keeps callers that poll a full semaphore out of its queue.
      const queues = await this.repeat(stop, false, () => predecessorsTxn(context.kv.txn(), keys).commit());
      return this.positionIn(queues, 0) === undefined && this.enqueue(stop);
    }
    const result = await this.repeat(stop, true, () =>
      enqueueIfFreeTxn(context.kv.txn(), keys, value, session.leaseId).commit(sentAgain),
    );
    this.cluster = result.clusterId;
    if (result.succeeded) {
      this.created = result.revision;
      this.confirmed = result.revision;
      return true;
    }
    return this.found(result, 0).some((own) => own !== undefined) && this.recover(result);
  }

  /**
   * Waits until the claim owns. `onQueued` is called with the number of waiters ahead, at first and whenever
   * it changes.
   *
   * @throws StandBack (rejects) when the last leader resigned in favour of a candidate further behind.
   */
  async waitForTurn(stop: StopSignal, onQueued?: (ahead: number) => void): Promise<void> {
    const tell = onQueued === undefined ? undefined : onChange(onQueued);
    let behind =
      this.knownPosition === undefined || tell !== undefined
        ? (this.queuedAt ?? (await this.readPosition(stop)))
        : await this.waitInShortQueue(this.knownPosition, stop);
    while (behind !== undefined) {
      const position$ =
        tell === undefined
          ? EMPTY
          : queuePosition(this.context.watches, await this.ahead(behind.revision, stop), tell);
      await this.predecessorOrOwnKeyGone(behind, position$, stop);
      behind = await this.readPosition(stop, behind.revision);
    }
  }

  /** Returns undefined when the claim owns. It reads its position only if the watch cannot show that. */
  private async waitInShortQueue(position: KnownPosition, stop: StopSignal): Promise<Behind | undefined> {
    const watch = this.context.queueWatches.join(position);
    try {
      const isOver = (): boolean => !watch.isWaiting(position);
      if (!isOver()) await this.waitFor(watch.changes$.pipe(filter(isOver)), stop);
      throwIfCancelled(stop);
      this.confirmed = watch.ownedAt(position) ?? 0n;
    } finally {
      watch.leave();
    }
    return this.confirmed > 0n ? undefined : this.readPosition(stop, position.revision);
  }

  /**
   * Reads the own key and its predecessor at one revision. A vanished predecessor does not yet mean
   * ownership: another key may stand before it, and the own key may be gone too, for example with its
   * session. Returns undefined when the claim owns.
   *
   * A result that is newer than `after` needs no quorum. No key can appear before the own one, so a claim that
   * is first at any committed revision stays first until its key is deleted. A linearizable read could not rule
   * out that deletion either; the lease deadline and the holder's watch cover it.
   */
  private async readPosition(stop: StopSignal, after?: bigint): Promise<Behind | undefined> {
    const result = await this.repeat(stop, false, () =>
      standingTxn(this.context.kv.txn(), this.keys, this.created, after !== undefined).commit(),
    );
    if (after !== undefined && result.revision <= after) return this.readPosition(stop);
    this.cluster = result.clusterId;
    this.checkOwn(this.found(result, 0));
    const behind = this.positionIn(result, 1);
    if (behind !== undefined) return behind;
    if (this.keys[0].cession !== undefined) await this.standBackFor(this.found(result, 2), stop);
    this.confirmed = result.revision;
    return undefined;
  }

  /**
   * Deletes the key of this claim, and retries until the session ends. Idempotent; never rejects. If a lost
   * request might still put the key later, the session is retired as well: once the lease is gone, a late put
   * fails.
   */
  withdraw(): Promise<void> {
    this.withdrawing ??= this.remove();
    return this.withdrawing;
  }

  /** The transaction that deletes the keys if they still belong to this claim. */
  deletion(): TxnBuilder {
    return withdrawTxn(() => this.context.kv.txn(), this.keys, this.created, this.session.leaseId);
  }

  private async remove(): Promise<void> {
    await this.attempt.catch(() => undefined);
    // The delete would be denied too, for as long as the session lives.
    if (this.wasDenied && !this.mayHaveKeys) return;
    if (this.unknownPuts > 0) this.session.retire();
    const backoff = this.context.newBackoff();
    while (this.session.isAlive()) {
      try {
        const options = { [repeatable]: true, timeoutMs: Math.max(1, this.session.remainingMs()) };
        await this.deletion().commit(options);
        return;
      } catch {
        // Deleting again does no harm: the condition names the create revision of this claim's key.
        await pauseBeforeRetry(this.context, backoff, this.session.signal).catch(() => undefined);
      }
    }
  }

  /** An earlier attempt created the keys, but its response was lost. Returns true when the claim owns. */
  private recover(result: TxnResult): boolean {
    this.cluster = result.clusterId;
    this.unknownPuts = Math.max(0, this.unknownPuts - 1);
    const found = this.found(result, 0);
    const own = found.reduce(newer);
    if (own === undefined) throw new ConclaveError('server', `${this.key} exists and cannot be read`, true);
    this.created = own.createRevision;
    this.checkOwn(found);
    const isOwner = this.positionIn(result, 1) === undefined;
    if (isOwner) this.confirmed = result.revision;
    return isOwner;
  }

  /**
   * Undefined when no older key in this group of results blocks the claim. Of several blocked queues it selects the
   * one with the newest predecessor, which is likely to become free last.
   */
  private positionIn(result: TxnResult, group: number): Behind | undefined {
    let behind: Behind | undefined;
    for (const [at, { blockers, limit }] of this.keys.entries()) {
      const older = rangeResult(result, group * this.keys.length + at).filter(
        ({ createRevision }) => this.created === 0n || createRevision < this.created,
      );
      if (limit !== undefined) this.compareLimits(limit, older);
      const predecessors = blockingClaims(older, limit);
      const known = behind?.predecessors[0];
      if (newer(known, predecessors[0]) !== known)
        behind = { revision: result.revision, prefix: blockers, predecessors };
    }
    return behind;
  }

  private compareLimits(own: number, others: readonly Entry[]): void {
    const other = others.map(({ key }) => semaphoreLimitOf(key) ?? own).find((limit) => limit !== own);
    if (other !== undefined) this.onOtherLimit?.(other);
  }

  /** One entry per key, from a transaction whose results come in groups with one result per key. */
  private found(result: TxnResult, group: number): readonly (Entry | undefined)[] {
    return this.keys.map((_, at) => rangeResult(result, group * this.keys.length + at)[0]);
  }

  private checkOwn(found: readonly (Entry | undefined)[]): void {
    if (found.every((own) => own?.createRevision === this.created)) return;
    throw new LeaseExpiredError(`${this.key} was deleted while it waited`, 'key-deleted');
  }

  /**
   * Runs a request that may safely be sent again, until it is answered. `stop` ends the wait, but not the
   * request itself: a withdrawal must come after it.
   */
  private async repeat<T>(stop: StopSignal, puts: boolean, run: () => Promise<T>): Promise<T> {
    const backoff = this.context.newBackoff();
    for (;;) {
      throwIfCancelled(stop);
      if (!this.session.isAlive()) throw this.sessionLost();
      const attempt = run();
      this.attempt = puts ? this.accountFor(attempt) : attempt;
      try {
        return await abortable(attempt, stop);
      } catch (caught) {
        if (stop.aborted) throw cancellationOf(stop);
        const error = asConclaveError(caught);
        if (error.code === 'lease-not-found') {
          this.session.lease.notFound();
          throw this.sessionLost();
        }
        this.wasDenied = error.reason === 'PermissionDenied';
        if (error.code !== 'maybe-applied' && !error.retryable) throw error;
      }
      await pauseBeforeRetry(this.context, backoff, stop);
    }
  }

  /** Counts the put if its outcome stays unknown. Settles with the attempt and never rejects. */
  private accountFor(attempt: Promise<unknown>): Promise<void> {
    return attempt.then(
      () => undefined,
      (error: unknown) => {
        if (asConclaveError(error).code === 'maybe-applied') this.unknownPuts += 1;
      },
    );
  }

  /**
   * Reads the keys ahead of this claim, at revision `since` or later. Of several queues it takes the longest: in
   * each deployment of a migration, one of them has all claims.
   */
  private async ahead(since: bigint, stop: StopSignal): Promise<Ahead> {
    const reading = { prefix: true, keysOnly: true, maxCreateRevision: this.created - 1n } as const;
    const read = async (prefix: string): Promise<Ahead> => {
      const { entries, revision } = await this.context.kv.range(prefix, reading);
      return {
        prefix,
        keys: entries.map((entry) => entry.key),
        revision: revision > since ? revision : since,
      };
    };
    const queues = await this.repeat(stop, false, () =>
      Promise.all(this.keys.map(({ blockers }) => read(blockers))),
    );
    return queues.reduce((a, b) => (b.keys.length > a.keys.length ? b : a));
  }

  /** Throws StandBack when the last leader resigned in favour of a candidate further behind in the queue. */
  private async standBackFor(cessions: readonly (Entry | undefined)[], stop: StopSignal): Promise<void> {
    for (const [at, { prefix }] of this.keys.entries()) {
      const text = cessions[at]?.text ?? '';
      const favoured = /^[0-9]+$/.test(text) ? BigInt(text) : 0n;
      if (favoured <= this.created) continue;
      const that = { prefix: true, keysOnly: true, minCreateRevision: favoured, maxCreateRevision: favoured };
      const { entries } = await this.repeat(stop, false, () => this.context.kv.range(prefix, that));
      if (entries.length > 0) throw new StandBack();
    }
  }

  /**
   * Waits until a predecessor or the own key is deleted. Only the nearest are watched, so that a release wakes
   * one waiter, or `limit` of a semaphore. The own key is watched so that its loss ends a long wait. Any other news,
   * such as a compaction or a replaced store, ends the wait too, and the caller reads the queue again.
   */
  private async predecessorOrOwnKeyGone(behind: Behind, position$: Observable<unknown>, stop: StopSignal) {
    const { watches, clock } = this.context;
    const isMutex = this.keys[0].readAhead !== undefined;
    const own$ = delayed$(clock, isMutex ? watchQueuedKeyAfterMs : watchOwnKeyAfterMs).pipe(
      mergeMap(() => merge(...this.keys.map(({ key }) => keyDeleted$(watches, key, behind.revision)))),
    );
    await this.waitFor(merge(predecessorDeleted$(watches, behind), own$, position$), stop);
  }

  /** Resolves at the first value. Rejects when the caller gives up or the session is lost. */
  private async waitFor(event$: Observable<unknown>, stop: StopSignal): Promise<void> {
    const ended$ = merge(aborted$(stop), aborted$(this.session.signal));
    await firstValueFrom(event$.pipe(takeUntil(ended$)), { defaultValue: undefined });
    throwIfCancelled(stop);
    if (!this.session.isAlive()) throw this.sessionLost();
  }

  private sessionLost(): LeaseExpiredError {
    const reason = this.session.lease.lossReason ?? 'lease-expired-server';
    return new LeaseExpiredError(`the session of ${this.key} is lost: ${reason}`, reason);
  }
}

/** In an outage an attempt sends nothing and waits for the connection, so a growing pause would only delay the claim. */
export function pauseBeforeRetry(
  { clock, outage }: ConcurrencyContext,
  backoff: Backoff,
  stop: StopSignal,
): Promise<void> {
  if (outage.error() !== undefined) backoff.reset();
  return pause(clock, backoff.next(), stop);
}

/** Calls `tell` only when the count differs from the last one. */
function onChange(tell: (count: number) => void): (count: number) => void {
  let last: number | undefined;
  return (count) => {
    if (count === last) return;
    last = count;
    tell(count);
  };
}

function newer(a: Entry | undefined, b: Entry | undefined): Entry | undefined {
  return a === undefined || (b !== undefined && b.createRevision > a.createRevision) ? b : a;
}
