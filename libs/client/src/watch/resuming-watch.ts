import { mvccpb, type etcdserverpb as pb } from '@conclave/protocol';
import { Observable, type Subscriber, Subscription } from 'rxjs';
import { Backoff, type BackoffOptions } from '../base/backoff.js';
import { asConclaveError, watchCancelError } from '../base/error-mapping.js';
import { type ConclaveError, UnavailableError } from '../base/errors.js';
import { type KeyNamespace } from '../base/key-range.js';
import { type Runtime, type Timer } from '../base/runtime.js';
import { forEachInSteps, itemsPerStep, SlicedWork, type Steps } from '../base/sliced-work.js';
import { KnownKeys } from './known-keys.js';
import { ListedChanges } from './listed-changes.js';
import { type AuditedWatch, RangeAudit } from './range-audit.js';
import { type BatchCause, changeOf, type KeyChange, type RevisionBatch } from './revision-batch.js';
import { type RevisionEvents, RevisionGrouper } from './revision-grouper.js';
import { type ResyncReason, type WatchMonitor } from './watch-monitor.js';
import { type Listing, type ListOptions, type WatchSource } from './watch-source.js';

/** The output of a watch: batches of changes, and whether the watch is up to date. */
export type WatchSignal =
  | {
      readonly kind: 'batch';
      readonly batch: RevisionBatch;
      /** The cluster that the signal comes from; 0n when it is not known. */
      readonly clusterId: bigint;
    }
  | { readonly kind: 'live' }
  | { readonly kind: 'stale'; readonly error: ConclaveError };

export interface ResumingWatchOptions {
  /** The first revision to deliver; undefined means from now on. Ignored with `initial`. */
  readonly fromRevision: bigint | undefined;
  /** Begins with a batch of everything that exists. */
  readonly initial: boolean;
  /** Keeps the names of all keys, so that deletes during a gap can be reported. */
  readonly trackKeys: boolean;
  /** The keys that exist just before `fromRevision`, if the caller knows them. */
  readonly baseline?: KnownKeys;
  readonly progress: boolean;
  readonly puts: boolean;
  readonly deletes: boolean;
  readonly backoff: BackoffOptions;
  /** The interval of the audit in milliseconds; 0 or undefined disables it. Needs `trackKeys`. */
  readonly auditEveryMs?: number;
  readonly monitor?: WatchMonitor | undefined;
}

/**
 * A watch that continues after lost streams, lost members, compaction and a replaced store. Cold: every
 * subscription is a watch of its own. Errors only when retrying is pointless (no permission, a bad range).
 * Completes only when the client is closed.
 */
export function resumingWatch(
  source: WatchSource,
  names: KeyNamespace,
  options: ResumingWatchOptions,
  runtime: Runtime,
): Observable<WatchSignal> {
  return new Observable((subscriber) => {
    const watch = new ResumingWatch(source, names, options, runtime, subscriber);
    subscriber.add(() => watch.stop());
    subscriber.add(source.replaced().subscribe(() => watch.onReplaced()));
    watch.start();
  });
}

function hasOneEvent({ events }: pb.WatchResponse): boolean {
  return events.length === 1;
}

function isRevisionMissing({ code }: ConclaveError): boolean {
  return code === 'compacted' || code === 'future-revision';
}

/**
 * The watch of one subscriber.
 *
 * Invariants: every change with a revision below `next` was delivered exactly once, and none from `next` on
 * (0n: the first revision is not known yet). `known`, when set, holds the keys that exist after revision
 * `next - 1`, or some of them if it is partial. At most one of a stream, a list request and a timer is under way, held
 * in `work`; the list of the audit runs next to it. `isLive` is true exactly while a stream is open that the server has
 * confirmed. These hold between two of the `jobs`, which handle the output of the work in order.
 */
