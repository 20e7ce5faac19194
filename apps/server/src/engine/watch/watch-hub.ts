import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type ChangeSet, type MvccStore } from '../mvcc/mvcc-store.js';
import { assert } from '../platform/assert.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Random } from '../platform/random.js';
import { CatchUp } from './catch-up.js';
import { ChangeBytes } from './change-bytes.js';
import { Delivery } from './delivery.js';
import { LogReader } from './log-reader.js';
import { type ControlResponse, encodeControl, HeaderField, type WatchHeader } from './response-bytes.js';
import { ResponseWriter } from './response-writer.js';
import { SlabPool } from './slab.js';
import { type WatchSink } from './watch-sink.js';
import { type WatchAuthorizer, WatchStream } from './watch-stream.js';
import { type Watcher } from './watcher.js';
import { WatcherIndex } from './watcher-index.js';

export interface WatchHubOptions {
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Returns the parts of the response header that the store does not know. Called for each revision, so it
   * must be cheap.
   */
  readonly header: () => WatchHeader;
  /**
   * The size at which a response is split, for watches that allow it. In etcd: max-request-bytes + 512 KiB.
   */
  readonly fragmentBytes: number;
  /**
   * Called when there is log to catch up with, and there was none before. The listener then calls
   * `runCatchUp`, but not within this call.
   */
  readonly onWork?: () => void;
  /** The interval of progress_notify, to which up to a tenth is added at random. Default 10 minutes. */
  readonly progressIntervalMs?: number;
  /** The largest number of revisions in one response to a watcher that catches up. Default 1,000. */
  readonly catchUpRevisionsMax?: number;
  /**
   * Transactions with more changes are not notified inline. They are read from the log in slices. Default
   * 1,024.
   */
  readonly inlineChangesMax?: number;
  /** The number of log rows to read before the clock is checked again. Default 512. */
  readonly stepRows?: number;
  /** The size of the memory slabs for responses. Default 256 KiB. */
  readonly slabBytes?: number;
}

/** Figures for metrics. */
export interface WatchStats {
  readonly watchers: number;
  readonly streams: number;
  /** Watchers that are not synced, because they catch up or their stream is blocked. */
  readonly slowWatchers: number;
  /** Events that were matched and not sent yet. */
  readonly pendingEvents: number;
  /** Events sent since the start, counted once for each watcher. */
  readonly eventsSent: number;
}

const defaultProgressIntervalMs = 10 * 60 * 1000;
const catchUpRevisions = 1000;
const inlineChanges = 1024;
const stepRows = 512;
/** A call of `runCatchUp` ends after this many steps even if the clock stands still. */
const stepsMax = 64;
/** A member that can be repaired ends its streams within this time, and its watches continue elsewhere. */
const damageGraceMs = 3_000;

/**
 * All watches of a member.
 *
 * Synced watchers are in one index. `notify` sends them the changes of a transaction at once. All other
 * watchers catch up from the log in slices, which the replica runs (see {@link CatchUp}). When a transaction
 * is too large to be notified inline, the hub itself lags: it reads the log in slices for all synced watchers
 * until it is current.
 *
 * Invariants: synced watchers have received everything up to `notified`. Their `next` is not kept up to date;
 * it is set when they stop being synced. `notified` <= the store's current revision, and they differ only
 * while the hub lags. An unsynced watcher becomes synced when its `next` is above `notified`, and above the
 * revision that a lagging hub has read in part.
 */
export class WatchHub {
  readonly catchUp: CatchUp;
  private readonly index = new WatcherIndex();
  private readonly streams = new Set<WatchStream>();
  private readonly headerField: HeaderField;
  private readonly delivery: Delivery;
  private readonly reader: LogReader;
  private readonly change = new ChangeBytes();
  private readonly inlineChangesMax: number;
  private readonly stepRows: number;
  private notified: number;
  private watcherCount = 0;
  private syncedCount = 0;
  private isWorkWanted = false;

  constructor(
    readonly store: MvccStore,
    private readonly options: WatchHubOptions,
  ) {
    this.notified = store.currentRevision;
    this.inlineChangesMax = options.inlineChangesMax ?? inlineChanges;
    this.stepRows = options.stepRows ?? stepRows;
    this.headerField = new HeaderField(options.header);
    const writer = new ResponseWriter(options.fragmentBytes, new SlabPool(options.slabBytes));
    this.delivery = new Delivery(writer);
    this.reader = new LogReader(this.delivery);
    this.catchUp = new CatchUp(this, writer, options.catchUpRevisionsMax ?? catchUpRevisions);
  }

