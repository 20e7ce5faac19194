import { type SeededRandom } from '../../platform/seeded-random.js';
import { type Entry, type HardState, noMember } from '../message.js';
import { type PersistBatch } from '../work.js';

/** One record of a write-ahead log. */
type DiskRecord = { readonly entry: Entry } | { readonly hardState: HardState };

/** The entry behind which a log begins: the last one that a snapshot holds. */
export interface Mark {
  readonly index: number;
  readonly term: number;
}

/**
 * A write-ahead log that can crash. Batches are written in order. A synced batch makes everything before it
 * durable. Of the records that are not synced, a crash keeps any prefix, even one that ends in the middle of
 * a batch.
 */
export class SimulatedDisk {
  hardState: HardState = { term: 0, vote: noMember, commit: 0 };
  /** The entry behind which the durable log begins. The snapshot up to there is stored elsewhere. */
  mark: Mark = { index: 0, term: 0 };
  /** The durable log from `mark.index + 1` on. */
  entries: Entry[] = [];
  /** Written but not synced, in order. */
  private cached: DiskRecord[] = [];

  get lastIndex(): number {
    return this.mark.index + this.entries.length;
  }

  /** The term of the entry at `index`, or -1 when there is none or the log no longer holds it. */
  termAt(index: number): number {
    if (index === this.mark.index) return this.mark.term;
    return this.entries[index - this.mark.index - 1]?.term ?? -1;
  }

  /** True when the disk holds this committed entry, in its log or in the snapshot before it. */
  holds(index: number, term: number): boolean {
    return index <= this.mark.index || this.termAt(index) === term;
  }

  /** True when a log that ends in this entry would get this member's vote. */
  isBehind(lastIndex: number, lastTerm: number): boolean {
    const term = this.termAt(this.lastIndex);
    return lastTerm > term || (lastTerm === term && lastIndex >= this.lastIndex);
  }

  /** Drops the log up to `mark`, which a snapshot now covers. */
  cut(mark: Mark): void {
    if (mark.index <= this.mark.index) return;
    this.entries.splice(0, mark.index - this.mark.index);
    this.mark = mark;
  }

  /** A received snapshot replaces the whole log, durably. All earlier writes are synced, or dropped. */
  restartAfter(mark: Mark): void {
    this.sync(this.cached.length);
    this.entries = [];
    this.mark = mark;
  }

  /** Writes the batch, and syncs it when it must be. */
  complete(batch: PersistBatch): void {
    this.cached.push(...recordsOf(batch));
    if (batch.mustSync) this.sync(this.cached.length);
  }

  /** Cuts the power while the batches in `underway` are being written, in order. */
  crash(underway: readonly PersistBatch[], random: SeededRandom): void {
    for (const batch of underway) this.cached.push(...recordsOf(batch));
    this.sync(random.below(this.cached.length + 1));
    this.cached = [];
  }

  private sync(count: number): void {
    for (const record of this.cached.splice(0, count)) {
      if ('hardState' in record) this.hardState = record.hardState;
      else {
        this.entries.length = record.entry.index - this.mark.index - 1;
        this.entries.push(record.entry);
      }
    }
  }
}

function recordsOf(batch: PersistBatch): DiskRecord[] {
  const records: DiskRecord[] = batch.entries.map((entry) => ({ entry }));
  if (batch.hardState !== undefined) records.push({ hardState: batch.hardState });
  return records;
}