class ResumingWatch {
  private next: bigint;
  private known: KnownKeys | undefined;
  private clusterId = 0n;
  private readonly grouper = new RevisionGrouper();
  private readonly backoff: Backoff;
  private readonly jobs: SlicedWork;
  private work: Subscription | undefined;
  /**
   * Counts the pieces of work. A source may answer while it is being subscribed; the number tells whether
   * that subscription is still current.
   */
  private turn = 0;
  private timer: Timer | undefined;
  private isLive = false;
  /** The time on the monotonic clock since which the watch is live. Only valid while `isLive`. */
  private liveSince = 0;
  private readonly audit: RangeAudit | undefined;
  /** Reports the end of the resync under way. */
  private resynced: ReturnType<WatchMonitor['resyncing']> | undefined;

  constructor(
    private readonly source: WatchSource,
    private readonly names: KeyNamespace,
    private readonly options: ResumingWatchOptions,
    private readonly runtime: Runtime,
    private readonly subscriber: Subscriber<WatchSignal>,
  ) {
    this.next = options.initial ? 0n : (options.fromRevision ?? 0n);
    this.known = options.baseline?.copy();
    this.jobs = new SlicedWork(runtime.clock);
    this.backoff = new Backoff(options.backoff, runtime.random);
    const { auditEveryMs = 0, trackKeys } = options;
    if (auditEveryMs > 0 && trackKeys) this.audit = this.newAudit(auditEveryMs);
  }

  private newAudit(everyMs: number): RangeAudit {
    const watch: AuditedWatch = {
      jobs: this.jobs,
      current: () => {
        const { known, next } = this;
        return this.isLive && known?.isPartial === false ? { known, position: next - 1n } : undefined;
      },
      differs: ({ lost }, position) => {
        if (lost > 0) this.options.monitor?.lostChanges(lost, position);
        this.resync('resync', lost > 0 ? 'lost-change' : 'compacted');
      },
    };
    return new RangeAudit(this.source, watch, everyMs, this.runtime);
  }

  /**
   * Finds the first revision to watch, with as few requests as possible, so that no change falls between the
   * first list and the first event.
   */
  start(): void {
    const { initial, fromRevision, trackKeys } = this.options;
    if (initial) {
      this.listChanges((listing, listed) => this.begin(listing, listed));
    } else if (fromRevision === undefined) {
      // Without tracking, only the revision of the list is needed.
      const limit = trackKeys ? 0n : 1n;
      this.list({ values: false, revision: 0n, limit }, (listing) => this.begin(listing, undefined));
    } else if (this.known === undefined && trackKeys) {
      this.readBaseline(fromRevision);
    } else {
      this.open();
    }
  }

  stop(): void {
    this.turn += 1;
    this.jobs.stop();
    this.timer?.cancel();
    this.audit?.stop();
    this.work?.unsubscribe();
    this.resynced?.(undefined);
  }

  /** A position in the former store means nothing in the new one, even if the watch has delivered nothing yet. */
  onReplaced(): void {
    this.jobs.add(() => {
      this.timer?.cancel();
      if (this.next === 0n) this.start();
      else this.resync('store-replaced');
    });
  }

  private *begin(listing: Listing, initial: ListedChanges | undefined): Steps {
    this.clusterId = listing.clusterId;
    this.next = listing.revision + 1n;
    if (initial !== undefined) this.emit(listing.revision, 'initial', initial.changes, true);
    yield* this.openAfter(listing, initial?.keys);
  }

  private *openAfter(listing: Listing, keys?: KnownKeys): Steps {
    if (this.options.trackKeys) this.known = keys ?? (yield* KnownKeys.listed(listing.kvs));
    this.open();
  }

  private readBaseline(fromRevision: bigint): void {
    if (fromRevision <= 1n) {
      this.known = KnownKeys.named([]);
      return this.open();
    }
    this.list(
      { values: false, revision: fromRevision - 1n },
      (listing) => this.openAfter(listing),
      // The revision is compacted or does not exist yet. The watch then knows only the keys that it delivers.
      (error) => {
        if (!isRevisionMissing(error)) return false;
        this.known = KnownKeys.partial();
        this.open();
        return true;
      },
    );
  }

