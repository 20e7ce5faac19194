import { type KvOperation, type TxnOperation } from '@conclave/protocol';
import { type RangeSource } from '../mvcc/range-source.js';
import { type Slices } from './effect.js';
import { type SliceBudget } from './slice-budget.js';
import { compareHolds } from './txn-compare.js';

/** The branches that a transaction and its nested ones take. They are decided before any operation runs. */
export interface TxnPath {
  readonly succeeded: boolean;
  readonly steps: readonly TxnStep[];
}

/** An operation of a branch. A nested transaction stands there with its own path. */
export type TxnStep =
  | Exclude<KvOperation, { kind: 'txn' }>
  | { readonly kind: 'txn'; readonly request: TxnPath };

/** Evaluates the compares of a transaction, and those of the nested ones that it reaches. */
export function* choosePath(source: RangeSource, txn: TxnOperation, budget: SliceBudget): Slices<TxnPath> {
  let succeeded = true;
  for (const compare of txn.compare) succeeded &&= yield* compareHolds(source, compare, budget);
  const steps: TxnStep[] = [];
  for (const op of succeeded ? txn.success : txn.failure) {
    steps.push(
      op.kind === 'txn' ? { kind: 'txn', request: yield* choosePath(source, op.request, budget) } : op,
    );
  }
  return { succeeded, steps };
}
