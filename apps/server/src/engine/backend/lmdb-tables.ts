import {
  type Database,
  type Key,
  open,
  type RootDatabase,
  type RootDatabaseOptionsWithPath,
  type Transaction,
} from 'lmdb';
import { type ByteString } from './backend.js';
import { asBackendError, damagedFile } from './lmdb-error.js';
import { tableNames } from './schema.js';
import { reserveForOpen, reserveSmallWrite } from './space-probe.js';

/** Reads within a given transaction. The types of the lmdb package lack this option. */
interface SnapshotReads<K> {
  getBinaryFast(key: K, options?: { readonly transaction: ReadTransaction }): Uint8Array | undefined;
}

/** A database of the file, by byte strings. */
export type Rows = Database<Uint8Array, ByteString> & SnapshotReads<ByteString>;
/** The log, with keys [main, sub]. The key that a scan returns is valid until its next row. */
export type LogRows = Database<Uint8Array, number[]> & SnapshotReads<number[]>;
/** A read transaction, which sees a fixed state of the file. */
export type ReadTransaction = Transaction;

/** The parts of lmdb's key buffers that are used here. */
interface KeyBuffer {
  readonly length: number;
  [index: number]: number;
  write(key: string, at: number, encoding: 'latin1'): number;
  toString(encoding: 'latin1', start: number, end: number): string;
}

/**
 * Encodes byte strings as keys. When the buffer is too small, the RangeError makes lmdb call again with a
 * larger one.
 */
const byteStringKeys = {
  writeKey(key: ByteString, target: KeyBuffer, start: number): number {
    if (start + key.length > target.length) throw new RangeError('the key does not fit');
    target.write(key, start, 'latin1');
    return start + key.length;
  },
  readKey(source: KeyBuffer, start: number, end: number): ByteString {
    return source.toString('latin1', start, end);
  },
};

const logKeyBytes = 12;
const positionRead = [0, 0];

/** Encodes log positions as keys: main u64 big endian, sub u32 big endian. */
const positionKeys = {
  writeKey(position: readonly number[], target: KeyBuffer, start: number): number {
    if (start + logKeyBytes > target.length) throw new RangeError('the key does not fit');
    writeUint32(target, start, Math.floor(position[0] / 0x1_0000_0000));
    writeUint32(target, start + 4, position[0]);
    writeUint32(target, start + 8, position[1]);
    return start + logKeyBytes;
  },
  readKey(source: KeyBuffer, start: number): number[] {
    positionRead[0] = readUint32(source, start) * 0x1_0000_0000 + readUint32(source, start + 4);
    positionRead[1] = readUint32(source, start + 8);
    return positionRead;
  },
};

function writeUint32(target: KeyBuffer, at: number, value: number): void {
  target[at] = value >>> 24;
  target[at + 1] = (value >>> 16) & 255;
  target[at + 2] = (value >>> 8) & 255;
  target[at + 3] = value & 255;
}

function readUint32(source: KeyBuffer, at: number): number {
  return ((source[at] << 24) | (source[at + 1] << 16) | (source[at + 2] << 8) | source[at + 3]) >>> 0;
}

/**
 * Encodes values, which are bytes or {@link PlacedBytes}. A value that is read is a view of lmdb's buffer,
 * valid until the next call.
 */
const byteValues = { encode: (value: Uint8Array): Uint8Array => value, decode: viewOf };

/**
 * The bytes of the last value that was read. lmdb sets the property `length` of its one buffer, but the
 * methods of a typed array ignore that, so a view is made.
 */
export function viewOf(buffer: Uint8Array): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}

/**
 * A value to write: the bytes between `start` and `end` of `buffer`. lmdb's own encoders return values in
 * this form. One object serves for many rows, because making a view of each would cost as much as writing it.
 */
export class PlacedBytes {
  start = 0;
  end = 0;
  /** lmdb keeps the address of `buffer` here. */
  address = 0;

  constructor(readonly buffer: ArrayBuffer) {}

  asValue(): Uint8Array {
    return this as unknown as Uint8Array;
  }
}

export interface LmdbOptions {
  readonly path: string;
  /**
   * The address space that is reserved for the file. It costs nothing until it is used. A larger file makes
   * the map grow.
   */
  readonly mapBytes: number;
  /** True to leave the file unchanged. LMDB still creates its lock file. */
  readonly isReadOnly?: boolean;
}

/** The databases of the file. */
export interface LmdbTables {
  readonly root: RootDatabase;
  /** One database for each of tableNames, in that order. They hold all keys except the odd ones. */
  readonly tables: readonly Rows[];
  readonly log: LogRows;
  /** The shared rows of odd keys: those that are too long for LMDB, or empty. */
  readonly odd: Rows;
  /** The format of the file, and the applied mark. */
  readonly state: Rows;
}

