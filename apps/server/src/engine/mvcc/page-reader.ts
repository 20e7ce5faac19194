import { type Backend, type ByteString } from '../backend/backend.js';
import { decodeHead, Head } from './head-row.js';
import { StoredKeyValue } from './key-value.js';
import { KeyPage } from './key-page.js';
import { KvBlock } from './kv-block.js';
import { PageRows } from './page-rows.js';
import { type KeyMetadata } from './range-query.js';
import { type ReadView } from './read-view.js';
import { VersionRoots } from './version-chain.js';

/** A key that a scan has found. One array of them is reused for all pages. */
class FoundKey implements KeyMetadata {
  key: ByteString = '';
  mod = 0;
  sub = 0;
  create = 0;
  version = 0;
  lease = 0n;
  /** True when `mod` and `sub` are those of a version after the revision, where the search for the right one begins. */
  isNewer = false;
}

/** Reads pages from the backend. */
export class PageReader {
  /** The number of head rows that the last page took. */
  visited = 0;
  private readonly found: FoundKey[] = [];
  private used = 0;
  private since = 0;
  private readonly head = new Head();
  private readonly roots = new VersionRoots();

  constructor(
    private readonly backend: Backend,
    private readonly view: ReadView,
  ) {}

  /** Reads the page that begins at `from`. It ends at `to`, or earlier, after `rowsMax` head rows. */
  read(from: ByteString, to: ByteString | undefined, revision: number, rowsMax: number): KeyPage {
    let lastKey: ByteString = '';
    this.visited = 0;
    this.used = 0;
    this.since = 0;
    try {
      this.backend.scan('head', from, to, {}, (key, row) => {
        lastKey = key;
        this.visit(key, row, revision);
        return ++this.visited < rowsMax;
      });
    } catch (error) {
      throw this.view.damage.report(error);
    }
    return this.pageOf(from, this.visited < rowsMax ? to : `${lastKey}\0`, revision);
  }

  /** A page like this one, after the changes of its keys. Only these are read. */
  renew(page: KeyPage): KeyPage {
    const { head, view } = this;
    const rows = new PageRows();
    const known = page.allValues;
    const values = known === undefined ? undefined : new KvBlock(known.byteLength);
    let { since } = page;
    let next = 0;
    const copyUntil = (end: number): void => {
      rows.addRows(page.rows, next, end);
      if (known !== undefined) values?.appendEntries(known, next, end);
      next = end;
    };
    for (const key of page.changed.sort()) {
      copyUntil(page.place(key));
      if (next < page.length && page.metadata(next).key === key) next++;
      const stored = this.backend.get('head', key);
      if (stored === undefined) continue;
      decodeHead(stored, head);
      since = Math.max(since, head.mod);
      if (head.tombstone) continue;
      const { create, mod, version, lease, sub } = head;
      rows.add({ key, create, mod, version, lease }, sub);
      if (values === undefined) continue;
      view.read(mod, sub);
      values.append(view.row.bytes, view.row.keyValueStart, view.row.keyValueEnd);
    }
    copyUntil(page.length);
    return new KeyPage(page.from, page.to, since, rows, values);
  }

  private visit(key: ByteString, stored: Uint8Array, revision: number): void {
    const { head, roots } = this;
    decodeHead(stored, head);
    const row = (this.found[this.used] ??= new FoundKey());
    row.key = key;
    row.isNewer = head.mod > revision;
    if (row.isNewer) {
      this.since = Infinity;
      decodeHead(stored, head, roots);
      const start = roots.searchStart(revision);
      if (start < 0) return;
      row.mod = roots.mains[start];
      row.sub = roots.subs[start];
    } else {
      this.since = Math.max(this.since, head.mod);
      if (head.tombstone) return;
      row.mod = head.mod;
      row.sub = head.sub;
      row.create = head.create;
      row.version = head.version;
      row.lease = head.lease;
    }
    this.used++;
  }

  private pageOf(from: ByteString, to: ByteString | undefined, revision: number): KeyPage {
    const rows = new PageRows();
    for (let at = 0; at < this.used; at++) {
      const found = this.found[at];
      if (!found.isNewer || this.findOlder(found, revision)) rows.add(found, found.sub);
    }
    return new KeyPage(from, to, this.since, rows);
  }

  /**
   * Replaces a version that is newer than the revision by the version at the revision. Returns false when the
   * key did not exist then.
   */
  private findOlder(found: FoundKey, revision: number): boolean {
    const { view } = this;
    if (!view.findOlder(found.mod, found.sub, revision)) return false;
    const { row } = view;
    const kv = new StoredKeyValue(row.bytes, row.keyValueStart, row.keyValueEnd);
    found.mod = kv.mod;
    found.sub = row.sub;
    found.create = kv.create;
    found.version = kv.version;
    found.lease = kv.lease;
    return true;
  }
}
