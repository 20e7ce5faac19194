import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import {
  compare,
  type Comparison,
  type ConclaveClient,
  op,
  type Operation,
  type OperationResult,
  type Revision,
} from '@conclave/client';
import { classify } from './store-errors.js';

/** etcd's default limits, less what every commit may add: two comparisons and a receipt. */
export const comparisonsMax = 128 - 2;
export const operationsMax = 128 - 1;
const bytesMax = 1.5 * 1024 * 1024;

const resendsMax = 3;
/** No resend begins later than this after the first response was lost. */
const resendForMs = 10_000;

export interface Transaction {
  readonly conditions: readonly Comparison[];
  readonly operations: readonly Operation[];
  /** The key of an audit entry among the operations. It is unique, so it proves whether they were applied. */
  readonly auditKey: string | undefined;
}

type Store = Pick<ConclaveClient, 'kv'>;

/**
 * Applies a transaction at most once, and finds out whether it did if the response is lost.
 *
 * @returns the revision (resolves); undefined when a condition failed.
 */
export async function applyOnce(
  store: Store,
  transaction: Transaction,
  wall: () => number,
): Promise<Revision | undefined> {
  checkSize(transaction.operations);
  try {
    return await send(store, transaction);
  } catch (lost) {
    if (classify(lost) !== 'unknown-outcome') throw lost;
    const resent = await resend(store, transaction, wall);
    if (typeof resent === 'bigint') return resent;
    const revision = await appliedAt(store, transaction).catch((error: unknown) => {
      throw new CenterError({ code: 'unknown-outcome', message: unconfirmed }, { cause: error });
    });
    // Without an audit entry, a later write can have replaced the evidence.
    if (revision !== undefined || (resent === 'conflict' && transaction.auditKey !== undefined))
      return revision;
    throw new CenterError({ code: 'unknown-outcome', message: unconfirmed }, { cause: lost });
  }
}

const unconfirmed = "the store's response was lost; check whether your change was applied";

async function send(
  { kv }: Store,
  { conditions, operations, auditKey }: Transaction,
): Promise<Revision | undefined> {
  const { succeeded, revision } = await kv
    .txn()
    .if(...conditions, ...(auditKey === undefined ? [] : [compare.missing(auditKey)]))
    .do(...operations)
    .commit();
  return succeeded ? revision : undefined;
}

/** A read cannot show that the lost request will never be applied. A copy that succeeds makes that request fail. */
async function resend(
  store: Store,
  transaction: Transaction,
  wall: () => number,
): Promise<Revision | 'conflict' | 'failed'> {
  const until = wall() + resendForMs;
  for (let count = 0; count < resendsMax && wall() < until; count += 1) {
    try {
      return (await send(store, transaction)) ?? 'conflict';
    } catch (error) {
      if (classify(error) === 'permanent') break;
    }
  }
  return 'failed';
}

/**
 * Looks for the audit entry, or else for the results of all operations. A single row proves nothing, because it may
 * have had its value, or been absent, before.
 */
async function appliedAt(
  { kv }: Store,
  { conditions, operations, auditKey }: Transaction,
): Promise<Revision | undefined> {
  if (auditKey !== undefined) return (await kv.get(auditKey))?.modRevision;
  const writes = operations.filter((each) => each.kind === 'put' || each.kind === 'delete');
  if (writes.length === 0) return undefined;
  // A transaction invalidates its conditions on the rows that it writes. Without any, a repetition must be able to succeed.
  const own = conditions.filter(({ key }) =>
    writes.some((write) => Buffer.from(write.key).equals(Buffer.from(key))),
  );
  const reads = writes.map((write) =>
    op.range(write.key, write.kind === 'delete' ? { ...write.options, countOnly: true } : {}),
  );
  const { results, revision } = await (
    own.length > 0
      ? kv
          .txn()
          .if(...own)
          .else(...reads)
      : kv
          .txn()
          .if(...conditions)
          .do(...reads)
  ).commit();
  if (!writes.every((write, at) => isResultOf(write, results[at]))) return undefined;
  const rows = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
  const [written = revision, ...others] = new Set(rows.map(({ modRevision }) => modRevision));
  return others.length === 0 ? written : undefined;
}

function isResultOf(write: Operation, read: OperationResult | undefined): boolean {
  if (read?.kind !== 'range') return false;
  if (write.kind !== 'put') return read.count === 0n;
  const [row] = read.entries;
  return row?.lease === (write.options.lease ?? 0n) && Buffer.from(write.value).equals(row.value);
}

export function bytesOfPuts(operations: readonly Operation[]): number {
  const puts = operations.filter((each) => each.kind === 'put');
  return puts.reduce((sum, { key, value }) => sum + Buffer.byteLength(key) + Buffer.byteLength(value), 0);
}

/** Rejects early what a store with default limits would reject after receiving it. */
function checkSize(operations: readonly Operation[]): void {
  const bytes = bytesOfPuts(operations);
  if (bytes <= bytesMax) return;
  const message = `this change needs ${bytes} bytes in one transaction, and the limit is ${bytesMax}; nothing was changed; change less at once`;
  throw new CenterError({ code: 'invalid', message });
}