/**
 * The only function that opens LMDB. Every thread opens the file for itself; all of them share the map.
 *
 * - `overlappingSync` is off: when a transaction returns, it is durable. (With it, a transaction returns
 *   before its data is flushed, and a crash may lose it.) `safeRestore` makes LMDB start from the last
 *   flushed transaction, even if the file was written with other options.
 * - `useWritemap` is off. It would halve the time of a flush and save about 100 MB of page buffers. But on a
 *   full disk, writing to a mapped page kills the process with SIGBUS, whereas a refused write can be tried
 *   again.
 * - The map has a fixed size: a growing map is mapped again each time, which doubles resident memory.
 *
 * @throws BackendError
 */
export function openTables(options: LmdbOptions): LmdbTables {
  const settings: RootDatabaseOptionsWithPath & { safeRestore: boolean } = {
    path: options.path,
    noSubdir: true,
    readOnly: options.isReadOnly === true,
    mapSize: options.mapBytes,
    maxDbs: tableNames.length + 3,
    maxReaders: 32,
    overlappingSync: false,
    safeRestore: true,
    noMemInit: true,
    encoding: 'binary',
  };
  let root: RootDatabase | undefined;
  try {
    reserveForOpen(options.path);
    root = open(settings);
    return openDatabases(root, options);
  } catch (error) {
    void root?.close();
    throw asBackendError(error, options.path);
  }
}

/** Opening existing databases writes nothing, so it works on a full disk. */
function openDatabases(root: RootDatabase, { path, isReadOnly }: LmdbOptions): LmdbTables {
  let needsRoom = isReadOnly !== true;
  const database = <K extends Key>(name: string, keyEncoder: object): Database<Uint8Array, K> => {
    // The types of the lmdb package lack `encoder` and `create`.
    const options = (create: boolean): { name: string } => ({
      name,
      ...{ encoder: byteValues, keyEncoder, create },
    });
    const existing = root.openDB<Uint8Array, K>(options(false)) as Database<Uint8Array, K> | undefined;
    if (existing !== undefined) return existing;
    if (isReadOnly === true) throw damagedFile(path, `the table ${name} is missing`);
    if (needsRoom) reserveSmallWrite(path);
    needsRoom = false;
    return root.openDB(options(true));
  };
  const rows = (name: string): Rows => database(name, byteStringKeys);
  return {
    root,
    tables: tableNames.map(rows),
    log: database('log', positionKeys),
    odd: rows('odd'),
    state: rows('state'),
  };
}

/** Figures that a flush reports about the file. */
export interface FileFigures {
  /** The number of rows in each table, without odd keys. */
  readonly rowCounts: readonly number[];
  /** The number of shared rows for odd keys. */
  readonly oddRows: number;
  readonly fileBytes: number;
  /** The bytes of the file without free pages. */
  readonly usedBytes: number;
}

/** The fields of lmdb's statistics that are used here. Page counts are those of one tree. */
interface TreeStats {
  readonly pageSize: number;
  readonly entryCount: number;
  readonly treeDepth: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

interface DatabaseStats extends TreeStats {
  readonly root: TreeStats;
  readonly free: TreeStats;
  readonly lastPageNumber: number;
}

/** Reads the figures, which LMDB maintains itself: no tree is walked. */
export function readFigures(tables: LmdbTables): FileFigures {
  const stats = readStats(tables);
  const { root, free, pageSize, lastPageNumber } = stats[0];
  const metaPages = 2;
  const pages = [...stats, root, free].reduce((sum, tree) => sum + pagesOf(tree), metaPages);
  return {
    rowCounts: stats.slice(0, tableNames.length).map((table) => table.entryCount),
    oddRows: stats[tableNames.length + 1].entryCount,
    fileBytes: (lastPageNumber + 1) * pageSize,
    usedBytes: pages * pageSize,
  };
}

/** The space that the next transaction needs if it reuses no free page. */
export interface GrowthEstimate {
  /** The offset after the file's last page. */
  readonly end: number;
  bytesFor(changes: number, newBytes: number): number;
}

export function estimateGrowth(tables: LmdbTables): GrowthEstimate {
  const stats = readStats(tables);
  const { pageSize, lastPageNumber } = stats[0];
  const branches = stats.reduce((sum, tree) => sum + tree.treeBranchPageCount, 0);
  const leaves = stats.reduce((sum, tree) => sum + tree.treeLeafPageCount, 0);
  const depth = Math.max(...stats.map((tree) => tree.treeDepth));
  // The free list needs 8 bytes per page, and may be written twice. The rest covers roots and the applied mark.
  const fixedBytes = (lastPageNumber + 1) * 16 + 64 * pageSize;
  return {
    end: (lastPageNumber + 1) * pageSize,
    bytesFor(changes, newBytes) {
      // A change copies its path, and splits or merges each page on it. New pages may be only a third full.
      const copied = Math.min(branches, changes * depth) + Math.min(leaves, changes);
      return fixedBytes + 2 * copied * pageSize + 3 * newBytes;
    },
  };
}

function readStats(tables: LmdbTables): DatabaseStats[] {
  return [...tables.tables, tables.log, tables.odd, tables.state].map(
    (rows) => (rows as Rows).getStats() as unknown as DatabaseStats,
  );
}

function pagesOf(tree: TreeStats): number {
  return tree.treeBranchPageCount + tree.treeLeafPageCount + tree.overflowPages;
}
