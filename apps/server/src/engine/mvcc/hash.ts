import { Buffer } from 'node:buffer';
import { ProtocolError } from '@conclave/protocol';
import { type Backend } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { crc32c } from '../platform/table-crc.js';
import { Head, decodeHead } from './head-row.js';
import { keyOfKeyValue } from './key-value.js';
import { decodeLogRow, LogRow } from './log-row.js';
import { type RangeSource } from './range-source.js';
import { VersionRoots } from './version-chain.js';

/** The parts of a store that a running hash needs. */
interface HashSource extends RangeSource {
  readonly backend: Backend;
}

/** The answer to HashKV. */
export interface HashResult {
  readonly hash: number;
  /** The compact revision at which the hash was computed; -1 before the first compaction. */
  readonly compactRevision: number;
  /** The hash covers the changes up to this revision. */
  readonly hashRevision: number;
}

/**
 * A row at or below the compact revision. It counts only if its key had this version at the hash revision,
 * which has to be looked up.
 */
interface OldRow {
  readonly main: number;
  readonly sub: number;
  /** The row's key and value as etcd stores them. */
  readonly bytes: Buffer;
  readonly key: string;
}

const bucketName = Buffer.from('key', 'latin1');
const batchRows = 512;
/** The limit of bytes in a batch, so that large values do not make it slow. */
const batchBytes = 512 * 1024;
const underscore = 0x5f;
const tombstoneMark = 0x74;
const revisionBytes = 17;

/**
 * etcd's HashKV, in slices: CRC-32C over the name of etcd's bucket, then over key and value of each revision
 * up to the requested one, as etcd stores them (key: main u64 `_` sub u64, and `t` for a tombstone; value:
 * the KeyValue).
 *
 * The hash leaves out tombstones up to the compact revision C, and other revisions up to C that a compaction
 * at the requested revision would drop. So it depends only on the replicated state, not on the progress of a
 * member's compaction. There is one special case. When no key exists at the requested revision, etcd leaves
 * nothing out. Here the hash then covers what a finished compaction to C leaves, which is the same without
 * depending on the progress.
 *
 * A compaction in the meantime restarts the scan, because other rows are then left out.
 */
export class HashScan {
  private compactRevision: number;
  private main = 0;
  private sub = 0;
  private isDone = false;
  private hash = 0;
  /** The hash for the case that no key exists at the revision. */
  private hashIfEmpty = 0;
  private isAnyAlive = false;
  private readonly row = new LogRow();
  private readonly head = new Head();
  private readonly roots = new VersionRoots();
  private readonly revisionKey = Buffer.alloc(revisionBytes + 1);

  constructor(
    private readonly source: HashSource,
    private readonly revision: number,
  ) {
    this.compactRevision = source.compactRevision;
    this.restart();
  }

  /**
   * Processes about `rows` rows, in batches of 512 rows or half a megabyte each.
   * @returns The result, or undefined when there is more to do.
   * @throws ProtocolError `Compacted` when the revision was compacted meanwhile. @throws CorruptionError
   */
  step(rows: number): HashResult | undefined {
    assert(rows > 0, 'a slice has at least one row');
    if (this.source.compactRevision !== this.compactRevision) this.restart();
    for (let left = rows; !this.isDone; left -= batchRows) {
      if (left <= 0) return undefined;
      this.hashBatch(Math.min(left, batchRows));
    }
    const hash = this.isAnyAlive ? this.hash : this.hashIfEmpty;
    return { hash, compactRevision: this.compactRevision, hashRevision: this.revision };
  }

  private restart(): void {
    this.compactRevision = this.source.compactRevision;
    if (this.revision < this.compactRevision) throw ProtocolError.of('Compacted');
    this.main = 0;
    this.sub = 0;
    this.isDone = false;
    this.isAnyAlive = false;
    this.hash = crc32c(0, bucketName);
    this.hashIfEmpty = this.hash;
  }

  private hashBatch(rows: number): void {
    const old: OldRow[] = [];
    let visited = 0;
    let bytesLeft = batchBytes;
    let hasMore = false;
    const from = { main: this.main, sub: this.sub };
    // A batch ends at the compact revision. So the rows in `old` are hashed before everything above it.
    const isOldPart = this.main <= this.compactRevision;
    const end = isOldPart ? this.compactRevision + 1 : this.revision + 1;
    this.source.backend.scanLog(from, { main: end, sub: 0 }, (main, sub, bytes) => {
      if (visited === rows || bytesLeft <= 0) {
        this.main = main;
        this.sub = sub;
        hasMore = true;
        return false;
      }
      visited++;
      bytesLeft -= bytes.length;
      decodeLogRow(bytes, main, sub, this.row);
      this.visit(old);
      return true;
    });
    if (!hasMore) {
      this.main = end;
      this.sub = 0;
      this.isDone = end > this.revision;
    }
    for (const row of old) this.settle(row);
  }

  /**
   * Rows above C are hashed at once. Rows up to C come before them in the hash, and wait in `old` until their
   * key was looked up.
   */
  private visit(old: OldRow[]): void {
    const { row } = this;
    const { main, sub, bytes, keyValueStart: start, keyValueEnd: end } = row;
    const isOld = main <= this.compactRevision;
    if (isOld && row.tombstone) return;
    if (isOld || (!this.isAnyAlive && !row.tombstone)) {
      const copy = isOld ? Buffer.from(bytes.subarray(start, end)) : Buffer.alloc(0);
      old.push({ main, sub, bytes: copy, key: keyOfKeyValue(bytes, start, end) });
    }
    if (!isOld) this.add(main, sub, row.tombstone, bytes, start, end);
  }

  private settle({ main, sub, bytes, key }: OldRow): void {
    const isNewest = this.isVersionAt(key, main, sub, this.revision);
    if (isNewest) this.isAnyAlive = true;
    if (main > this.compactRevision) return;
    if (isNewest) this.add(main, sub, false, bytes, 0, bytes.length);
    else if (!this.isAnyAlive && this.isVersionAt(key, main, sub, this.compactRevision)) {
      this.hashIfEmpty = this.addTo(this.hashIfEmpty, main, sub, false, bytes, 0, bytes.length);
    }
  }

  /** True when (main, sub) is the live version of `key` at `revision`. */
  private isVersionAt(key: string, main: number, sub: number, revision: number): boolean {
    const { backend, view } = this.source;
    const { head, roots } = this;
    const stored = backend.get('head', key);
    if (stored === undefined) return false;
    decodeHead(stored, head, roots);
    if (head.mod <= revision) return head.mod === main && head.sub === sub;
    const start = roots.searchStart(revision);
    if (start < 0 || !view.findOlder(roots.mains[start], roots.subs[start], revision)) return false;
    return view.row.main === main && view.row.sub === sub;
  }

  private add(
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.hash = this.addTo(this.hash, main, sub, tombstone, bytes, start, end);
    if (!this.isAnyAlive)
      this.hashIfEmpty = this.addTo(this.hashIfEmpty, main, sub, tombstone, bytes, start, end);
  }

  private addTo(
    hash: number,
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    const { revisionKey } = this;
    revisionKey.writeUInt32BE(Math.floor(main / 0x1_0000_0000), 0);
    revisionKey.writeUInt32BE(main >>> 0, 4);
    revisionKey[8] = underscore;
    revisionKey.writeUInt32BE(0, 9);
    revisionKey.writeUInt32BE(sub, 13);
    revisionKey[revisionBytes] = tombstoneMark;
    const withKey = crc32c(hash, revisionKey, 0, tombstone ? revisionBytes + 1 : revisionBytes);
    return crc32c(withKey, bytes, start, end);
  }
}
