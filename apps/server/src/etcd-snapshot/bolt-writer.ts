import { Buffer } from 'node:buffer';
import { writeSync } from 'node:fs';
import { assert } from '../engine/platform/assert.js';
import {
  type BoltRow,
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  headerAt,
  keyBytesMax,
  magic,
  metaAt,
  metaChecksum,
  PageFlag,
  pageHeaderBytes,
  version,
} from './bolt-format.js';

interface Child {
  readonly key: Buffer;
  readonly page: number;
}

/** bbolt panics when it rebalances a node whose parent has no other child. */
const childrenMin = 2;
const freelistPage = 2;

/** Writes a new bbolt file from sorted rows. It holds one page per tree level in memory. */
export class BoltWriter {
  private pageCount = freelistPage + 1;
  private readonly roots = new Map<string, number>();

  /** @param file The descriptor of an empty file. The caller syncs and closes it. */
  constructor(
    private readonly file: number,
    private readonly pageBytes = 4_096,
  ) {}

  /** The keys must ascend, and the rows must stay unchanged until this returns. */
  addBucket(name: string, rows: Iterable<BoltRow>): void {
    this.roots.set(name, this.writeTree(rows, 0));
  }

  finish(): void {
    const buckets = [...this.roots.keys()].sort().map((name) => {
      const value = Buffer.alloc(bucketHeaderBytes);
      value.writeBigUInt64LE(BigInt(this.roots.get(name)!));
      return { key: Buffer.from(name, 'latin1'), value };
    });
    const root = this.writeTree(buckets, bucketFlag);
    this.write(freelistPage, this.newPage(PageFlag.freelist, 0, pageHeaderBytes));
    for (const id of [0, 1]) {
      const page = this.newPage(PageFlag.meta, 0, metaAt.end);
      page.writeUInt32LE(magic, metaAt.magic);
      page.writeUInt32LE(version, metaAt.version);
      page.writeUInt32LE(this.pageBytes, metaAt.pageBytes);
      page.writeBigUInt64LE(BigInt(root), metaAt.root);
      page.writeBigUInt64LE(BigInt(freelistPage), metaAt.freelist);
      page.writeBigUInt64LE(BigInt(this.pageCount), metaAt.pageCount);
      page.writeBigUInt64LE(BigInt(id), metaAt.transaction);
      page.writeBigUInt64LE(metaChecksum(page), metaAt.checksum);
      this.write(id, page);
    }
  }

  /** Returns the root page. */
  private writeTree(rows: Iterable<BoltRow>, flags: number): number {
    const levels: Child[][] = [];
    let leaf: BoltRow[] = [];
    let bytes = pageHeaderBytes;
    for (const row of rows) {
      assert(row.key.length > 0 && row.key.length <= keyBytesMax, 'bbolt supports the length of the key');
      assert((leaf.at(-1)?.key.compare(row.key) ?? -1) < 0, 'the keys of a bucket ascend');
      const size = elementBytes + row.key.length + row.value.length;
      if (bytes + size > this.pageBytes && leaf.length >= childrenMin) {
        this.addChild(levels, 0, this.writeLeaf(leaf, bytes, flags));
        leaf = [];
        bytes = pageHeaderBytes;
      }
      leaf.push(row);
      bytes += size;
    }
    let last = this.writeLeaf(leaf, bytes, flags);
    for (let level = 0; level < levels.length; level++) {
      this.addChild(levels, level, last);
      last = this.writeBranch(levels[level]!);
    }
    return last.page;
  }

  /** A full level keeps its last children, so that its final page also has enough of them. */
  private addChild(levels: Child[][], level: number, child: Child): void {
    const children = (levels[level] ??= []);
    children.push(child);
    if (children.length < 2 * childrenMin || branchBytes(children) <= this.pageBytes) return;
    this.addChild(levels, level + 1, this.writeBranch(children.splice(0, children.length - childrenMin)));
  }

  private writeLeaf(rows: readonly BoltRow[], bytes: number, flags: number): Child {
    const page = this.newPage(PageFlag.leaf, rows.length, bytes);
    let dataAt = pageHeaderBytes + rows.length * elementBytes;
    for (const [index, { key, value }] of rows.entries()) {
      const at = pageHeaderBytes + index * elementBytes;
      page.writeUInt32LE(flags, at);
      page.writeUInt32LE(dataAt - at, at + 4);
      page.writeUInt32LE(key.length, at + 8);
      page.writeUInt32LE(value.length, at + 12);
      dataAt += key.copy(page, dataAt);
      dataAt += value.copy(page, dataAt);
    }
    return { key: rows[0]?.key ?? Buffer.alloc(0), page: this.append(page) };
  }

  private writeBranch(children: readonly Child[]): Child {
    const page = this.newPage(PageFlag.branch, children.length, branchBytes(children));
    let dataAt = pageHeaderBytes + children.length * elementBytes;
    for (const [index, child] of children.entries()) {
      const at = pageHeaderBytes + index * elementBytes;
      page.writeUInt32LE(dataAt - at, at);
      page.writeUInt32LE(child.key.length, at + 4);
      page.writeBigUInt64LE(BigInt(child.page), at + 8);
      dataAt += child.key.copy(page, dataAt);
    }
    return { key: children[0]!.key, page: this.append(page) };
  }

  private newPage(flags: number, count: number, bytes: number): Buffer {
    const pages = Math.ceil(bytes / this.pageBytes);
    const page = Buffer.alloc(pages * this.pageBytes);
    page.writeUInt16LE(flags, headerAt.flags);
    page.writeUInt16LE(count, headerAt.count);
    page.writeUInt32LE(pages - 1, headerAt.overflow);
    return page;
  }

  private append(page: Buffer): number {
    const id = this.pageCount;
    this.pageCount += page.length / this.pageBytes;
    this.write(id, page);
    return id;
  }

  private write(id: number, page: Buffer): void {
    page.writeBigUInt64LE(BigInt(id));
    for (let done = 0; done < page.length;)
      done += writeSync(this.file, page, done, page.length - done, id * this.pageBytes + done);
  }
}

function branchBytes(children: readonly Child[]): number {
  return children.reduce((sum, { key }) => sum + elementBytes + key.length, pageHeaderBytes);
}
