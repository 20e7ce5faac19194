import { Buffer } from 'node:buffer';
import { assert } from '../platform/assert.js';

/** The remaining seconds of a lease. 0 deletes the stored value, because the lease was renewed. */
export interface LeaseRemainder {
  readonly id: bigint;
  readonly remainingSeconds: number;
}

const sayingBytes = 16;
const remainderBytes = 16;
/** Log entries of older versions lack the last entry. They apply to any lease with this id. */
const always = Number.MAX_SAFE_INTEGER;

/**
 * Identifies the leader that made a decision about leases, and the leases that it knew. Before the command is
 * applied, an id may have been given to a new lease.
 */
export interface ClockSaying {
  /** The term of the leader. */
  readonly term: number;
  /** The last entry that the leader had applied. */
  readonly appliedIndex: number;
}

function writeSaying(payload: Buffer, { term, appliedIndex }: ClockSaying): number {
  const at = payload.writeBigUInt64BE(BigInt(term), 0);
  return payload.writeBigUInt64BE(BigInt(appliedIndex), at);
}

/** Encodes a LeaseExpire command: the leader's term and last applied entry, then the id of the lease. */
export function encodeExpiry(saying: ClockSaying, id: bigint): Buffer {
  const payload = Buffer.allocUnsafe(sayingBytes + 8);
  payload.writeBigInt64BE(id, writeSaying(payload, saying));
  return payload;
}

/** Decodes a LeaseExpire command. Log entries of older versions omit the last applied entry. */
export function decodeExpiry(payload: Buffer): ClockSaying & { readonly id: bigint } {
  const isEarlier = payload.length === 16;
  assert(isEarlier || payload.length === sayingBytes + 8, 'an expiry has 24 bytes');
  return {
    term: Number(payload.readBigUInt64BE(0)),
    appliedIndex: isEarlier ? always : Number(payload.readBigUInt64BE(8)),
    id: payload.readBigInt64BE(payload.length - 8),
  };
}

/**
 * Encodes a LeaseCheckpoint command: the leader's term and last applied entry, then the id and the seconds of
 * each lease.
 */
export function encodeCheckpoints(saying: ClockSaying, leases: readonly LeaseRemainder[]): Buffer {
  const payload = Buffer.allocUnsafe(sayingBytes + remainderBytes * leases.length);
  let at = writeSaying(payload, saying);
  for (const { id, remainingSeconds } of leases) {
    at = payload.writeBigInt64BE(id, at);
    at = payload.writeBigUInt64BE(BigInt(remainingSeconds), at);
  }
  return payload;
}

/**
 * Decodes a LeaseCheckpoint command. Log entries of older versions omit the last applied entry. Their payload is recognised
 * by its length, which is no multiple of 16.
 */
export function decodeCheckpoints(payload: Buffer): ClockSaying & {
  readonly leases: readonly LeaseRemainder[];
} {
  const isEarlier = payload.length % remainderBytes === 8;
  assert(
    isEarlier || payload.length % remainderBytes === 0,
    'a checkpoint has 16 bytes, and 16 for each lease',
  );
  const leases: LeaseRemainder[] = [];
  for (let at = isEarlier ? 8 : sayingBytes; at < payload.length; at += remainderBytes) {
    const remainingSeconds = Number(payload.readBigUInt64BE(at + 8));
    leases.push({ id: payload.readBigInt64BE(at), remainingSeconds });
  }
  return {
    term: Number(payload.readBigUInt64BE(0)),
    appliedIndex: isEarlier ? always : Number(payload.readBigUInt64BE(8)),
    leases,
  };
}