  /** True when synced watchers have received everything up to the current revision. */
  get isCurrent(): boolean {
    return this.notified === this.store.currentRevision;
  }

  get stats(): WatchStats {
    return {
      watchers: this.watcherCount,
      streams: this.streams.size,
      slowWatchers: this.watcherCount - this.syncedCount,
      pendingEvents: this.delivery.pendingEvents + this.catchUp.delivery.pendingEvents,
      eventsSent: this.delivery.eventsSent + this.catchUp.delivery.eventsSent,
    };
  }

  /**
   * Opens a stream of watches. @param authorize Called for the creation of each watch. When absent,
   * everything is allowed.
   */
  open(sink: WatchSink, authorize?: WatchAuthorizer): WatchStream {
    const stream = new WatchStream(this, sink, authorize);
    this.streams.add(stream);
    return stream;
  }

  /** Lets clients resume elsewhere from the current revision. Otherwise each quiet watch would read minutes of log there. */
  reportProgress(): void {
    for (const stream of [...this.streams]) stream.reportProgress();
  }

  /** Must be called after every transaction, before the next one begins. */
  notify(set: ChangeSet): void {
    if (set.count === 0) return;
    assert(set.revision === this.store.currentRevision, 'a transaction is notified when it is the newest');
    if (this.index.size === 0 && this.notified + 1 === set.revision) {
      this.notified = set.revision;
      return;
    }
    if (this.notified + 1 !== set.revision || !set.isComplete || set.count > this.inlineChangesMax) {
      this.lagBehind();
      return;
    }
    const { delivery, change, index } = this;
    for (const listed of set.changes) delivery.match(index, change.ofChange(listed, set.revision));
    try {
      delivery.resolvePrevious(this.store);
    } catch (error) {
      return this.metDamage(error);
    }
    this.notified = set.revision;
    // Most writes match no watcher, and then no header is needed.
    if (!delivery.hasMatched) return;
    delivery.send(set.revision + 1, this.headerAt(set.revision));
    if (delivery.held.length > 0) this.letGo();
  }

  /**
   * Lets watchers catch up for about `budgetMs`.
   * @returns true while there is more to do.
   */
  runCatchUp(budgetMs = 2): boolean {
    const { clock } = this.options;
    const deadline = clock.now() + budgetMs;
    for (let step = 0; step < stepsMax && this.hasWork; step++) {
      if (step > 0 && clock.now() >= deadline) break;
      try {
        if (!this.isCurrent) this.lagStep();
      } catch (error) {
        this.metDamage(error);
      }
      if (this.catchUp.hasWork) this.catchUp.step(this.stepRows);
    }
    this.isWorkWanted = this.hasWork;
    return this.isWorkWanted;
  }

  /**
   * The store was reloaded from a snapshot, a later state of the same history. Every watch continues behind
   * the last event that it received, from the new log. It is canceled if that revision was compacted. A watch
   * that starts in the future keeps waiting (etcd #15271).
   */
  restored(): void {
    // The revision of a damaged state can be too high. Such a member has ended its streams.
    if (this.watcherCount === 0) this.notified = Math.min(this.notified, this.store.currentRevision);
    assert(this.store.currentRevision >= this.notified, 'a later state has no older revision');
    this.delivery.abandon();
    this.reader.seek(this.notified + 1);
    this.catchUp.restart();
    if (!this.isCurrent) this.lagBehind();
  }

  /** Closes all streams. */
  close(): void {
    for (const stream of [...this.streams]) stream.close();
  }

  private get hasWork(): boolean {
    return !this.isCurrent || this.catchUp.hasWork;
  }

  /** The methods below are for the other classes of this folder. */

  headerAt(revision: number): Uint8Array {
    return this.headerField.at(revision);
  }

  encodeControl(response: ControlResponse, revision: number): Uint8Array {
    return encodeControl(this.headerAt(revision), response);
  }

