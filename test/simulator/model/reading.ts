import { etcdserverpb } from '@conclave/protocol';
import { Violation } from '../world/violation.js';
import { type History, keyRange, type Version } from './history.js';
import { rangeText, versionText } from './texts.js';

const { RangeRequest_SortOrder: Order, RangeRequest_SortTarget: Target } = etcdserverpb;

/** The readable revisions, from `compacted` to `current`. */
export interface Horizon {
  readonly compacted: number;
  readonly current: number;
}

/**
 * The error of a read at a revision; undefined when it is allowed. A revision of 0 or less means the current
 * one.
 */
export function refusal(revision: bigint, horizon: Horizon): 'Compacted' | 'FutureRev' | undefined {
  if (revision > BigInt(horizon.current)) return 'FutureRev';
  return revision > 0n && revision < BigInt(horizon.compacted) ? 'Compacted' : undefined;
}

/**
 * The response to a range request. `now` is the revision that 0 means. In a transaction that has written,
 * this is the transaction's own revision.
 */
export function readRange(history: History, request: etcdserverpb.RangeRequest, now: number): string {
  const revision = request.revision > 0n ? Number(request.revision) : now;
  const all = history.rows(keyRange(request.key, request.range_end), revision);
  if (request.count_only) return rangeText([], false, all.length);
  const limit = request.limit > 0n ? Number(request.limit) : all.length;
  const rows = sorted(filtered(all, request), request);
  const shown = rows
    .slice(0, limit)
    .map((row) => versionText(request.keys_only ? { ...row, value: '' } : row));
  return rangeText(shown, rows.length > limit, all.length);
}

function filtered(rows: Version[], request: etcdserverpb.RangeRequest): Version[] {
  const within = (value: number, low: bigint, high: bigint): boolean =>
    (low <= 0n || BigInt(value) >= low) && (high <= 0n || BigInt(value) <= high);
  return rows.filter(
    (row) =>
      within(row.mod, request.min_mod_revision, request.max_mod_revision) &&
      within(row.create, request.min_create_revision, request.max_create_revision),
  );
}

/** Sorts only by fields that never have equal values here, because the order of equal ones is undefined. */
function sorted(rows: Version[], request: etcdserverpb.RangeRequest): Version[] {
  if (request.sort_order === Order.NONE) return rows;
  // Only queues are read in this order.
  if (request.sort_target === Target.CREATE && new Set(rows.map(({ create }) => create)).size < rows.length)
    throw new Violation('M2', `two claims have the same place in the queue ${request.key.toString()}`);
  const by = (row: Version): string | number => {
    if (request.sort_target === Target.CREATE) return row.create;
    return request.sort_target === Target.VALUE ? row.value : row.key;
  };
  const direction = request.sort_order === Order.DESCEND ? -1 : 1;
  return [...rows].sort((a, b) => (by(a) < by(b) ? -direction : direction));
}
