import { Buffer } from 'node:buffer';
import { type Comparison, etcdserverpb } from '@conclave/protocol';
import { type StoredKeyValue } from '../mvcc/key-value.js';
import { rangeBounds } from '../mvcc/range-bounds.js';
import { checkedRevision, type RangeSource } from '../mvcc/range-source.js';
import { type Slices } from './effect.js';
import { type SliceBudget } from './slice-budget.js';

const { CompareResult, CompareTarget } = {
  CompareResult: etcdserverpb.Compare_CompareResult,
  CompareTarget: etcdserverpb.Compare_CompareTarget,
};

/** A compare over a range has so many keys in memory at a time. */
const keysAtOnce = 127;
const noValue = new Uint8Array(0);

/**
 * True when the compare succeeds on the store's current state. A compare over a range succeeds when it does
 * for every key in it. For a missing key (or an empty range), version, create revision, mod revision and
 * lease count as 0, and the value as different from any other.
 */
export function* compareHolds(
  source: RangeSource,
  compare: Comparison,
  budget: SliceBudget,
): Slices<boolean> {
  let bounds = rangeBounds(compare.key, compare.rangeEnd);
  const keysOnly = compare.target !== CompareTarget.VALUE;
  if (bounds.single && keysOnly)
    return compareOne(compare, source.view.metadata(bounds.from, checkedRevision(source, 0)));
  for (;;) {
    const { kvs, more } = yield* budget.range(source, {
      bounds,
      keysOnly,
      limit: keysAtOnce,
      uncounted: true,
    });
    // Only the first part can be empty, because `more` promises another key.
    if (kvs.length === 0) return keysOnly && compareOne(compare, undefined);
    budget.spend(kvs.length);
    if (!kvs.every((kv) => compareOne(compare, kv))) return false;
    if (!more) return true;
    bounds = { ...bounds, from: `${kvs[kvs.length - 1].key}\0` };
  }
}

/** What is compared of a key. Only a compare of values needs the value. */
type Compared = Pick<StoredKeyValue, 'create' | 'mod' | 'version' | 'lease'> & {
  readonly value?: Uint8Array;
};

function compareOne(compare: Comparison, kv: Compared | undefined): boolean {
  const order = orderOf(compare, kv);
  switch (compare.result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      return true;
  }
}

/** Compares the stored value with the given one. Returns a negative number, 0 or a positive one. */
function orderOf({ target, number, value }: Comparison, kv: Compared | undefined): number {
  switch (target) {
    case CompareTarget.VALUE:
      return Buffer.compare(kv?.value ?? noValue, value);
    case CompareTarget.CREATE:
      return orderOfNumbers(BigInt(kv?.create ?? 0), number);
    case CompareTarget.MOD:
      return orderOfNumbers(BigInt(kv?.mod ?? 0), number);
    case CompareTarget.VERSION:
      return orderOfNumbers(BigInt(kv?.version ?? 0), number);
    case CompareTarget.LEASE:
      return orderOfNumbers(kv?.lease ?? 0n, number);
    default:
      return 0;
  }
}

function orderOfNumbers(a: bigint, b: bigint): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
