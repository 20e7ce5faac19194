import { type LeaseId } from '../base/entry.js';
import { type Value } from '../base/key-range.js';
import { compare, op, type Operation } from '../kv/operations.js';
import { type TxnBuilder } from '../kv/txn.js';
import { type Location } from './scopes.js';

/** One key of a claim, and the queue that it is in. */
export interface ClaimKey {
  /** The prefix of all keys of the queue. */
  readonly prefix: string;
  /**
   * The prefix of the keys that block this claim if they are older: the whole queue, or for a reader only the
   * writers.
   */
  readonly blockers: string;
  readonly key: string;
  /** The key that names the candidate in whose favour a leader resigned, for queues that have one. */
  readonly cession?: string | undefined;
}

/** The key in the current scope, followed during a migration by the key in the former scope. */
export type ClaimKeys = readonly [ClaimKey, ...ClaimKey[]];

/**
 * The former key has a suffix. Without it, a lock of the same session that stays in the former scope would use
 * the same key, and both would consider it theirs.
 */
export function claimKeys({ former, scope }: Location, current: ClaimKey): ClaimKeys {
  if (former === undefined) return [current];
  // The last slash stays in the rest, because the cession key has a dot in its place.
  const moved = (key: string): string => former.slice(0, -1) + key.slice(current.prefix.length - 1);
  const { blockers, key, cession } = current;
  return [
    current,
    {
      prefix: former,
      blockers: moved(blockers),
      key: `${moved(key)}-to-${scope}`,
      cession: cession === undefined ? undefined : moved(cession),
    },
  ];
}

/**
 * Creates all keys at one revision, which is their common token. The results of a success begin with the
 * predecessor of each key. Those of a failure: each own key, then the oldest blocker of each.
 */
export function enqueueTxn(txn: TxnBuilder, keys: ClaimKeys, value: Value, lease: LeaseId): TxnBuilder {
  for (const { key, blockers } of keys)
    txn.if(compare.missing(key)).do(op.range(blockers, lastOfQueue)).else(op.get(key));
  for (const { key, blockers } of keys)
    txn.do(op.put(key, value, { lease })).else(op.range(blockers, firstOfQueue));
  return txn;
}

/** Creates all keys only if nothing blocks any of them. A failure has the results of {@link enqueueTxn}. */
export function enqueueIfFreeTxn(txn: TxnBuilder, keys: ClaimKeys, value: Value, lease: LeaseId): TxnBuilder {
  for (const { key, blockers } of keys) {
    txn.if(compare.missing(blockers, { prefix: true }), compare.missing(key));
    txn.do(op.put(key, value, { lease })).else(op.get(key));
  }
  for (const { blockers } of keys) txn.else(op.range(blockers, firstOfQueue));
  return txn;
}

/** Its results: each own key, then the predecessor of each, then the cession key of each, if there are any. */
export function standingTxn(
  txn: TxnBuilder,
  keys: ClaimKeys,
  token: bigint,
  serializable: boolean,
): TxnBuilder {
  const before = { ...lastOfQueue, maxCreateRevision: token - 1n, serializable };
  for (const { key } of keys) txn.do(op.get(key, { serializable }));
  for (const { blockers } of keys) txn.do(op.range(blockers, before));
  for (const { cession } of keys) if (cession !== undefined) txn.do(op.get(cession, { serializable }));
  return txn;
}

/**
 * Deletes the keys that belong to the claim: by their create revision, or by their lease while `token` is 0.
 * Each key has its own condition, because an operator may have deleted the other one.
 */
export function withdrawTxn(
  newTxn: () => TxnBuilder,
  keys: ClaimKeys,
  token: bigint,
  lease: LeaseId,
): TxnBuilder {
  const deleting = ({ key }: ClaimKey): TxnBuilder =>
    newTxn()
      .if(token > 0n ? compare.createRevision(key).equals(token) : compare.lease(key).equals(lease))
      .do(op.delete(key));
  if (keys.length === 1) return deleting(keys[0]);
  return newTxn().do(...keys.map((one): Operation => op.txn(deleting(one))));
}

const firstOfQueue = { prefix: true, sort: { by: 'create', order: 'ascend' }, limit: 1 } as const;
const lastOfQueue = { prefix: true, sort: { by: 'create', order: 'descend' }, limit: 1 } as const;