  private open(isResuming = false): void {
    if (this.subscriber.closed) return;
    this.grouper.reset();
    this.replaceWork(
      this.source.open(this.next, isResuming),
      (response) => this.onResponse(response),
      (error) => this.onFailure(error, () => this.open(true)),
      hasOneEvent,
    );
  }

  private list(
    options: ListOptions,
    found: (listing: Listing) => Steps | void,
    refused?: (e: ConclaveError) => boolean,
  ): void {
    if (this.subscriber.closed) return;
    this.replaceWork(this.source.list(options), found, (error) => {
      if (refused?.(error) !== true) this.onFailure(error, () => this.list(options, found, refused));
    });
  }

  private listChanges(found: (listing: Listing, listed: ListedChanges) => Steps): void {
    if (this.subscriber.closed) return;
    const listed = new ListedChanges(this.names, this.options.trackKeys);
    this.replaceWork(
      this.source.list({ values: true, revision: 0n, arrived: (kvs) => this.jobs.add(listed.add(kvs)) }),
      (listing) => found(listing, listed),
      (error) => this.onFailure(error, () => this.listChanges(found)),
    );
  }

  /**
   * Ends the current work and begins another. Later output of the old work is ignored. Small output is handled
   * at once when no job waits: timing it would cost a sixth of the rate of events.
   */
  private replaceWork<T>(
    work$: Observable<T>,
    next: (value: T) => Steps | void,
    failed: (e: ConclaveError) => void,
    isSmall?: (value: T) => boolean,
  ): void {
    this.work?.unsubscribe();
    this.turn += 1;
    const { turn } = this;
    const work = new Subscription();
    this.work = work;
    work.add(
      work$.subscribe({
        next: (value) => {
          if (turn !== this.turn) return;
          const isNow = isSmall?.(value) === true && this.jobs.isIdle;
          const job = isNow ? next(value) : () => (turn === this.turn ? next(value) : undefined);
          if (job !== undefined) this.jobs.add(job);
        },
        error: (error: unknown) =>
          this.jobs.add(() => (turn === this.turn ? failed(asConclaveError(error)) : undefined)),
      }),
    );
  }

  private onResponse(response: pb.WatchResponse): Steps | void {
    const { header } = response;
    if (header !== undefined && header.cluster_id !== 0n) this.clusterId = header.cluster_id;
    // One response may carry `created` and `canceled`. Then the watch has ended.
    if (response.canceled) return this.onCanceled(response);
    if (response.created) return this.live();
    if (response.events.length === 0) return this.onProgress(header?.revision ?? 0n);
    const revisions = this.grouper.push(response.events, response.fragment);
    const only = revisions.length === 1 ? revisions[0] : undefined;
    return only === undefined ? this.deliverEach(revisions) : this.deliver(only);
  }

  private onCanceled(response: pb.WatchResponse): void {
    if (response.compact_revision > 0n) return this.resync('resync');
    const error =
      response.cancel_reason === ''
        ? new UnavailableError('the server cancelled the watch without a reason')
        : watchCancelError(response.cancel_reason);
    if (error.reason === 'Compacted') return this.resync('resync');
    this.onFailure(error, () => this.open(true));
  }

  private live(): void {
    if (!this.isLive) this.audit?.restart();
    this.isLive = true;
    this.liveSince = this.runtime.clock.monotonic();
    this.subscriber.next({ kind: 'live' });
  }

  private stale(error: ConclaveError): void {
    this.isLive = false;
    this.audit?.stop();
    this.subscriber.next({ kind: 'stale', error });
  }

  /** Handles a progress report: on this stream, everything up to this revision was sent. */
  private onProgress(revision: bigint): void {
    if (this.grouper.isInside || revision < this.next) return;
    this.backoff.reset();
    this.next = revision + 1n;
    if (this.options.progress) this.emit(revision, 'change', [], false);
  }

