import { ProtocolError } from '@conclave/protocol';
import { type Backend, type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { type LeaseChangeListener } from './change.js';
import { Compaction } from './compaction.js';
import { HashScan, type HashResult } from './hash.js';
import { HotKeys } from './hot-keys.js';
import { type StoredKeyValue } from './key-value.js';
import { KeyPages } from './key-pages.js';
import { readKeyRange } from './key-range.js';
import { PageReader } from './page-reader.js';
import { type KeyMetadata, type RangeQuery } from './range-query.js';
import { type RangeResult } from './range-result.js';
import { RangeScan } from './range-scan.js';
import { checkedRevision, type RangeSource } from './range-source.js';
import { ReadView } from './read-view.js';
import { loadState, saveState, StoreState } from './state-row.js';
import { WriteTxn, type WriteTxnStore } from './write-txn.js';

export { Change, type ChangeSet, type LeaseChangeListener } from './change.js';
export { type DeleteCursor, type DeleteResult } from './delete-cursor.js';
export { type WriteTxn } from './write-txn.js';

/**
 * The multi-version store. It keeps keys, their versions, and the revisions that order them in a backend.
 *
 * Only the state machine writes, in one transaction at a time. Reads are allowed between any two calls, even
 * while a transaction is open. They see the current revision, which changes only when a transaction ends.
 * Every call is synchronous. Long work is cut into slices, and the caller runs one after another.
 *
 * The store does not make anything durable: the state machine calls `backend.setApplied` after the
 * transaction.
 */
export class MvccStore implements RangeSource, WriteTxnStore {
  readonly view: ReadView;
  readonly reader: PageReader;
  readonly pages: KeyPages;
  readonly hotKeys = new HotKeys();
  private readonly txn: WriteTxn;
  private readonly compaction: Compaction;

  private constructor(
    readonly backend: Backend,
    readonly state: StoreState,
  ) {
    this.view = new ReadView(backend);
    this.reader = new PageReader(backend, this.view);
    this.pages = new KeyPages(this.reader);
    this.txn = new WriteTxn(this);
    this.compaction = new Compaction(backend, state, (error) => void this.view.damage.report(error));
  }

  /**
   * Opens the store in a backend. It reads only one row, the one with the revisions.
   * @throws CorruptionError, UnknownFormatError
   */
  static open(backend: Backend): MvccStore {
    return new MvccStore(backend, loadState(backend));
  }

  /**
   * Reads the revisions again after a snapshot replaced the content of the backend. The snapshot is a later
   * state of the same history. Reads in slices continue on it, because it still holds everything at their
   * revision, or they end with `Compacted`. No transaction may be open.
   * @throws CorruptionError, UnknownFormatError; The member must then stop.
   */
  reload(): void {
    assert(!this.txn.isActive, 'a state is not replaced within a transaction');
    this.pages.clear();
    this.hotKeys.clear();
    const loaded = loadState(this.backend);
    assert(loaded.currentRevision >= this.state.currentRevision, 'a later state has no older revision');
    assert(loaded.compactRevision >= this.state.compactRevision, 'a later state is compacted as far');
    Object.assign(this.state, loaded);
  }

  /** Call this before `reload` if the old state was damaged: its revisions may be wrong, and its last write unfinished. */
  discard(): void {
    this.txn.abandon();
    Object.assign(this.state, new StoreState());
  }

  /** The revision of the newest change; 1 in a fresh store. */
  get currentRevision(): number {
    return this.state.currentRevision;
  }

  /** Reads below this revision are refused; -1 before the first compaction. */
  get compactRevision(): number {
    return this.state.compactRevision;
  }

  /** The number of keys that exist now. */
  get liveKeys(): number {
    return this.state.liveKeys;
  }

  /**
   * Reads a range at one revision in one call. Use it for single keys and small ranges, and
   * a {@link RangeScan} for others.
   * @throws ProtocolError `Compacted`, `FutureRev`. @throws CorruptionError
   */
  range(query: RangeQuery): RangeResult {
    return this.rangeAt(this, query);
  }

  /**
   * A copy of a key's version at a revision (0: the current one). Undefined when the key did not exist.
   * @throws as `range`
   */
  get(key: ByteString, revision = 0): StoredKeyValue | undefined {
    return this.view.find(key, checkedRevision(this, revision)) ? this.view.copyOfRow() : undefined;
  }

  /** The revisions, version and lease of a key, without its value. Undefined when the key does not exist. */
  head(key: ByteString): KeyMetadata | undefined {
    return this.view.metadata(key, this.state.currentRevision);
  }

  /**
   * Begins the write transaction. It ends with `end()`; only one is open at a time.
   * @param onLeaseChange Called during the changes for each key that moves from one lease to another.
   */
  begin(onLeaseChange?: LeaseChangeListener): WriteTxn {
    return this.txn.start(onLeaseChange);
  }

  /**
   * Refuses reads below `revision` from now on. {@link compactSlice} removes the rows that become
   * unreachable.
   * @throws ProtocolError `Compacted` when the revision was compacted before, `FutureRev` when it is above
   * the current revision.
   */
  compact(revision: number): void {
    assert(!this.txn.isActive, 'a compaction is an entry of its own');
    const { state } = this;
    if (revision <= state.compactRevision) throw ProtocolError.of('Compacted');
    if (revision > state.currentRevision) throw ProtocolError.of('FutureRev');
    // The previous compaction kept rows at its own revision. They are processed again, even if it has not
    // finished.
    if (state.resumeMain === state.compactRevision) state.resumeSub = 0;
    state.compactRevision = revision;
    saveState(this.backend, state);
  }

  /** Continues at a higher revision and compacts there, so that every watcher reads the state again. */
  raise(revision: number, isProvisional: boolean): void {
    assert(Number.isSafeInteger(revision) && revision > this.currentRevision, 'a raised revision is higher');
    this.state.currentRevision = revision;
    this.state.isProvisional = isProvisional;
    this.compact(revision);
  }

  /** The number of versions that compactions removed since the start of the process. */
  get compactedRows(): number {
    return this.compaction.removedRows;
  }

  /** True while a compaction still has rows to process. */
  get compactionPending(): boolean {
    return this.compaction.pending;
  }

  /**
   * Continues the compaction with at most `rows` log rows.
   * @returns true while there is more to do. @throws CorruptionError
   */
  compactSlice(rows: number): boolean {
    return this.compaction.slice(rows);
  }

  /**
   * Computes etcd's HashKV at a revision (0: the current one), in slices.
   * @throws ProtocolError `Compacted`, `FutureRev`
   */
  hashSlices(revision: number): HashScan {
    return new HashScan(this, checkedRevision(this, revision));
  }

  /** Computes {@link hashSlices} in one call. */
  hashKv(revision: number): HashResult {
    const scan = this.hashSlices(revision);
    for (;;) {
      const result = scan.step(Number.MAX_SAFE_INTEGER);
      if (result !== undefined) return result;
    }
  }

  /** Part of {@link WriteTxnStore}. */
  rangeAt(source: RangeSource, query: RangeQuery): RangeResult {
    if (query.bounds.single) return readKeyRange(source, query);
    const scan = new RangeScan(source, query);
    for (;;) {
      const result = scan.step(Number.MAX_SAFE_INTEGER);
      if (result !== undefined) return result;
    }
  }

  /** Part of {@link WriteTxnStore}. */
  commit(revision: number): void {
    const { state } = this;
    assert(revision === state.currentRevision + 1, 'a transaction takes the next revision');
    assert(Number.isSafeInteger(revision), 'a revision is a safe integer');
    assert(state.liveKeys >= 0, 'there are no fewer than no keys');
    assert(state.tombstoneHeads >= 0, 'there are no fewer than no tombstones');
    state.currentRevision = revision;
    saveState(this.backend, state);
  }
}