  afterProgressInterval(callback: () => void): Timer {
    const { clock, random, progressIntervalMs = defaultProgressIntervalMs } = this.options;
    const jitter = random.below(Math.max(1, Math.floor(progressIntervalMs / 10) + 1));
    return clock.after(progressIntervalMs + jitter, callback);
  }

  /** Adds a watcher. Its stream has already counted it as unsynced. */
  attach(watcher: Watcher): void {
    this.watcherCount++;
    this.settle(watcher);
  }

  /**
   * Puts an unsynced watcher that has no group where it belongs: into the index, the queue or the parked
   * ones.
   */
  settle(watcher: Watcher): void {
    const { stream } = watcher;
    if (watcher.next < this.store.compactRevision) stream.cancelCompacted(watcher);
    else if (watcher.next > this.horizon) this.sync(watcher);
    else if (stream.isBlocked) stream.park(watcher);
    else this.catchUp.enqueue(watcher);
  }

  /** Removes a watcher from everything. Its stream has already stopped counting it. */
  detach(watcher: Watcher): void {
    if (watcher.isClosed) return;
    watcher.isClosed = true;
    WatcherIndex.remove(watcher);
    if (watcher.isSynced) this.syncedCount--;
    this.watcherCount--;
  }

  /** Cancels a watcher that has no group, and cannot get its next event. */
  cancelDamaged(watcher: Watcher, { message }: Error): void {
    const error = ProtocolError.unnamed(GrpcStatus.DataLoss, `conclave: ${message}`);
    this.options.clock.after(damageGraceMs, () => watcher.stream.cancelWith(watcher, error));
  }

  forget(stream: WatchStream): void {
    this.streams.delete(stream);
  }

  wantWork(): void {
    if (this.isWorkWanted) return;
    this.isWorkWanted = true;
    this.options.onWork?.();
  }

  /** A watcher becomes synced when its `next` is above this revision. */
  private get horizon(): number {
    return this.reader.isAtBoundary ? this.notified : this.notified + 1;
  }

  private sync(watcher: Watcher): void {
    this.index.add(watcher);
    watcher.isSynced = true;
    watcher.stream.unsynced--;
    this.syncedCount++;
  }

  private unsync(watcher: Watcher): void {
    WatcherIndex.remove(watcher);
    watcher.isSynced = false;
    watcher.stream.unsynced++;
    this.syncedCount--;
  }

  /** Removes watchers whose streams are blocked from the index. They wait until the sink drains. */
  private letGo(): void {
    const { held } = this.delivery;
    for (const watcher of held) {
      if (watcher.isClosed) continue;
      this.unsync(watcher);
      watcher.stream.park(watcher);
    }
    held.length = 0;
  }

  /** Catching up finds the watchers that need the damaged row. */
  private metDamage(error: unknown): void {
    this.store.view.damage.report(error);
    this.giveUpLag();
  }

  private lagBehind(): void {
    if (this.reader.main <= this.notified) this.reader.seek(this.notified + 1);
    this.wantWork();
  }

  /**
   * Reads a slice of the log for all synced watchers. Each revision becomes one response, as if it had been
   * notified inline.
   */
  private lagStep(): void {
    const { reader, delivery, store } = this;
    if (this.index.size === 0) {
      this.notified = store.currentRevision;
      reader.seek(this.notified + 1);
      return;
    }
    if (reader.main < store.compactRevision) {
      this.giveUpLag();
      return;
    }
    assert(reader.main === this.notified + 1, 'the hub goes on after what it notified last');
    const revision = reader.main;
    const next = reader.read(store, this.index, revision + 1, this.stepRows, Number.POSITIVE_INFINITY);
    if (next <= revision) return;
    this.notified = revision;
    delivery.send(next, this.headerAt(revision));
    this.letGo();
  }

  /**
   * A compaction overtook the lagging hub. Each watcher now catches up by itself, and is canceled if it
   * missed something.
   */
  private giveUpLag(): void {
    const next = this.notified + 1;
    this.delivery.abandon();
    this.notified = this.store.currentRevision;
    this.reader.seek(this.notified + 1);
    for (const stream of this.streams) {
      for (const watcher of [...stream.watchers.values()]) {
        if (!watcher.isSynced) continue;
        this.unsync(watcher);
        if (watcher.next < next) watcher.next = next;
        this.settle(watcher);
      }
    }
  }
}
