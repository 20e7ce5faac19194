import { assert } from '../platform/assert.js';
import { type Entry, entryBytes } from './message.js';

/**
 * Takes the slot of a dropped entry, so that the entry's data can be collected before the array is shifted.
 */
const droppedEntry: Entry = { index: 0, term: 0, kind: 'normal', data: new Uint8Array(0) };

/** The shared answer for an empty range. Nothing may be appended to it. */
const noEntries: readonly Entry[] = [];

/**
 * The log of one member in memory. It holds the entries from `firstIndex` to `lastIndex` without a gap. Of
 * the entry before them, the base, only index and term are known.
 *
 *        base = snapshotIndex      applied          commit           lastIndex
 *   ──────────┤▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒├────────────────┤────────────────┤
 *    forgotten  kept for others   handed to apply    may be replaced
 *
 * Invariants: baseIndex <= applied <= handedToApply <= commit <= lastIndex; indexes increase by one; terms
 * never decrease; commit and applied never decrease; an entry at or below commit is never replaced. The one
 * exception: between `restartAt` and `restarted`, while a received snapshot replaces the log, applied and
 * handedToApply lie below the base.
 */
export class RaftLog {
  private entries: Entry[];
  /** The number of dropped slots at the start of `entries`. The array is shifted when they are half of it. */
  private head = 0;
  private newestIndex: number;
  private newestTerm: number;
  private committedIndex: number;
  private appliedIndex: number;
  private handedToApply: number;
  /** The indexes of the membership changes that the state machine has not decided on, ascending. */
  private readonly configs: number[] = [];

  constructor(
    private baseIndex: number,
    private baseTerm: number,
    entries: readonly Entry[],
    commit: number,
    applied: number,
  ) {
    this.entries = [];
    this.newestIndex = baseIndex;
    this.newestTerm = baseTerm;
    this.committedIndex = commit;
    this.appliedIndex = applied;
    this.handedToApply = applied;
    for (const entry of entries) this.append(entry);
    assert((baseIndex === 0) === (baseTerm === 0), 'the base is an entry, or the place before the first');
    assert(applied >= baseIndex, 'what the log has forgotten is applied');
    assert(commit >= applied, 'only committed entries are applied');
    assert(commit <= this.newestIndex, 'every committed entry is in the log: it was lost or cut');
    // A membership change is proposed only after the one before it was applied. So if the log has two
    // undecided ones, the first is committed. A crash may have kept the second without the commit index that
    // was written with it.
    this.committedIndex = Math.max(commit, this.configs.at(-2) ?? 0);
  }

  get firstIndex(): number {
    return this.baseIndex + 1;
  }
  get lastIndex(): number {
    return this.newestIndex;
  }
  get lastTerm(): number {
    return this.newestTerm;
  }
  get commit(): number {
    return this.committedIndex;
  }
  get applied(): number {
    return this.appliedIndex;
  }

  /** True when the log holds a membership change that the state machine has not decided on. */
  get hasConfig(): boolean {
    return this.configs.length > 0;
  }

  /** True when such a membership change is committed. */
  get hasCommittedConfig(): boolean {
    return this.configs.length > 0 && this.configs[0]! <= this.committedIndex;
  }

  /** The index of the first undecided membership change after `index`; Infinity if there is none. */
  configAfter(index: number): number {
    for (const config of this.configs) if (config > index) return config;
    return Infinity;
  }

  /** The term of the entry at `index`, which must lie between the base and `lastIndex`. */
  termAt(index: number): number {
    if (index === this.newestIndex) return this.newestTerm;
    if (index === this.baseIndex) return this.baseTerm;
    return this.at(index).term;
  }

  /** True when `termAt(index)` is known: from the base to `lastIndex`. */
  knows(index: number): boolean {
    return index >= this.baseIndex && index <= this.newestIndex;
  }

  matches(index: number, term: number): boolean {
    return this.knows(index) && this.termAt(index) === term;
  }

