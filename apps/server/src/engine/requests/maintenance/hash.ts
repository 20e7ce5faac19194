import { Buffer } from 'node:buffer';
import { doublingBuckets } from '../../platform/meter.js';
import { etcdserverpb, WireWriter } from '@conclave/protocol';
import { crc32c } from '../../platform/table-crc.js';
import { type HashResult } from '../../mvcc/hash.js';
import { decodeRequest } from '../decode.js';
import { type UnaryMethod } from '../method.js';
import { type MemberComponents } from '../member-components.js';
import { inSlices } from '../slices.js';
import { StateHash } from './state-hash.js';
import { unary } from '../unary.js';

/**
 * The number of rows in one slice of a hash scan, which takes about a millisecond. A slice is also limited in
 * bytes.
 */
const rowsPerSlice = 512;

/** The hash of an empty history. etcd returns it for negative revisions. */
const hashOfNothing = crc32c(0, Buffer.from('key', 'latin1'));

/** The same buckets as in etcd. */
const hashBuckets = doublingBuckets(0.01, 15);

/**
 * Maintenance.HashKV: the hash of this member's history up to a revision (0: the current one). It is equal on
 * all members, and on members of etcd with the same history. It needs no quorum.
 */
export function hashKvMethod(parts: MemberComponents): UnaryMethod {
  const help = 'The latency distribution of storage hash by revision operations.';
  const durations = parts.meter.histogram('etcd_mvcc_hash_rev_duration_seconds', help, hashBuckets);
  return unary((bytes, reply, context) => {
    const { revision } = decodeRequest(etcdserverpb.HashKVRequest, bytes);
    const { clock, store } = parts;
    const began = clock.now();
    let cancelled = false;
    context.onCancel = () => (cancelled = true);
    const scan = revision < 0n ? undefined : store.hashSlices(Number(revision));
    const { compactRevision } = store;
    inSlices<HashResult>(clock, {
      step: () =>
        scan === undefined
          ? { hash: hashOfNothing, compactRevision, hashRevision: Number(revision) }
          : scan.step(rowsPerSlice),
      isCancelled: () => cancelled,
      done(error, result) {
        if (error !== undefined || result === undefined) return reply(error, undefined);
        durations.observe((clock.now() - began) / 1_000);
        reply(undefined, parts.header.response(store.currentRevision, hashKvBody(result)));
      },
    });
  });
}

/** Maintenance.Hash: the hash of all replicated data, see {@link StateHash}. */
export function hashMethod(parts: MemberComponents): UnaryMethod {
  const help = 'The latency distribution of storage hash operations.';
  const durations = parts.meter.histogram('etcd_mvcc_hash_duration_seconds', help, hashBuckets);
  return unary((_bytes, reply, context) => {
    const { clock, store } = parts;
    const began = clock.now();
    let cancelled = false;
    context.onCancel = () => (cancelled = true);
    const hash = new StateHash(store);
    inSlices<number>(clock, {
      step: () => hash.step(rowsPerSlice),
      isCancelled: () => cancelled,
      done(error, result) {
        if (error !== undefined || result === undefined) return reply(error, undefined);
        durations.observe((clock.now() - began) / 1_000);
        const body = new WireWriter(16).uint(2, result).take();
        reply(undefined, parts.header.response(store.currentRevision, body));
      },
    });
  });
}

function hashKvBody({ hash, compactRevision, hashRevision }: HashResult): Uint8Array {
  return new WireWriter(48)
    .uint(2, hash)
    .bigint(3, BigInt(compactRevision))
    .bigint(4, BigInt(hashRevision))
    .take();
}
