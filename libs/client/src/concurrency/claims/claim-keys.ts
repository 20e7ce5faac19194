import { type LeaseId } from '../../base/entry.js';
import { type Value } from '../../base/key-range.js';
import { compare, op, type Operation, type RangeOptions } from '../../kv/operations.js';
import { type TxnBuilder } from '../../kv/txn.js';
import { type Location } from './scopes.js';

/** One key of a claim, and the queue that it is in. */
export interface ClaimKey {
  /** The name of the lock or election. */
  readonly name: string;
  /** The prefix of all keys of the queue. */
  readonly prefix: string;
  /**
   * The prefix of the keys that block this claim if they are older: the whole queue, or for a reader only the
   * writers.
   */
  readonly blockers: string;
  readonly key: string;
  /** Set for a semaphore. */
  readonly limit?: number | undefined;
  /** Set for a mutex with one key: how many of the nearest keys ahead it reads when it queues. */
  readonly readAhead?: number | undefined;
  /** The key that names the candidate in whose favour a leader resigned, for queues that have one. */
  readonly cession?: string | undefined;
}

/** For each name, the key in the current scope, followed during a migration by the key in the former scope. */
export type ClaimKeys = readonly [ClaimKey, ...ClaimKey[]];

/**
 * The former key has a suffix. Without it, a lock of the same session that stays in the former scope would use
 * the same key, and both would consider it theirs.
 */
export function claimKeys({ name, former, scope }: Location, place: Omit<ClaimKey, 'name'>): ClaimKeys {
  const current = { name, ...place };
  if (former === undefined) return [current];
  // The last slash stays in the rest, because the cession key has a dot in its place.
  const moved = (key: string): string => former.slice(0, -1) + key.slice(current.prefix.length - 1);
  const { blockers, key, cession } = current;
  return [
    current,
    {
      ...current,
      prefix: former,
      blockers: moved(blockers),
      key: `${moved(key)}-to-${scope}`,
      cession: cession === undefined ? undefined : moved(cession),
    },
  ];
}

/**
 * Creates all keys at one revision, which is their common token. The results of a success begin with the
 * nearest predecessors of each key. Those of a failure: each own key, then the oldest blockers of each.
 */
export function enqueueTxn(txn: TxnBuilder, keys: ClaimKeys, value: Value, lease: LeaseId): TxnBuilder {
  for (const { key, blockers, limit, readAhead } of keys)
    txn
      .if(compare.missing(key))
      .do(op.range(blockers, lastOfQueue(limit ?? readAhead)))
      .else(op.get(key));
  for (const { key, blockers, limit } of keys)
    txn.do(op.put(key, value, { lease })).else(op.range(blockers, firstOfQueue(limit)));
  return txn;
}

/** Creates all keys only if nothing blocks any of them. A failure has the results of {@link enqueueTxn}. */
export function enqueueIfFreeTxn(txn: TxnBuilder, keys: ClaimKeys, value: Value, lease: LeaseId): TxnBuilder {
  for (const { key, blockers } of keys) {
    txn.if(compare.missing(blockers, { prefix: true }), compare.missing(key));
    txn.do(op.put(key, value, { lease })).else(op.get(key));
  }
  for (const { blockers } of keys) txn.else(op.range(blockers, firstOfQueue()));
  return txn;
}

/** Its results: the nearest predecessors that each key would have. */
export function predecessorsTxn(txn: TxnBuilder, keys: ClaimKeys): TxnBuilder {
  return txn.do(...keys.map(({ blockers, limit }) => op.range(blockers, lastOfQueue(limit))));
}

/** Its results: each own key, then the predecessors of each, then the cession key of each, if there are any. */
export function standingTxn(
  txn: TxnBuilder,
  keys: ClaimKeys,
  token: bigint,
  serializable: boolean,
): TxnBuilder {
  for (const { key } of keys) txn.do(op.get(key, { serializable }));
  for (const { blockers, limit } of keys)
    txn.do(op.range(blockers, lastOfQueue(limit, token - 1n, serializable)));
  for (const { cession } of keys) if (cession !== undefined) txn.do(op.get(cession, { serializable }));
  return txn;
}

/**
 * Deletes the keys that belong to the claim: by their create revision, or by their lease while `token` is 0.
 * Each key has its own condition, because an operator may have deleted another one.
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

function firstOfQueue(limit = 1): RangeOptions {
  return { prefix: true, sort: { by: 'create', order: 'ascend' }, limit };
}

/**
 * Do not extend the result with a spread. Node.js 20 gives each such copy its own hidden class, which makes every
 * read of an option slow.
 */
function lastOfQueue(limit = 1, maxCreateRevision = 0n, serializable = false): RangeOptions {
  const sort = { by: 'create', order: 'descend' } as const;
  return { prefix: true, sort, limit, keysOnly: true, maxCreateRevision, serializable };
}
