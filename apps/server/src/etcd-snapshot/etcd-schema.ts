import { Buffer } from 'node:buffer';
import { WireWriter } from '@conclave/protocol';
import { type LogPosition } from '../engine/backend/backend.js';
import { VarintReader } from '../engine/mvcc/varint.js';

/**
 * The rows that etcd 3.4 and 3.5 keep in bbolt. Numbers are big endian.
 *
 *     key         main revision u64, `_`, sub revision u64, and `t` for a tombstone → mvccpb.KeyValue
 *     lease       id i64 → protobuf: 1 id, 2 TTL, 3 remaining TTL at the last checkpoint
 *     authUsers   name → authpb.User
 *     authRoles   name → authpb.Role
 *     auth        `authEnabled` → one byte; `authRevision` → u64
 *     meta        `consistent_index`, `term` (since 3.5) → u64; two compact revisions → as the keys of `key`
 */
export const Bucket = {
  key: 'key',
  meta: 'meta',
  lease: 'lease',
  auth: 'auth',
  users: 'authUsers',
  roles: 'authRoles',
} as const;

/** A restore fills these. etcd crashes if one is missing. */
export const clusterBuckets = ['alarm', 'cluster', 'members', 'members_removed'];

export const RowName = {
  index: 'consistent_index',
  term: 'term',
  finishedCompaction: 'finishedCompactRev',
  scheduledCompaction: 'scheduledCompactRev',
  authEnabled: 'authEnabled',
  authRevision: 'authRevision',
} as const;

export interface Revision extends LogPosition {
  readonly isTombstone: boolean;
}

export interface EtcdLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly checkpointSeconds: number;
}

const revisionBytes = 17;
const separator = 0x5f;
const tombstoneMark = 0x74;

/** A row that etcd cannot have written, or that Conclave cannot represent. */
export class InvalidRow extends Error {
  override readonly name = 'InvalidRow';
}

export function encodeRevision({ main, sub, isTombstone }: Revision): Buffer {
  const bytes = Buffer.allocUnsafe(revisionBytes + (isTombstone ? 1 : 0));
  bytes.writeBigUInt64BE(BigInt(main), 0);
  bytes[8] = separator;
  bytes.writeBigUInt64BE(BigInt(sub), 9);
  if (isTombstone) bytes[revisionBytes] = tombstoneMark;
  return bytes;
}

export function decodeRevision(bytes: Buffer): Revision {
  const isTombstone = bytes.length === revisionBytes + 1 && bytes[revisionBytes] === tombstoneMark;
  if ((bytes.length !== revisionBytes && !isTombstone) || bytes[8] !== separator || bytes.readUInt32BE(9) > 0)
    throw new InvalidRow('a revision is malformed');
  return { main: counterAt(bytes), sub: bytes.readUInt32BE(13), isTombstone };
}

export function encodeCounter(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** A missing row means 0. */
export function decodeCounter(bytes: Buffer | undefined): number {
  if (bytes === undefined) return 0;
  if (bytes.length !== 8) throw new InvalidRow('a counter is malformed');
  return counterAt(bytes);
}

function counterAt(bytes: Buffer): number {
  const value = bytes.readUInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4);
  if (value < Number.MAX_SAFE_INTEGER) return value;
  throw new InvalidRow('a revision or index reaches the limit of 2^53');
}

export function encodeLease({ id, ttlSeconds, checkpointSeconds }: EtcdLease): Buffer {
  return new WireWriter(32).bigint(1, id).uint(2, ttlSeconds).uint(3, checkpointSeconds).take();
}

export function decodeLease(bytes: Buffer): EtcdLease {
  const fields = new Map<number, bigint>();
  const reader = new VarintReader();
  reader.reset(bytes, 0, bytes.length);
  while (!reader.done) {
    const tag = reader.next();
    if (tag % 8 !== 0) throw new InvalidRow('a lease has an unknown field');
    fields.set(tag / 8, reader.next64());
  }
  const field = (number: number): bigint => fields.get(number) ?? 0n;
  return { id: field(1), ttlSeconds: Number(field(2)), checkpointSeconds: Number(field(3)) };
}
