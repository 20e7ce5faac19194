import { ProtocolError } from '@conclave/protocol';
import { type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { type KeyPage } from './key-page.js';
import { KvParts } from './kv-parts.js';
import { LastKeys } from './last-keys.js';
import { isEmptyRange } from './range-bounds.js';
import { hasFilter, passesFilter, type RangeQuery, SortOrder, SortTarget } from './range-query.js';
import { RangeResult } from './range-result.js';
import { CandidateSort } from './range-sort.js';
import { checkedRevision, type RangeSource } from './range-source.js';

/** The limit of head rows in one page. A write makes its page be copied, so pages are small. */
const pageRows = 128;
/** One scan keeps no more new pages than these, so that a long one does not displace all others. */
const keptPagesMax = 64;

/**
 * Runs one Range over many keys in slices. All slices read at the revision that was chosen when the scan was
 * made. Writes, flushes and compactions may happen between slices. If the revision is compacted meanwhile,
 * the scan ends with `Compacted`.
 *
 * The scan goes through pages of keys in ascending order, whatever the order of the result. A page that is in memory
 * and holds at the revision is used as it is; others are read. Values are read only for the keys in the result, or to
 * sort by value.
 *
 * Invariants: `revision` <= the store's current revision. Everything before `from` was counted, unless the query is
 * `uncounted` and the limit has cut.
 */
export class RangeScan {
  private readonly result = new KvParts();
  /** Set when the result is sorted by another field than the key. */
  private readonly sort: CandidateSort | undefined;
  /** Set when the result is in descending order of keys. */
  private readonly lastKeys: LastKeys | undefined;
  private readonly isFiltered: boolean;
  private readonly wantsAllValues: boolean;
  /** How many more matches the scan may take. */
  private room: number;
  private from: ByteString;
  private readonly to: ByteString | undefined;
  private isScanned: boolean;
  private count = 0;
  private more = false;
  private isCut = false;
  private keptPages = 0;
  /** The position of the next sorted candidate. */
  private fetched = 0;
  /** The rows that the present slice may still process, or that the last one has left. */
  left = 0;
  /** The revision to read at. */
  private readonly revision: number;
  private readonly revisionAtStart: number;

  /** @throws ProtocolError `Compacted`, `FutureRev` */
  constructor(
    private readonly source: RangeSource,
    private readonly query: RangeQuery,
  ) {
    this.revision = checkedRevision(source, query.revision ?? 0);
    this.revisionAtStart = source.currentRevision;
    const { bounds, sortOrder = SortOrder.None, sortTarget = SortTarget.Key, limit = 0 } = query;
    source.view.damage.checkRange(bounds);
    this.from = bounds.from;
    this.to = bounds.to;
    this.isScanned = isEmptyRange(bounds);
    this.isFiltered = hasFilter(query);
    const descends = sortOrder === SortOrder.Descend;
    const limited = limit > 0 ? limit : Number.POSITIVE_INFINITY;
    this.wantsAllValues =
      sortTarget === SortTarget.Value || (query.keysOnly !== true && limited === Number.POSITIVE_INFINITY);
    this.room = limited;
    if (sortTarget !== SortTarget.Key) {
      // Without a sort order the limit applies in key order, before sorting by `sortTarget`: etcd fetches
      // limit + 1 keys and sorts those.
      const isPrecut = sortOrder === SortOrder.None && !this.isFiltered;
      this.room = isPrecut ? limited + 1 : Number.POSITIVE_INFINITY;
      this.sort = new CandidateSort(sortTarget, descends, limited);
    } else if (descends) {
      this.room = Number.POSITIVE_INFINITY;
      this.lastKeys = new LastKeys(limited);
    }
  }

  /**
   * Processes about `rows` rows at most.
   * @returns The result, or undefined when there is more to do.
   * @throws ProtocolError `Compacted` when the revision was compacted meanwhile. @throws CorruptionError
   */
  step(rows: number): RangeResult | undefined {
    assert(rows > 0, 'a slice has at least one row');
    if (this.revision < this.source.compactRevision) throw ProtocolError.of('Compacted');
    this.left = rows;
    while (!this.isScanned) {
      if (this.left <= 0) return undefined;
      this.visitPage();
    }
    if (this.query.countOnly !== true && !(this.takeSorted() && this.takeLastKeys())) return undefined;
    return new RangeResult(this.result, this.count, this.more, this.revisionAtStart);
  }

  /** Visits the keys of the range that lie in the next page. */
  private visitPage(): void {
    const { to, from } = this;
    const { pages } = this.source;
    const known = pages.at(from);
    const holds = known !== undefined && known.since <= this.revision;
    const page = holds ? known : this.readPage(known === undefined ? pages.nextStart(from, to) : to);
    const first = from <= page.from ? 0 : page.place(from);
    const isLast = page.to === undefined || (to !== undefined && to <= page.to);
    const last = to === undefined || page.to === to || !isLast ? page.length : page.place(to);
    const end = this.query.countOnly === true || this.isCut ? last : this.select(page, first, last);
    if (end < last) this.from = page.metadata(end).key;
    else if (isLast) this.isScanned = true;
    else this.from = page.to;
    this.left--;
    this.count += end - first;
    if (holds) pages.keep(page);
    else if (known === undefined && this.isWorthKeeping(page)) this.left -= pages.replace(page);
  }

  private readPage(to: ByteString | undefined): KeyPage {
    const { reader } = this.source;
    const wanted = this.query.uncounted === true && !this.isFiltered ? this.room + 1 : pageRows;
    const page = reader.read(this.from, to, this.revision, Math.min(this.left, wanted, pageRows));
    this.left -= reader.visited;
    return page;
  }

  /** An uncounted scan is a part of a long one, which others follow. */
  private isWorthKeeping(page: KeyPage): boolean {
    if (this.query.uncounted === true || page.since > this.revision) return false;
    // A lock reads its queue as it joins. Without even a tombstone the name is new, and most are never used again.
    if (this.source.isWriting === true && this.source.reader.visited === 0) return false;
    return this.keptPages++ < keptPagesMax;
  }

  /**
   * Takes those rows from `first` on that the query selects. Returns the row at which to go on: `last`, or an earlier
   * one when values are large.
   */
  private select(page: KeyPage, first: number, last: number): number {
    if (!this.isFiltered) return this.take(page, first, last);
    for (let row = first; row < last && !this.isCut; row++) {
      if (this.left <= 0 && row > first) return row;
      this.left--;
      if (passesFilter(page.metadata(row), this.query)) this.take(page, row, row + 1);
    }
    return last;
  }

  /** Takes rows as far as the limit allows. Returns the row at which to go on. */
  private take(page: KeyPage, first: number, last: number): number {
    const wanted = Math.min(last, first + this.room);
    const end = wanted === first ? first : this.add(page, first, wanted);
    this.room -= end - first;
    if (end < wanted || end === last) return end;
    this.isCut = true;
    this.more = true;
    if (this.query.uncounted === true) this.isScanned = true;
    return last;
  }

  /** Adds at least one row to the result, or to the candidates for it. Returns the row behind them. */
  private add(page: KeyPage, first: number, last: number): number {
    if (this.sort !== undefined) return this.addCandidates(this.sort, page, first, last);
    if (this.lastKeys !== undefined) this.lastKeys.add(page, first, last);
    else if (this.query.keysOnly === true) this.result.add(page.rows.keys, first, last);
    else return this.addValues(this.result, page, first, last);
    return last;
  }

  private addCandidates(sort: CandidateSort, page: KeyPage, first: number, last: number): number {
    const values = new KvParts();
    const end = this.wantsAllValues ? this.addValues(values, page, first, last) : last;
    const kvs = sort.target === SortTarget.Value ? values.entries() : undefined;
    for (let row = first; row < end; row++) sort.add(page, row, kvs?.[row - first]);
    this.left -= end - first;
    return end;
  }

  private addValues(target: KvParts, page: KeyPage, first: number, last: number): number {
    const { view } = this.source;
    const before = view.work;
    const end = page.addValues(target, view, first, last);
    this.left -= view.work - before;
    return end;
  }

  /** Adds the sorted candidates to the result. Returns false when there is more to do. */
  private takeSorted(): boolean {
    const { sort } = this;
    if (sort === undefined) return true;
    while (!sort.isSorted) {
      if (this.left <= 0) return false;
      this.left -= sort.step(this.left);
    }
    while (this.fetched < sort.result.length) {
      if (this.left <= 0) return false;
      const { page, row } = sort.result[this.fetched++];
      this.addOne(page, row);
    }
    this.more = sort.wasCut;
    return true;
  }

  /** Adds the last keys to the result, the greatest first. Returns false when there is more to do. */
  private takeLastKeys(): boolean {
    const { lastKeys } = this;
    if (lastKeys === undefined) return true;
    for (;;) {
      if (this.left <= 0) return false;
      const part = lastKeys.take();
      if (part === undefined) break;
      const { page, first, last } = part;
      if (this.query.keysOnly !== true) {
        // The page has the values for the next range then, too.
        this.addValues(new KvParts(), page, first, last);
        this.source.pages.recount(page);
      }
      let row = last;
      do this.addOne(page, --row);
      while (row > first && this.left > 0);
      if (row > first) lastKeys.giveBack({ page, first, last: row });
    }
    this.more = lastKeys.wasCut;
    return true;
  }

  private addOne(page: KeyPage, row: number): void {
    const { result } = this;
    const { view } = this.source;
    this.left--;
    if (this.query.keysOnly === true) return result.add(page.rows.keys, row, row + 1);
    if (page.addKnownValue(result, row)) return;
    const before = view.work;
    page.read(view, row);
    result.copy(view.row);
    this.left -= view.work - before;
  }
}
