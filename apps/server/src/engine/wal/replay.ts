import { type Entry, type HardState } from '../raft/message.js';
import { type CheckedAppend, readAppend, type SegmentHead } from './payload.js';
import { emptyHardState, emptyMark, type LogMark, type RecoveredLog } from './state.js';

/**
 * Computes the state of a log by applying its records in order.
 *
 * Marks drop most entries of a segment again. So entries stay in their records until the end.
 *
 * Invariant: the log has the entries from `first` to `last`. The first indexes of `appends` ascend, and an
 * entry is in the last append that begins at or before it.
 *
 * An append replaces everything from its first index on. A
 * mark drops the entries up to its index. If a mark does not agree with the log (its index is beyond the end,
 * or has another term there), a snapshot replaced the whole log, and all entries are dropped. Before a mark
 * at or above `first - 1` was read, nothing is known of the log before `first`: it was in segments that are
 * gone.
 */
export class Replay {
  private hardState: HardState = emptyHardState;
  private mark: LogMark = emptyMark;
  private first = 1;
  private last = 0;
  private appends: CheckedAppend[] = [];

  /** The index of the last entry. Without entries, the index before `first`. */
  get lastIndex(): number {
    return this.last;
  }

  applyHead(head: SegmentHead, isFirstSegment: boolean): void {
    if (isFirstSegment) this.restartAt(head.firstIndex);
    this.hardState = head.hardState;
    this.applyMark(head.mark);
  }

  applyHardState(state: HardState): void {
    this.hardState = state;
  }

  /**
   * Returns false when there is a gap before these entries, or when they would replace an entry that a mark
   * covers.
   */
  applyEntries(append: CheckedAppend): boolean {
    const index = append.firstIndex;
    if (index > this.lastIndex + 1 || index <= this.mark.index) return false;
    if (index < this.first) this.restartAt(index);
    while ((this.appends.at(-1)?.firstIndex ?? 0) >= index) this.appends.pop();
    this.appends.push(append);
    this.last = index + append.count - 1;
    return true;
  }

  applyMark(mark: LogMark): void {
    if (mark.index < this.mark.index) return;
    this.mark = mark;
    if (mark.index < this.first) return;
    if (mark.index > this.last) return this.restartAt(mark.index + 1);
    const at = this.appends.findLastIndex(({ firstIndex }) => firstIndex <= mark.index);
    const append = this.appends[at]!;
    const covered = entriesOf(append)[mark.index - append.firstIndex]!;
    if (covered.term !== mark.term) return this.restartAt(mark.index + 1);
    this.appends = this.appends.slice(at);
    this.first = mark.index + 1;
  }

  /** True when the entries follow the mark without a gap. */
  get isConnected(): boolean {
    return this.first <= this.mark.index + 1;
  }

  get firstIndex(): number {
    return this.first;
  }

  /**
   * Returns the final state. The commit index is limited to the entries that the log holds. A torn tail may
   * have dropped entries below it, but these were never acknowledged.
   *
   * `readBytes` is the size of the segments that were read; the entries are views into them. If the entries
   * use only a small part of these bytes, they are copied, so that they do not keep the rest in memory.
   */
  finish(readBytes: number): Pick<RecoveredLog, 'hardState' | 'mark' | 'entries'> {
    const { term, vote, commit } = this.hardState;
    const lastIndex = Math.max(this.lastIndex, this.mark.index);
    const clamped = Math.min(Math.max(commit, this.mark.index), lastIndex);
    const views = this.readEntries();
    let usedBytes = 0;
    for (const { data } of views) usedBytes += data.length;
    const entries = usedBytes * 2 < readBytes ? ownBytes(views) : views;
    return { hardState: { term, vote, commit: clamped }, mark: this.mark, entries };
  }

  private restartAt(index: number): void {
    this.first = index;
    this.last = index - 1;
    this.appends = [];
  }

  private readEntries(): Entry[] {
    const entries: Entry[] = [];
    for (const [at, append] of this.appends.entries()) {
      const end = this.appends[at + 1]?.firstIndex ?? this.last + 1;
      for (const entry of entriesOf(append)) {
        if (entry.index >= this.first && entry.index < end) entries.push(entry);
      }
    }
    return entries;
  }
}

function entriesOf({ source, start, length }: CheckedAppend): readonly Entry[] {
  return readAppend(source, start, length).entries;
}

const slabBytes = 256 * 1024;

/**
 * Copies the data of the entries into slabs. A buffer for each entry would take more memory than the entry.
 */
function ownBytes(entries: readonly Entry[]): Entry[] {
  let slab = new Uint8Array(0);
  let used = 0;
  return entries.map(({ index, term, kind, data }) => {
    if (used + data.length > slab.length) {
      slab = new Uint8Array(Math.max(slabBytes, data.length));
      used = 0;
    }
    const own = slab.subarray(used, used + data.length);
    own.set(data);
    used += data.length;
    return { index, term, kind, data: own };
  });
}
