import { type Backend, type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { Change, changesListedMax, type ChangeSet, type LeaseChangeListener } from './change.js';
import { DeleteCursor, type DeleteResult } from './delete-cursor.js';
import { decodeHead, Head, headRowBytesMax, writeHead } from './head-row.js';
import { type HotKeys } from './hot-keys.js';
import { keyValueSize, type StoredKeyValue, writeKeyValue } from './key-value.js';
import { logRowPrefixBytes, logRowPrefixSize, sealLogRow, writeLogRowPrefix } from './log-row.js';
import { type RangeBounds } from './range-bounds.js';
import { type KeyPages } from './key-pages.js';
import { type PageReader } from './page-reader.js';
import { type KeyMetadata, type RangeQuery } from './range-query.js';
import { type RangeResult } from './range-result.js';
import { type RangeSource } from './range-source.js';
import { type ReadView } from './read-view.js';
import { RowArena } from './row-arena.js';
import { ScratchRow } from './scratch-row.js';
import { type StoreState } from './state-row.js';
import { VersionRoots } from './version-chain.js';

/** What the transaction needs from its store. */
export interface WriteTxnStore {
  readonly backend: Backend;
  readonly view: ReadView;
  readonly pages: KeyPages;
  readonly hotKeys: HotKeys;
  readonly reader: PageReader;
  readonly state: StoreState;
  rangeAt(source: RangeSource, query: RangeQuery): RangeResult;
  /** Makes `revision` the current one and stores it. */
  commit(revision: number): void;
}

/** The links of the row being written. */
class Links {
  tombstone = false;
  created = false;
  prevMain = 0;
  prevSub = 0;
  jumpMain = 0;
  jumpSub = 0;
}

const noValue = new Uint8Array(0);

/**
 * The write transaction of a store; only one is open at a time. All its changes get the revision after the
 * current one. Readers of the store see them when the transaction ends; ranges inside the transaction see
 * them at once. A transaction cannot be undone, so everything that may fail is checked before the first
 * change.
 *
 * Invariant: `nextSub` is the number of changes so far.
 */
export class WriteTxn implements RangeSource {
  readonly isWriting = true;
  private isOpen = false;
  private revision = 0;
  private nextSub = 0;
  private changes: Change[] = [];
  private isComplete = true;
  private onLeaseChange: LeaseChangeListener | undefined;
  private readonly arena = new RowArena();
  private readonly headRow = new ScratchRow(headRowBytesMax);
  private readonly newest = new Head();
  private readonly roots = new VersionRoots();
  private readonly links = new Links();

  constructor(private readonly store: WriteTxnStore) {}

  get backend(): Backend {
    return this.store.backend;
  }

  get view(): ReadView {
    return this.store.view;
  }

  get pages(): KeyPages {
    return this.store.pages;
  }

  get hotKeys(): HotKeys {
    return this.store.hotKeys;
  }

  get reader(): PageReader {
    return this.store.reader;
  }

  get compactRevision(): number {
    return this.store.state.compactRevision;
  }

  /**
   * The current revision for ranges inside the transaction: the transaction's own revision after its first
   * change.
   */
  get currentRevision(): number {
    return this.nextSub > 0 ? this.revision : this.store.state.currentRevision;
  }

  get changed(): boolean {
    return this.nextSub > 0;
  }

  get isActive(): boolean {
    return this.isOpen;
  }

  /** Called by the store. */
  start(onLeaseChange: LeaseChangeListener | undefined): this {
    assert(!this.isOpen, 'one write transaction at a time');
    this.isOpen = true;
    this.revision = this.store.state.currentRevision + 1;
    this.nextSub = 0;
    this.changes = [];
    this.isComplete = true;
    this.onLeaseChange = onLeaseChange;
    this.arena.reset();
    return this;
  }

  /**
   * Puts a key. Call {@link get} before to read the version that this put replaces.
   * @param lease The lease to attach the key to; 0n detaches it from its lease.
   */
  put(key: ByteString, value: Uint8Array, lease: bigint): void {
    assert(this.isOpen, 'a put needs an open transaction');
    assert(key.length > 0, 'a key has at least one byte');
    const { newest: head, links, revision } = this;
    const { state } = this.store;
    const existed = this.loadHead(key);
    const live = existed && !head.tombstone;
    const previousLease = live ? head.lease : 0n;
    if (!live) state.liveKeys++;
    if (existed && !live) state.tombstoneHeads--;
    links.tombstone = false;
    links.created = !live;
    head.create = live ? head.create : revision;
    head.version = live ? head.version + 1 : 1;
    head.lease = lease;
    head.tombstone = false;
    this.write(key, value, previousLease);
  }

  /** Deletes one key. @returns false when the key does not exist */
  delete(key: ByteString): boolean {
    assert(this.isOpen, 'a delete needs an open transaction');
    const { newest: head, links } = this;
    if (!this.loadHead(key) || head.tombstone) return false;
    const { state } = this.store;
    const previousLease = head.lease;
    state.liveKeys--;
    state.tombstoneHeads++;
    links.tombstone = true;
    links.created = false;
    head.create = 0;
    head.version = 0;
    head.lease = 0n;
    head.tombstone = true;
    this.write(key, noValue, previousLease);
    return true;
  }

  /** Deletes a range in one call. Use {@link deleteSlices} for ranges of any size. */
  deleteRange(bounds: RangeBounds, wantsPrevious = false): DeleteResult {
    const cursor = this.deleteSlices(bounds, wantsPrevious);
    while (!cursor.step(Number.MAX_SAFE_INTEGER));
    return cursor;
  }

  /** Deletes a range in slices. Meanwhile the store serves reads at the revision before. */
  deleteSlices(bounds: RangeBounds, wantsPrevious = false): DeleteCursor {
    return new DeleteCursor(this, bounds, wantsPrevious);
  }

  /**
   * A copy of the live version of a key, with the transaction's own changes. Undefined when the key does not
   * exist.
   */
  get(key: ByteString): StoredKeyValue | undefined {
    return this.view.find(key, this.currentRevision) ? this.view.copyOfRow() : undefined;
  }

  /**
   * The revisions, version and lease of a key without its value, with the transaction's own changes.
   * Undefined when the key does not exist.
   */
  head(key: ByteString): KeyMetadata | undefined {
    return this.view.metadata(key, this.currentRevision);
  }

  /** @throws ProtocolError `Compacted`, `FutureRev` */
  range(query: RangeQuery): RangeResult {
    return this.store.rangeAt(this, query);
  }

  /** Only for a store whose rows are about to be replaced. */
  abandon(): void {
    this.isOpen = false;
  }

  /** Ends the transaction. If it changed anything, the revision increases by one. */
  end(): ChangeSet {
    assert(this.isOpen, 'a transaction ends once');
    this.isOpen = false;
    this.onLeaseChange = undefined;
    if (this.nextSub > 0) this.store.commit(this.revision);
    const { changes, isComplete } = this;
    return { revision: this.store.state.currentRevision, count: this.nextSub, changes, isComplete };
  }

  /**
   * Loads the key's head and roots, and the link to the newest version. @returns false when there is no row
   */
  private loadHead(key: ByteString): boolean {
    const { newest: head, roots, links } = this;
    this.view.damage.checkKey(key);
    const row = this.backend.get('head', key);
    if (row === undefined) {
      roots.clear();
      links.prevMain = 0;
      links.prevSub = 0;
      return false;
    }
    decodeHead(row, head, roots);
    links.prevMain = head.mod;
    links.prevSub = head.sub;
    return true;
  }

  /** Writes the log row and the head row of the change that `newest` and `links` describe. */
  private write(key: ByteString, value: Uint8Array, previousLease: bigint): void {
    const { newest: head, roots, links, revision, arena } = this;
    const sub = this.nextSub++;
    roots.push(revision, sub, this.compactRevision);
    const jumps = roots.ranks[0] > 0 && roots.length > 1;
    links.jumpMain = jumps ? roots.mains[1] : 0;
    links.jumpSub = jumps ? roots.subs[1] : 0;
    head.mod = revision;
    head.sub = sub;
    const { create, version, lease } = head;
    const mod = head.tombstone ? 0 : revision;
    if (!this.isComplete) arena.reset();
    arena.reserve(logRowPrefixSize(links, revision) + keyValueSize(key, create, mod, version, value, lease));
    const { buffer, at: start } = arena;
    const kvStart = writeLogRowPrefix(buffer, start, links, revision);
    const end = writeKeyValue(buffer, kvStart, key, create, mod, version, value, lease);
    arena.at = end;
    const row = arena.view(start, end);
    sealLogRow(row, arena.view(start + logRowPrefixBytes, end), revision, sub);
    this.backend.appendLog(revision, sub, row);
    this.writeHead(key);
    if (previousLease !== lease) this.onLeaseChange?.(key, previousLease, lease);
    this.list(key, sub, previousLease, kvStart, end);
  }

  private writeHead(key: ByteString): void {
    const { newest, roots, headRow } = this;
    const end = writeHead(headRow.buffer, 0, newest, roots);
    assert(end <= headRowBytesMax, 'a head row has a bounded length');
    this.backend.put('head', key, headRow.row(end));
    this.pages.changed(key);
    this.hotKeys.changed(key);
  }

  private list(key: ByteString, sub: number, previousLease: bigint, start: number, end: number): void {
    if (!this.isComplete) return;
    if (sub >= changesListedMax) {
      this.isComplete = false;
      this.changes = [];
      return;
    }
    const { newest: head, links, arena } = this;
    this.changes.push(
      new Change(
        key,
        sub,
        head.tombstone,
        links.created,
        head.lease,
        previousLease,
        links.prevMain,
        links.prevSub,
        arena.buffer,
        start,
        end,
      ),
    );
  }
}
