import { assert } from '../platform/assert.js';
import { type KeyPage } from './key-page.js';
import { type StoredKeyValue } from './key-value.js';
import { MergeSort } from './merge-sort.js';
import { SortTarget } from './range-query.js';

/** A key that a range may return. */
export interface SortCandidate {
  readonly page: KeyPage;
  readonly row: number;
  /** The version or revision to sort by. */
  readonly rank: number;
  /** Set when sorting by value. */
  readonly kv: StoredKeyValue | undefined;
}

/** Sorts candidates by another field than the key. They are added in key order, and equal ones stay in it. */
export class CandidateSort extends MergeSort<SortCandidate> {
  constructor(
    readonly target: SortTarget,
    descends: boolean,
    limit: number,
  ) {
    const ascending = target === SortTarget.Value ? byValue : byRank;
    super(descends ? (left, right) => ascending(right, left) : ascending, limit);
  }

  /** @param kv The row with its value, when sorting by value. */
  add(page: KeyPage, row: number, kv: StoredKeyValue | undefined): void {
    this.push({ page, row, rank: rankOf(this.target, page, row), kv });
  }
}

function rankOf(target: SortTarget, page: KeyPage, row: number): number {
  if (target === SortTarget.Version) return page.metadata(row).version;
  return target === SortTarget.Create ? page.metadata(row).create : page.rows.mods[row];
}

function byRank(left: SortCandidate, right: SortCandidate): number {
  return left.rank - right.rank;
}

function byValue(left: SortCandidate, right: SortCandidate): number {
  assert(left.kv !== undefined && right.kv !== undefined, 'a sort by value has the values');
  return left.kv.compareValue(right.kv);
}
