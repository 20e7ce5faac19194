import { Buffer } from 'node:buffer';

/** The cluster and the time that a snapshot is from. */
export interface SnapshotOrigin {
  readonly clusterId: bigint;
  /** Unix milliseconds. */
  readonly takenAt: number;
}

/**
 * The key of the origin in a snapshot's `state` database, which no release reads at startup. The row is the
 * format (1), then applied index, cluster id and time as u64 big endian.
 */
export const originKey = 'origin';
const format = 1;
const rowBytes = 25;

export function encodeOrigin({ clusterId, takenAt }: SnapshotOrigin, index: number): Uint8Array {
  const row = Buffer.alloc(rowBytes, format);
  row.writeBigUInt64BE(BigInt(index), 1);
  row.writeBigUInt64BE(clusterId, 9);
  row.writeBigUInt64BE(BigInt(Math.floor(takenAt)), 17);
  return row;
}

/**
 * Returns undefined for the row of another applied index. A member keeps the row of a snapshot that it
 * installed, and a snapshot file that 0.1.0 saved can contain a copy of that row.
 */
export function decodeOrigin(bytes: Uint8Array | undefined, index: number): SnapshotOrigin | undefined {
  if (bytes?.length !== rowBytes || bytes[0] !== format) return undefined;
  const row = Buffer.from(bytes);
  if (row.readBigUInt64BE(1) !== BigInt(index)) return undefined;
  return { clusterId: row.readBigUInt64BE(9), takenAt: Number(row.readBigUInt64BE(17)) };
}