  /**
   * True when the committed entry at `index` cannot have `term`. Of an entry below the base, it is only known
   * that its term is at most the base's.
   */
  contradictsCommitted(index: number, term: number): boolean {
    if (index > this.committedIndex) return false;
    return index < this.baseIndex ? term > this.baseTerm : term !== this.termAt(index);
  }

  /**
   * True when a candidate whose log ends at `lastIndex` in `lastTerm` may get this member's vote: its last
   * term is later than this log's, or the same with at least as many entries (Raft 5.4.1).
   */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.newestTerm || (lastTerm === this.newestTerm && lastIndex >= this.newestIndex);
  }

  append(entry: Entry): void {
    assert(entry.index === this.newestIndex + 1, 'the log has no gap');
    assert(entry.term >= this.newestTerm, 'terms never decrease along the log');
    this.entries.push(entry);
    this.newestIndex = entry.index;
    this.newestTerm = entry.term;
    if (entry.kind === 'config' && entry.index > this.appliedIndex) this.configs.push(entry.index);
  }

  /**
   * Appends what a leader sent. The caller has checked that this log matches the entry before. Entries that
   * the log holds already are skipped; from the first conflict on the log is replaced. Returns the first
   * index whose former entry was dropped, or 0 when none was.
   */
  appendFromLeader(entries: readonly Entry[]): number {
    let at = 0;
    while (at < entries.length && this.holds(entries[at]!)) at += 1;
    if (at === entries.length) return 0;
    const conflict = entries[at]!.index;
    const isReplacing = conflict <= this.newestIndex;
    if (isReplacing) this.truncateFrom(conflict);
    for (; at < entries.length; at += 1) this.append(entries[at]!);
    return isReplacing ? conflict : 0;
  }

  /**
   * The last index at or below `index` whose term is at most `term`. Another log that has an entry of `term`
   * at `index` can agree with this one up to there at most. Returns the base's index when the answer lies
   * below the base, of which nothing is known.
   */
  lastIndexAtMost(index: number, term: number): number {
    let low = this.baseIndex;
    let high = Math.min(index, this.newestIndex);
    if (high <= low) return high;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.termAt(middle) <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The entries in [from, to]. All of them must be in memory. */
  slice(from: number, to: number): readonly Entry[] {
    if (from > to) return noEntries;
    assert(from >= this.firstIndex, 'a slice begins in memory');
    assert(to <= this.newestIndex, 'a slice ends in the log');
    const offset = this.head - this.baseIndex - 1;
    return this.entries.slice(from + offset, to + offset + 1);
  }

  /**
   * The entries from `from` on that total at most `maxBytes`. The first one is included however large it is.
   */
  sliceBytes(from: number, maxBytes: number): readonly Entry[] {
    let bytes = 0;
    let to = from - 1;
    while (to < this.newestIndex) {
      bytes += entryBytes(this.at(to + 1));
      if (bytes > maxBytes && to >= from) break;
      to += 1;
    }
    return this.slice(from, to);
  }

  /** The bytes of data in the entries [from, to], without overhead. */
  dataBytes(from: number, to: number): number {
    let bytes = 0;
    for (let index = from; index <= to; index += 1) bytes += this.at(index).data.byteLength;
    return bytes;
  }

  /**
   * True when a quorum's acknowledgement is enough to commit `index`. That holds only for an entry of the
   * leader's own term: an older one can still be overwritten although a quorum holds it (Raft 5.4.2, figure
   * 8).
   */
  isCommittable(index: number, term: number): boolean {
    return index > this.committedIndex && this.termAt(index) === term;
  }

  commitTo(index: number): void {
    if (index <= this.committedIndex) return;
    assert(index <= this.newestIndex, 'every committed entry is in the log: it was lost or cut');
    this.committedIndex = index;
  }

  /** Hands out the committed entries up to `limit` that were not handed out before. */
  takeCommitted(limit: number): readonly Entry[] {
    const to = Math.min(this.committedIndex, limit);
    if (to <= this.handedToApply) return noEntries;
    const entries = this.slice(this.handedToApply + 1, to);
    this.handedToApply = to;
    return entries;
  }

  hasCommitted(limit: number): boolean {
    return Math.min(this.committedIndex, limit) > this.handedToApply;
  }

  appliedTo(index: number): void {
    assert(index >= this.appliedIndex, 'applied never decreases');
    assert(index <= this.handedToApply, 'only what was handed out is applied');
    if (this.configs.length > 0) {
      assert(this.configs[0]! > index, 'a membership change is decided on before it counts as applied');
    }
    this.appliedIndex = index;
  }

  /** The state machine has decided on the oldest membership change among the entries handed out. */
  configDecided(): void {
    const index = this.configs[0];
    const isHandedOut = index !== undefined && index <= this.handedToApply;
    assert(isHandedOut, 'a membership change was handed out and not decided on');
    this.configs.shift();
  }

  /**
   * A received snapshot up to `index` is about to replace the whole log. `restarted` is called when it has.
   */
  restartAt(index: number, term: number): void {
    assert(index > this.committedIndex, 'a state never takes back what is committed');
    this.entries = [];
    this.head = 0;
    this.baseIndex = this.newestIndex = this.committedIndex = index;
    this.baseTerm = this.newestTerm = term;
    this.dropConfigsFrom(this.handedToApply + 1);
  }

  /** The snapshot that `restartAt` announced is now the state machine. */
  restarted(): void {
    assert(this.newestIndex === this.baseIndex, 'nothing is appended while a state is installed');
    this.appliedIndex = this.handedToApply = this.baseIndex;
    this.configs.length = 0;
  }

  /**
   * Drops entries up to `index` from memory, but no unapplied ones. It also keeps the last `retainedEntries`
   * applied ones for members that lag, as long as they total at most `maxRetainedBytes`. Amortised O(1) per
   * entry.
   */
  compact(index: number, retainedEntries: number, maxRetainedBytes: number): void {
    const target = Math.min(index, this.appliedIndex);
    if (target <= this.baseIndex) return;
    let newBase = this.appliedIndex;
    let bytes = 0;
    while (newBase > this.baseIndex && this.appliedIndex - newBase < retainedEntries) {
      bytes += entryBytes(this.at(newBase));
      if (bytes > maxRetainedBytes) break;
      newBase -= 1;
    }
    this.forgetUpTo(Math.min(target, newBase));
  }

  /**
   * True when the log holds exactly this entry. Entries below the base are committed, so a leader has the
   * same ones.
   */
  private holds(entry: Entry): boolean {
    return entry.index < this.baseIndex || this.matches(entry.index, entry.term);
  }

  private at(index: number): Entry {
    assert(index > this.baseIndex, 'the entry was not forgotten');
    assert(index <= this.newestIndex, 'the entry exists');
    return this.entries[this.head + index - this.baseIndex - 1]!;
  }

  private truncateFrom(index: number): void {
    assert(index > this.committedIndex, 'a committed entry is never replaced');
    this.entries.length = this.head + index - this.baseIndex - 1;
    this.newestIndex = index - 1;
    const last = this.entries[this.entries.length - 1];
    this.newestTerm = index - 1 === this.baseIndex ? this.baseTerm : last!.term;
    this.dropConfigsFrom(index);
  }

  private dropConfigsFrom(index: number): void {
    while (this.configs.length > 0 && this.configs[this.configs.length - 1]! >= index) this.configs.pop();
  }

  private forgetUpTo(index: number): void {
    const dropped = index - this.baseIndex;
    if (dropped <= 0) return;
    const term = this.termAt(index);
    this.entries.fill(droppedEntry, this.head, this.head + dropped);
    this.head += dropped;
    this.baseIndex = index;
    this.baseTerm = term;
    if (this.head * 2 >= this.entries.length) {
      this.entries = this.entries.slice(this.head);
      this.head = 0;
    }
  }
}