  private *deliverEach(revisions: readonly RevisionEvents[]): Steps {
    for (const revision of revisions) {
      yield* this.deliver(revision) ?? [];
      yield;
    }
  }

  /** Most revisions are small, and are delivered without the cost of a generator. */
  private deliver({ revision, events }: RevisionEvents): Steps | void {
    if (revision < this.next) return;
    this.backoff.reset();
    this.next = revision + 1n;
    if (events.length > itemsPerStep) return this.deliverLarge(revision, events);
    const changes: KeyChange[] = [];
    for (const event of events) this.apply(event, revision, changes);
    this.emit(revision, 'change', changes, false);
  }

  private *deliverLarge(revision: bigint, events: readonly mvccpb.Event[]): Steps {
    const changes: KeyChange[] = [];
    yield* forEachInSteps(events, (event) => this.apply(event, revision, changes));
    this.emit(revision, 'change', changes, false);
  }

  private apply(event: mvccpb.Event, revision: bigint, changes: KeyChange[]): void {
    const change = changeOf(event, this.names);
    if (change === undefined || event.kv === undefined) return;
    const deleted = event.type === mvccpb.Event_EventType.DELETE;
    const name = this.known?.apply({ deleted, key: event.kv.key, revision });
    if (name !== undefined) this.audit?.touch(name);
    changes.push(change);
  }

  /**
   * Lists everything and delivers the difference to the known keys, because part of the history is missing.
   */
  private resync(
    cause: 'resync' | 'store-replaced',
    reason: ResyncReason = cause === 'resync' ? 'compacted' : cause,
  ): void {
    this.resynced?.(undefined);
    this.resynced = this.options.monitor?.resyncing(reason);
    this.stale(new UnavailableError(`the watch restarts from a list (${cause})`));
    this.listChanges((listing, all) => this.deliverDifference(cause, listing, all));
  }

  private *deliverDifference(cause: BatchCause, listing: Listing, all: ListedChanges): Steps {
    const delivered = this.next - 1n;
    this.clusterId = listing.clusterId;
    this.next = listing.revision + 1n;
    const { known } = this;
    const complete = known === undefined || known.isPartial || cause === 'store-replaced';
    const changes = known
      ? yield* known.changesTo(listing.kvs, delivered, complete, this.names)
      : all.changes;
    this.resynced?.({ revision: listing.revision, changes: changes.length });
    this.resynced = undefined;
    this.emit(listing.revision, cause, changes, complete);
    yield* this.openAfter(listing, all.keys);
  }

  private emit(revision: bigint, cause: BatchCause, all: readonly KeyChange[], complete: boolean): void {
    const { puts, deletes, progress } = this.options;
    const changes = puts && deletes ? all : all.filter((change) => (change.type === 'put' ? puts : deletes));
    if (changes.length === 0 && cause === 'change' && !progress) return;
    const { clusterId } = this;
    // Without its puts a batch lists no keys, which must not be taken for an empty range.
    const batch = { revision, cause, changes, complete: complete && puts };
    this.subscriber.next({ kind: 'batch', batch, clusterId });
  }

  private onFailure(error: ConclaveError, again: () => void): void {
    this.turn += 1;
    this.work?.unsubscribe();
    if (this.subscriber.closed) return;
    if (error.code === 'closed') return this.subscriber.complete();
    // Between two pages, a list can lose its revision to a compaction or a replaced store. It then begins again.
    if (!error.retryable && !isRevisionMissing(error)) return this.subscriber.error(error);
    // Proxies end streams that are quiet for a minute. If a stream has lasted long enough, its end does not
    // count as a repeated failure.
    const hasLasted = this.runtime.clock.monotonic() - this.liveSince >= this.options.backoff.maxMs;
    if (this.isLive && hasLasted) this.backoff.reset();
    this.stale(error);
    this.timer = this.runtime.clock.setTimer(this.backoff.next(), again);
  }
}
