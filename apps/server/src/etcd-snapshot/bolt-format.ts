import { type Buffer } from 'node:buffer';

/**
 * The file format of bbolt, etcd's storage library: B+ trees in pages of one size. Numbers are little endian.
 *
 *     page header      id u64, flags u16, element count u16, number of overflow pages that follow u32
 *     meta (0 and 1)   magic u32, version u32, page size u32, flags u32, root bucket, freelist page u64,
 *                      page count u64, transaction u64, FNV-1a of these fields u64
 *     branch element   offset of the key from the element u32, key size u32, child page u64
 *     leaf element     flags u32, offset of the key from the element u32, key size u32, value size u32
 *     bucket           root page u64, sequence u64; if the root is 0, its only leaf page follows inline
 *
 * A snapshot is such a file followed by its SHA-256.
 */
export const magic = 0xed0c_daed;
export const version = 2;
export const pageHeaderBytes = 16;
export const elementBytes = 16;
export const bucketHeaderBytes = 16;
export const keyBytesMax = 32_768;
export const digestBytes = 32;

export const PageFlag = { branch: 1, leaf: 2, meta: 4, freelist: 16 } as const;
/** Marks a leaf element whose value is a bucket. */
export const bucketFlag = 1;

/** Offsets in a page. */
export const headerAt = { flags: 8, count: 10, overflow: 12 } as const;
export const metaAt = {
  magic: 16,
  version: 20,
  pageBytes: 24,
  root: 32,
  freelist: 48,
  pageCount: 56,
  transaction: 64,
  checksum: 72,
  end: 80,
} as const;

export interface BoltRow {
  readonly key: Buffer;
  readonly value: Buffer;
}

export function metaChecksum(page: Buffer): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of page.subarray(metaAt.magic, metaAt.checksum))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}

/** A snapshot cannot be converted. The message names the file and the cause. */
export class EtcdSnapshotError extends Error {
  override readonly name = 'EtcdSnapshotError';
}

export function damagedSnapshot(path: string, reason: string): EtcdSnapshotError {
  return new EtcdSnapshotError(
    `${path} is not an intact etcd snapshot: ${reason}. ` +
      'Copy the file again, or save a new one with `etcdctl snapshot save`.',
  );
}
