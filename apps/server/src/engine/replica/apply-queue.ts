import { type ApplyResult } from '../apply/apply-result.js';
import { CommandKind, commandKind } from '../apply/command.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Clock } from '../platform/clock.js';
import { assert } from '../platform/assert.js';
import { type Entry } from '../raft/message.js';
import { type ApplyDurations } from './apply-durations.js';

/**
 * Entries are applied for at most this long in one turn, so that sockets and timers are served in between.
 */
const applySliceMs = 5;
/** A slice that takes this long counts as slow, as in etcd. */
const slowMs = 100;

/** The callbacks of the queue. */
export interface ApplyListener {
  /** Called when the next entry is the first one of a later term. */
  termBegins(term: number): void;
  applied(entry: Entry, result: ApplyResult): void;
  /** Called after a `MemberAttributes` entry. The next entry waits for the returned steps. */
  marked(index: number): Iterator<void> | undefined;
}

/** Committed entries that wait to be applied. They are applied in order, each once. */
export class ApplyQueue {
  /** True while entries are collected but not applied. */
  isPaused = false;
  /** The number of slices that took 100 ms or more, because of one command or because the store is slow. */
  slowSlices = 0;
  private readonly entries: Entry[] = [];
  private interlude: Iterator<void> | undefined;
  private from = 0;
  private bytes = 0;
  /** When the clock was last read. The time of the next entry is measured from there. */
  private readAt = 0;
  /** The time that the first entry has taken in its slices so far. */
  private spentMs = 0;

  constructor(
    private readonly machine: StateMachine,
    private readonly clock: Clock,
    private readonly listener: ApplyListener,
    private readonly durations: ApplyDurations,
    /** The term of the last applied entry. */
    private term: number,
  ) {}

  get size(): number {
    return this.entries.length - this.from;
  }

  get hasWork(): boolean {
    return !this.isPaused && (this.size > 0 || this.interlude !== undefined);
  }

  add(entries: readonly Entry[]): void {
    for (const entry of entries) this.entries.push(entry);
  }

  /** True when the entry at `index` is waiting. */
  holds(index: number): boolean {
    const first = this.entries[this.from]?.index ?? Number.POSITIVE_INFINITY;
    return index >= first && index < first + this.size;
  }

  /** Returns the bytes of the commands that were applied since the last call. */
  takeBytes(): number {
    const { bytes } = this;
    this.bytes = 0;
    return bytes;
  }

  /** Applies entries for a while. Returns the index of the last one, or 0 when none was applied. */
  applySlice(): number {
    if (this.isPaused) return 0;
    const from = (this.readAt = this.clock.now());
    const until = from + applySliceMs;
    let last = 0;
    try {
      while (this.advanceInterlude() && this.from < this.entries.length) {
        const entry = this.entries[this.from];
        if (!this.applyNext(entry)) break;
        last = entry.index;
        // The callback for an entry may pause the queue.
        if (this.isPaused || this.readAt >= until) break;
      }
    } catch (error) {
      this.machine.halt(error);
    }
    if (this.from === this.entries.length) this.clear();
    if (last > 0 && this.readAt - from >= slowMs) this.slowSlices++;
    return last;
  }

  /**
   * A snapshot at `index` is about to replace the applied state. Skips all waiting entries up to there.
   * Membership changes and the entries before them are still applied, because the consensus core must learn
   * of each change. Only damage can prevent that.
   *
   * @returns the index of the last entry that was applied for this, or 0, and the number of skipped changes.
   */
  skipTo(index: number): { readonly last: number; readonly skippedChanges: number } {
    assert(this.holds(index), `entry ${index} waits to be applied`);
    let last = 0;
    let end = this.from + index - this.entries[this.from].index + 1;
    const isChange = (entry: Entry): boolean => entry.kind === 'config';
    const changes = this.entries.slice(this.from, end).findLastIndex(isChange) + 1;
    this.readAt = this.clock.now();
    try {
      for (const until = this.from + changes; this.from < until || this.machine.isRunning;) {
        const entry = this.entries[this.from];
        if (this.applyNext(entry)) last = entry.index;
      }
    } catch (error) {
      this.machine.halt(error);
    }
    end = Math.max(end, this.from);
    const skippedChanges = this.entries.splice(0, end).slice(this.from).filter(isChange).length;
    this.from = 0;
    return { last, skippedChanges };
  }

  /**
   * Drops the waiting entries. One that is applied in part is finished first, so that the store is at the end
   * of an entry.
   */
  abandon(): void {
    while (this.machine.isRunning) this.machine.apply(this.entries[this.from]);
    this.clear();
  }

  /** A snapshot whose last entry has this term replaced everything before. */
  restartedIn(term: number): void {
    this.term = term;
    this.interlude = undefined;
  }

  /** Runs one step of the work between two entries. Returns true if none is left. */
  private advanceInterlude(): boolean {
    if (this.interlude?.next().done === true) this.interlude = undefined;
    return this.interlude === undefined;
  }

  /** Applies one entry, or a slice of it. Returns false when the entry has more slices. */
  private applyNext(entry: Entry): boolean {
    if (entry.term !== this.term) {
      this.term = entry.term;
      this.listener.termBegins(entry.term);
    }
    const result = this.machine.apply(entry);
    if (result !== undefined) {
      this.from++;
      this.bytes += entry.data.length;
      this.interlude = isMarker(entry) ? this.listener.marked(entry.index) : undefined;
      this.listener.applied(entry, result);
    }
    const now = this.clock.now();
    this.spentMs += now - this.readAt;
    this.readAt = now;
    if (result === undefined) return false;
    this.durations.observe(entry, result, this.spentMs);
    this.spentMs = 0;
    return true;
  }

  private clear(): void {
    this.entries.length = 0;
    this.from = 0;
    this.spentMs = 0;
  }
}

function isMarker({ kind, data }: Entry): boolean {
  return kind === 'normal' && data.length > 0 && commandKind(data) === CommandKind.MemberAttributes;
}
