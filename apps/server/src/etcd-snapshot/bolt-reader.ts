import { Buffer } from 'node:buffer';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import {
  type BoltRow,
  bucketFlag,
  bucketHeaderBytes,
  damagedSnapshot,
  elementBytes,
  headerAt,
  magic,
  metaAt,
  metaChecksum,
  PageFlag,
  pageHeaderBytes,
  version,
} from './bolt-format.js';

interface Meta {
  readonly pageBytes: number;
  readonly root: number;
  readonly pageCount: number;
  readonly transaction: bigint;
}

interface Element extends BoltRow {
  readonly isBucket: boolean;
}

/** The pages that a scan may still read. A tree visits each page once, so a cycle exhausts them. */
interface Budget {
  pages: number;
}

const pageSizes = [512, 1_024, 2_048, 4_096, 8_192, 16_384, 32_768, 65_536];
const depthMax = 64;
/** A page holds a few values, and etcd's requests are limited to a few MiB each. */
const nodeBytesMax = 512 * 1024 * 1024;

/**
 * Reads the top-level buckets of a bbolt file. A scan holds one page per tree level in memory. Every offset
 * is checked, and any damage throws EtcdSnapshotError.
 */
export class BoltReader {
  /** The bytes of the pages that were read so far, for progress reports. */
  bytesRead = 0;
  private readonly meta: Meta;
  private readonly buckets = new Map<string, Buffer>();

  private constructor(
    readonly path: string,
    private readonly file: number,
  ) {
    this.meta = this.newestMeta();
    const { size } = fstatSync(file);
    if (size < this.bytes) this.fail(`it is truncated to ${size} of ${this.bytes} bytes`);
    for (const { key, value, isBucket } of this.scan(this.meta.root)) {
      if (!isBucket || value.length < bucketHeaderBytes) this.fail('its list of buckets is invalid');
      this.buckets.set(key.toString('latin1'), value);
    }
  }

  static open(path: string): BoltReader {
    const file = openSync(path, 'r');
    try {
      return new BoltReader(path, file);
    } catch (error) {
      closeSync(file);
      throw error;
    }
  }

  /** The size of all pages, including free ones. */
  get bytes(): number {
    return this.meta.pageCount * this.meta.pageBytes;
  }

  get bucketNames(): string[] {
    return [...this.buckets.keys()];
  }

  /** The rows of a bucket in key order; none if it does not exist. They stay valid after the scan. */
  *rows(name: string): Generator<BoltRow> {
    const bucket = this.buckets.get(name);
    if (bucket === undefined) return;
    const root = Number(bucket.readBigUInt64LE(0));
    let previous: Buffer | undefined;
    for (const row of root === 0 ? this.leaf(bucket.subarray(bucketHeaderBytes)) : this.scan(root)) {
      if (row.isBucket) this.fail(`bucket "${name}" contains another bucket`);
      if (previous !== undefined && previous.compare(row.key) >= 0)
        this.fail(`the keys of bucket "${name}" are out of order`);
      previous = row.key;
      yield row;
    }
  }

  /** A small bucket whose keys are names. */
  namedRows(name: string): Map<string, Buffer> {
    return new Map([...this.rows(name)].map(({ key, value }) => [key.toString('latin1'), value]));
  }

  close(): void {
    closeSync(this.file);
  }

  fail(reason: string): never {
    throw damagedSnapshot(this.path, reason);
  }

  /** As in bbolt, one valid meta page is enough. Without the first, the page size has to be guessed. */
  private newestMeta(): Meta {
    const first = this.readMeta(0);
    const second = (first === undefined ? pageSizes : [first.pageBytes])
      .map((offset) => this.readMeta(offset))
      .find((meta) => meta !== undefined);
    const newest = second !== undefined && second.transaction > (first?.transaction ?? -1n) ? second : first;
    return newest ?? this.fail('it has no valid bbolt header');
  }

  private readMeta(offset: number): Meta | undefined {
    const page = Buffer.alloc(metaAt.end);
    readSync(this.file, page, 0, page.length, offset);
    const pageBytes = page.readUInt32LE(metaAt.pageBytes);
    const isValid =
      page.readUInt32LE(metaAt.magic) === magic &&
      page.readUInt32LE(metaAt.version) === version &&
      page.readBigUInt64LE(metaAt.checksum) === metaChecksum(page) &&
      pageSizes.includes(pageBytes);
    if (!isValid) return undefined;
    return {
      pageBytes,
      root: Number(page.readBigUInt64LE(metaAt.root)),
      pageCount: Number(page.readBigUInt64LE(metaAt.pageCount)),
      transaction: page.readBigUInt64LE(metaAt.transaction),
    };
  }

  private *scan(root: number): Generator<Element> {
    for (const page of this.leaves(root, 0, { pages: this.meta.pageCount })) yield* this.leaf(page);
  }

  private *leaves(id: number, depth: number, budget: Budget): Generator<Buffer> {
    const page = this.readPage(id);
    budget.pages -= page.length / this.meta.pageBytes;
    if (depth > depthMax || budget.pages < 0) this.fail('its pages form a cycle');
    if (page.readUInt16LE(headerAt.flags) !== PageFlag.branch) return yield page;
    const end = this.elementsEnd(page);
    if (end === pageHeaderBytes) this.fail(`branch page ${id} is empty`);
    for (let at = pageHeaderBytes; at < end; at += elementBytes)
      yield* this.leaves(Number(page.readBigUInt64LE(at + 8)), depth + 1, budget);
  }

  private leaf(page: Buffer): Element[] {
    if (page.length < pageHeaderBytes || page.readUInt16LE(headerAt.flags) !== PageFlag.leaf)
      this.fail('a tree contains a page of the wrong type');
    const elements: Element[] = [];
    const end = this.elementsEnd(page);
    for (let at = pageHeaderBytes, used = end; at < end; at += elementBytes) {
      const keyAt = at + page.readUInt32LE(at + 4);
      const valueAt = keyAt + page.readUInt32LE(at + 8);
      const valueEnd = valueAt + page.readUInt32LE(at + 12);
      if (keyAt < used || valueEnd > page.length) this.fail('a row lies outside its place in a page');
      used = valueEnd;
      const isBucket = (page.readUInt32LE(at) & bucketFlag) !== 0;
      elements.push({
        key: page.subarray(keyAt, valueAt),
        value: page.subarray(valueAt, valueEnd),
        isBucket,
      });
    }
    return elements;
  }

  private elementsEnd(page: Buffer): number {
    const end = pageHeaderBytes + page.readUInt16LE(headerAt.count) * elementBytes;
    return end <= page.length ? end : this.fail('a page has more elements than fit in it');
  }

  /** Includes the overflow pages. */
  private readPage(id: number): Buffer {
    const first = this.readPages(id, 1);
    if (Number(first.readBigUInt64LE(0)) !== id) this.fail(`page ${id} has the wrong id`);
    const overflow = first.readUInt32LE(headerAt.overflow);
    const page = overflow === 0 ? first : this.readPages(id, overflow + 1);
    this.bytesRead += page.length;
    return page;
  }

  private readPages(id: number, count: number): Buffer {
    const { pageBytes, pageCount } = this.meta;
    if (id < 2 || id + count > pageCount) this.fail(`page ${id} is outside the database`);
    if (count * pageBytes > nodeBytesMax) this.fail(`page ${id} is larger than 512 MiB`);
    const pages = Buffer.allocUnsafe(count * pageBytes);
    if (readSync(this.file, pages, 0, pages.length, id * pageBytes) < pages.length)
      this.fail(`it ends within page ${id}`);
    return pages;
  }
}
