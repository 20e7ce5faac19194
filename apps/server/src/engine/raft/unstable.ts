import { assert } from '../platform/assert.js';
import { type Entry, type HardState, type MemberId, type Message } from './message.js';
import { type RaftLog } from './log.js';
import { type PersistBatch } from './work.js';

/** A batch that the disk has not acknowledged yet. */
interface Outstanding {
  readonly id: number;
  readonly hardState: HardState;
  /**
   * The last index that becomes durable with this batch. Lowered when its entries are replaced before the
   * disk acknowledges it.
   */
  durableTo: number;
}

/**
 * Tells which part of the log and of the hard state is durable, on its way to the disk, or not handed out
 * yet.
 *
 *        persisted         handed          lastIndex
 *   ────────┤▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒├────────────────┤
 *    durable   in `outstanding`     next batch
 *
 * Several batches may be under way at once; they are acknowledged in order. A new leader may replace entries
 * that are still under way. The acknowledgement of the old batch must then not count for the new entries. It
 * must not even count when a third leader brings the old entries back (same index, same term), because the
 * disk may hold the second leader's entries by then. Therefore a truncation cuts every outstanding batch at
 * its index: entries above it count as durable only with the batch that wrote them last.
 *
 * While a received snapshot is being installed, nothing of the log behind it is durable: persisted is 0.
 *
 * Invariants: persisted <= handed <= lastIndex; `durableTo` never exceeds `handed` and never decreases along
 * `outstanding`; the durable hard state is the one of the last acknowledged batch.
 */
export class Unstable {
  private persistedIndex: number;
  private handed: number;
  private durable: HardState;
  private handedHardState: HardState;
  private readonly outstanding: Outstanding[] = [];
  private lastId = 0;

  constructor(lastIndex: number, hardState: HardState) {
    this.persistedIndex = lastIndex;
    this.handed = lastIndex;
    this.durable = hardState;
    this.handedHardState = hardState;
  }

  /** The last index of the present log that is durable on this member. */
  get persisted(): number {
    return this.persistedIndex;
  }
  get durableHardState(): HardState {
    return this.durable;
  }
  get handedCommit(): number {
    return this.handedHardState.commit;
  }

  /** True when the durable hard state covers this term and vote. */
  hasDurableVote(term: number, vote: MemberId): boolean {
    return this.durable.term > term || (this.durable.term === term && this.durable.vote === vote);
  }

  /** True when there is something to sync: entries, a new term, a new vote, or the commit of a membership change. */
  needsSync(log: RaftLog, term: number, vote: MemberId): boolean {
    const commitsChange = log.configAfter(this.handedCommit) <= log.commit;
    return log.lastIndex > this.handed || this.isNewVote(term, vote) || commitsChange;
  }

  /**
   * The last index that may be applied once it is committed. A membership change also waits for a durable commit
   * index. Otherwise a restart would restore the former voters, whose quorum may no longer exist.
   */
  applyLimit(log: RaftLog): number {
    return Math.min(this.persistedIndex, log.configAfter(this.durable.commit) - 1);
  }

  /** The entries from `index` on were replaced. */
  truncatedFrom(index: number): void {
    this.handed = Math.min(this.handed, index - 1);
    this.persistedIndex = Math.min(this.persistedIndex, index - 1);
    this.cutOutstanding(index);
  }

  /** Makes a batch of all that is new since the last one, and of the messages that wait for it. */
  takeBatch(log: RaftLog, term: number, vote: MemberId, messages: readonly Message[]): PersistBatch {
    const mustSync = this.needsSync(log, term, vote);
    const isNew = this.isNewVote(term, vote) || log.commit !== this.handedHardState.commit;
    if (isNew) this.hand({ term, vote, commit: log.commit });
    const entries: readonly Entry[] = log.slice(this.handed + 1, log.lastIndex);
    this.handed = log.lastIndex;
    this.lastId += 1;
    this.outstanding.push({ id: this.lastId, hardState: this.handedHardState, durableTo: this.handed });
    const hardState = isNew ? this.handedHardState : undefined;
    return { id: this.lastId, hardState, entries, messages, mustSync };
  }

  /** The oldest outstanding batch is durable. */
  acknowledge(id: number): void {
    const batch = this.outstanding.shift();
    assert(batch !== undefined, 'a persist batch is outstanding');
    assert(batch.id === id, 'persist batches are acknowledged in order');
    assert(batch.durableTo <= this.handed, 'only what was handed out becomes durable');
    this.persistedIndex = Math.max(this.persistedIndex, batch.durableTo);
    this.durable = batch.hardState;
  }

  /** A received snapshot up to `index` is about to replace the log. */
  restartAt(index: number): void {
    this.handed = index;
    this.persistedIndex = 0;
    this.cutOutstanding(1);
  }

  /** The snapshot has replaced the log, durably. */
  restarted(): void {
    this.persistedIndex = this.handed;
  }

  /** The outstanding batches no longer make entries from `index` on durable. */
  protected cutOutstanding(index: number): void {
    for (const batch of this.outstanding) batch.durableTo = Math.min(batch.durableTo, index - 1);
  }

  private isNewVote(term: number, vote: MemberId): boolean {
    return term !== this.handedHardState.term || vote !== this.handedHardState.vote;
  }

  private hand(next: HardState): void {
    const last = this.handedHardState;
    assert(next.term >= last.term, 'the term never decreases');
    assert(next.term > last.term || last.vote === 0n || next.vote === last.vote, 'one vote in a term');
    assert(next.commit >= last.commit, 'the commit index never decreases');
    this.handedHardState = next;
  }
}
