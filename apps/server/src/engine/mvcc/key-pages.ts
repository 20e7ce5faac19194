import { type ByteString } from '../backend/backend.js';
import { SortedMap } from '../backend/sorted-map.js';
import { type KeyPage } from './key-page.js';
import { type PageReader } from './page-reader.js';

/** The memory for all pages together. It is taken only as ranges are read. */
const defaultBytesMax = 64 * 1024 * 1024;
/** Pages are evicted in batches, because each new iterator of a Map first skips all entries deleted from its front. */
const fillAfterEviction = 0.95;
/** A page is renewed when so many of its keys have changed at most, and when it has not more rows than this. */
const changedMax = 8;
const renewedRowsMax = 256;
/** A page with fewer rows is cheaper to read again than to read around. */
const smallRows = 8;
/** Bounds the work of one read, however many of the small pages are empty. */
const replacedMax = 128;

/**
 * The pages that ranges have read and may want again, in memory. Those that were not used for the longest time go
 * first.
 *
 * Invariants: no key lies in two pages; every page knows which of its keys have changed since it was read.
 */
export class KeyPages {
  private readonly byStart = new SortedMap<KeyPage>();
  /** The pages with the memory that they are counted with, in the order of their last use. */
  private readonly byUse = new Map<KeyPage, number>();
  private bytes = 0;

  constructor(
    private readonly reader: PageReader,
    private readonly bytesMax = defaultBytesMax,
  ) {}

  /** The page with this key, as it is now. */
  at(key: ByteString): KeyPage | undefined {
    const page = this.find(key);
    if (page === undefined || page.changed.length === 0) return page;
    const renewed = this.reader.renew(page);
    this.forget(page);
    this.keep(renewed);
    return renewed;
  }

  /**
   * Where a read from `from` should stop: at the next page that is worth preserving, or at `to`. It crosses small
   * pages, because each held lock leaves one, and a range over all locks would need a read for every gap between them.
   */
  nextStart(from: ByteString, to: ByteString | undefined): ByteString | undefined {
    if (this.byUse.size === 0) return to;
    const pages = this.byStart.cursor(from, to, false);
    for (let crossed = 0; pages.next(); crossed++) {
      if (crossed === replacedMax || pages.value!.length >= smallRows) return pages.key;
    }
    return to;
  }

  /** Keeps a new page instead of those that begin inside it, and returns their number. No page may cover its start. */
  replace(page: KeyPage): number {
    const inside: KeyPage[] = [];
    for (const pages = this.byStart.cursor(page.from, page.to, false); pages.next();)
      inside.push(pages.value!);
    for (const each of inside) this.remove(each);
    this.keep(page);
    return inside.length;
  }

  /** Keeps a page that a range has used. A new one must not overlap with others. */
  keep(page: KeyPage): void {
    if (!this.forget(page)) this.byStart.set(page.from, page);
    page.trim();
    this.count(page, 0);
  }

  /** Counts the memory of a page anew, if it is kept. It has read values since. */
  recount(page: KeyPage): void {
    if (this.byUse.has(page)) this.keep(page);
  }

  /** Called for each key that is written. */
  changed(key: ByteString): void {
    if (this.byUse.size === 0) return;
    const page = this.find(key);
    if (page === undefined || page.changed.includes(key)) return;
    if (page.changed.length >= changedMax || page.length >= renewedRowsMax) return this.remove(page);
    page.changed.push(key);
    this.count(page, this.byUse.get(page) ?? 0);
  }

  clear(): void {
    for (const page of this.byUse.keys()) this.remove(page);
  }

  /** Records the page's current size, and evicts pages if the cache is too large. */
  private count(page: KeyPage, countedBytes: number): void {
    const { bytes } = page;
    this.byUse.set(page, bytes);
    this.bytes += bytes - countedBytes;
    if (this.bytes <= this.bytesMax) return;
    for (const oldest of this.byUse.keys()) {
      if (this.bytes <= this.bytesMax * fillAfterEviction) return;
      this.remove(oldest);
    }
  }

  private find(key: ByteString): KeyPage | undefined {
    const page = this.byStart.atOrBelow(key);
    return page?.covers(key) === true ? page : undefined;
  }

  private remove(page: KeyPage): void {
    this.forget(page);
    this.byStart.delete(page.from);
  }

  private forget(page: KeyPage): boolean {
    this.bytes -= this.byUse.get(page) ?? 0;
    return this.byUse.delete(page);
  }
}
