import { Delivery } from './delivery.js';
import { LogReader } from './log-reader.js';
import { type ResponseWriter } from './response-writer.js';
import { type WatchHub } from './watch-hub.js';
import { type Watcher } from './watcher.js';
import { WatcherIndex } from './watcher-index.js';

/** The largest number of watchers that read the log together. */
const cohortWatchers = 1024;
/** A pass over the log sends its responses when they reach this size. */
const passBytes = 1024 * 1024;

/**
 * Brings unsynced watchers up to date from the log.
 *
 * Watchers whose next revisions lie within one window of the log form a cohort and share one pass over it. A
 * window has 1,000 revisions, as many as one response may cover. Cohorts take turns from the oldest to the
 * newest. A cohort that has more to read joins the next round, where it may merge with others. So a watcher
 * that is far behind delays the others by one pass at most.
 *
 * Invariants: a queued watcher is unsynced, and is in `waiting`, or in `round` from `roundAt` on; a watcher
 * of the cohort is in its index. When a queued watcher's turn comes, it is dropped if it was closed, and
 * parked if its stream is blocked.
 */
export class CatchUp {
  readonly delivery: Delivery;
  private readonly reader: LogReader;
  private waiting: Watcher[] = [];
  /** Sorted by the watchers' `next`. */
  private round: Watcher[] = [];
  private roundAt = 0;
  private cohort: Watcher[] = [];
  private index = new WatcherIndex();
  /** The first revision behind the cohort's window. */
  private windowEnd = 0;
  /** Watchers whose cohort has met damage. Each reads alone, so that only those fail that need the damaged row. */
  private readonly suspects = new WeakSet<Watcher>();

  constructor(
    private readonly hub: WatchHub,
    writer: ResponseWriter,
    private readonly windowRevisions: number,
  ) {
    this.delivery = new Delivery(writer);
    this.reader = new LogReader(this.delivery);
  }

  get hasWork(): boolean {
    return this.cohort.length > 0 || this.roundAt < this.round.length || this.waiting.length > 0;
  }

  enqueue(watcher: Watcher): void {
    this.waiting.push(watcher);
    this.hub.wantWork();
  }

  /** Reads about `rows` rows of the log at most. Call it while `hasWork`. */
  step(rows: number): void {
    if (this.cohort.length === 0 && !this.formCohort()) return;
    const { hub, reader, delivery } = this;
    const { store } = hub;
    if (reader.main < store.compactRevision) {
      this.disband(reader.main);
      return;
    }
    const end = Math.min(this.windowEnd, store.currentRevision + 1);
    const from = reader.main;
    let done: number;
    try {
      done = reader.read(store, this.index, end, rows, passBytes);
    } catch (error) {
      return this.metDamage(from, store.view.damage.report(error));
    }
    delivery.send(done, hub.headerAt(store.currentRevision));
    this.letGo();
    const isDeserted = this.cohort.every(({ group }) => group === undefined);
    if (done >= end || reader.isAtBoundary || isDeserted) this.disband(done);
  }

  /** The store was reloaded from a snapshot. A pass that has begun continues on the new state. */
  restart(): void {
    if (this.cohort.length > 0) this.disband(this.reader.main);
  }

  /** Takes the watchers of the next cohort. @returns false when none is ready now */
  private formCohort(): boolean {
    if (this.roundAt >= this.round.length) {
      this.round = this.waiting.sort((left, right) => left.next - right.next);
      this.waiting = [];
      this.roundAt = 0;
    }
    while (this.roundAt < this.round.length && this.cohort.length < cohortWatchers) {
      const watcher = this.round[this.roundAt];
      if (this.cohort.length > 0 && watcher.next >= this.windowEnd) break;
      if (this.cohort.length > 0 && (this.suspects.has(watcher) || this.suspects.has(this.cohort[0]))) break;
      this.roundAt++;
      if (!this.isReady(watcher)) continue;
      if (this.cohort.length === 0) this.windowEnd = watcher.next + this.windowRevisions;
      this.index.add(watcher);
      this.cohort.push(watcher);
    }
    if (this.cohort.length === 0) return false;
    this.reader.seek(this.cohort[0].next);
    return true;
  }

  private metDamage(from: number, error: Error): void {
    const { cohort } = this;
    for (const watcher of cohort) this.suspects.add(watcher);
    if (cohort.length === 1) {
      WatcherIndex.remove(cohort[0]);
      this.hub.cancelDamaged(cohort[0], error);
    }
    this.disband(from);
  }

  private isReady(watcher: Watcher): boolean {
    if (watcher.isClosed) return false;
    if (watcher.next < this.hub.store.compactRevision) {
      watcher.stream.cancelCompacted(watcher);
      return false;
    }
    if (watcher.stream.isBlocked) {
      watcher.stream.park(watcher);
      return false;
    }
    return true;
  }

  /** Removes watchers whose streams are blocked from the cohort. */
  private letGo(): void {
    const { held } = this.delivery;
    for (const watcher of held) {
      WatcherIndex.remove(watcher);
      if (!watcher.isClosed) watcher.stream.park(watcher);
    }
    held.length = 0;
  }

  /** Ends the cohort. Its remaining watchers have received everything below `next`. */
  private disband(next: number): void {
    const { cohort, hub } = this;
    this.delivery.abandon();
    this.cohort = [];
    this.index = new WatcherIndex();
    for (const watcher of cohort) {
      // A watcher without a group was closed or removed from the cohort.
      if (watcher.group === undefined) continue;
      watcher.group = undefined;
      if (watcher.next < next) watcher.next = next;
      hub.settle(watcher);
    }
  }
}
