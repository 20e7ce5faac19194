import { type KvOperation, type PutOperation, type TxnOperation } from '@conclave/protocol';
import { type MvccStore } from '../../mvcc/mvcc-store.js';
import { rangeBounds } from '../../mvcc/range-bounds.js';
import { leaseBytes, putOverheadBytes, rowOverheadBytes } from './space-limits.js';

/** A request that can make the store larger. */
export type Write = PutOperation | TxnOperation | 'lease';

/** Bounds the work of deciding whether a transaction frees space. */
const examinedKeysMax = 1_024;

/** Reports, declarations and preflight responses. */
const reportsRoot = '/conclave/instances/';
const jobRow = /schedules\/[^/]+\/(?:record|active\/[^/]*)$/;
const activeRun = /schedules\/[^/]+\/active\/[^/]*$/;

/** The bytes that a write may add. A transaction costs as much as its larger branch. */
export function costOf(write: Write, overhead = putOverheadBytes): number {
  if (write === 'lease') return leaseBytes;
  if (!('compare' in write)) return overhead + write.keyLength + write.valueLength;
  return Math.max(branchCost(write.success, overhead), branchCost(write.failure, overhead));
}

function branchCost(branch: readonly KvOperation[], overhead: number): number {
  let cost = 0;
  for (const { kind, request } of branch)
    if (kind === 'put' || kind === 'txn') cost += costOf(request, overhead);
  return cost;
}

/** The keys that a write may put, in either branch. */
export function putKeysOf(write: Write): readonly string[] {
  if (write === 'lease') return [];
  if (!('compare' in write)) return [write.key];
  return [...write.success, ...write.failure].flatMap(({ kind, request }) =>
    kind === 'put' || kind === 'txn' ? putKeysOf(request) : [],
  );
}

/** True for the writes without which the status of an app would be wrong: reports, leases and the end of a run. */
export function isStatusWrite(write: Write): boolean {
  if (write === 'lease') return true;
  if (!('compare' in write)) return write.key.startsWith(reportsRoot);
  return [write.success, write.failure].every((branch) => {
    const endsRun = branch.some(({ kind, request }) => kind === 'delete' && activeRun.test(request.key));
    return branch.every(({ kind, request }) => {
      if (kind === 'put' && endsRun && jobRow.test(request.key)) return true;
      return (kind !== 'put' && kind !== 'txn') || isStatusWrite(request);
    });
  });
}

/** True for a transaction that deletes more than it puts, whichever branch it takes. */
export function freesSpace(write: Write, store: MvccStore): boolean {
  if (write === 'lease' || !('compare' in write)) return false;
  return branchFrees(write.success, store) && branchFrees(write.failure, store);
}

function branchFrees(branch: readonly KvOperation[], store: MvccStore): boolean {
  let growth = branchCost(branch, rowOverheadBytes);
  if (growth === 0) return true;
  const deleted = new Set<string>();
  let limit = examinedKeysMax;
  for (const { kind, request } of branch) {
    if (kind !== 'delete' || limit <= 0) continue;
    const bounds = rangeBounds(request.key, request.rangeEnd);
    const { kvs } = store.range({ bounds, limit, keysOnly: true, uncounted: true });
    limit -= kvs.length;
    for (const { key } of kvs) {
      if (deleted.has(key)) continue;
      deleted.add(key);
      growth -= rowOverheadBytes + key.length + (store.get(key)?.value.length ?? 0);
      if (growth < 0) return true;
    }
  }
  return false;
}
