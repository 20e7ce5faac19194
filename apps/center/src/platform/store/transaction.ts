import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import {
  compare,
  type Comparison,
  type ConclaveClient,
  op,
  type Operation,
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

/** Looks for the audit entry, or else for the result of the first operation. */
async function appliedAt(
  { kv }: Store,
  { conditions, operations, auditKey }: Transaction,
): Promise<Revision | undefined> {
  if (auditKey !== undefined) return (await kv.get(auditKey))?.modRevision;
  const [first] = operations;
  if (first?.kind === 'delete') {
    const { count, revision } = await kv.range(first.key, { ...first.options, countOnly: true });
    return Number(count) === 0 ? revision : undefined;
  }
  if (first?.kind !== 'put') return undefined;
  const isWritten = [
    compare.value(first.key).equals(first.value),
    compare.lease(first.key).equals(first.options.lease ?? 0n),
    // A row that still has its former revision proves nothing, even with the same value.
    ...conditions
      .filter(({ key, target, relation }) => key === first.key && target === 'mod' && relation === '=')
      .map((condition) => ({ ...condition, relation: '!=' as const })),
  ];
  const { results } = await kv
    .txn()
    .if(...isWritten)
    .do(op.range(first.key, { keysOnly: true }))
    .commit();
  return results[0]?.kind === 'range' ? results[0].entries[0]?.modRevision : undefined;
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
