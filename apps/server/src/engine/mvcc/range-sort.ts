import { assert } from '../platform/assert.js';
import { type KeyPage } from './key-page.js';
import { type StoredKeyValue } from './key-value.js';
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

/** How many candidates are sorted at once. Also the least number that is kept before a limit drops some. */
const runLength = 2048;

/**
 * Sorts candidates by another field than the key, in bounded steps. Each run of 2,048 is sorted when it is
 * full, and runs are merged in pairs. Equal candidates stay in key order. With a limit, candidates that
 * cannot be among the first `limit` are dropped early.
 *
 * Invariants: candidates are added in key order. Every run in `runs` is sorted, and all in an earlier run
 * precede, in key order, those in a later one.
 */
export class CandidateSort {
  isSorted = false;
  /** True when the limit dropped candidates. */
  wasCut = false;
  private run: SortCandidate[] = [];
  private runs: SortCandidate[][] = [];
  private merging: Merge | undefined;
  private merged: SortCandidate[][] = [];
  private readonly compare: (left: SortCandidate, right: SortCandidate) => number;

  constructor(
    readonly target: SortTarget,
    descends: boolean,
    private readonly limit: number,
  ) {
    const ascending = target === SortTarget.Value ? byValue : byRank;
    this.compare = descends ? (left, right) => ascending(right, left) : ascending;
  }

  /** @param kv The row with its value, when sorting by value. */
  add(page: KeyPage, row: number, kv: StoredKeyValue | undefined): void {
    this.run.push({ page, row, rank: rankOf(this.target, page, row), kv });
    if (this.run.length >= runLength) this.closeRun();
  }

  /** The sorted candidates, cut to the limit. Valid only when `isSorted`. */
  get result(): readonly SortCandidate[] {
    assert(this.isSorted, 'a sort is read when it is done');
    return this.runs[0] ?? [];
  }

  /** Merges about `items` candidates, at least one. Returns how many. */
  step(items: number): number {
    if (this.run.length > 0) {
      const { length } = this.run;
      this.closeRun();
      return length;
    }
    if (this.merging === undefined && !this.nextMerge()) return 1;
    const { merging } = this;
    assert(merging !== undefined, 'there is a merge to go on with');
    const done = merging.step(items);
    if (merging.isDone) {
      this.merged.push(merging.output);
      this.merging = undefined;
    }
    return done;
  }

  private closeRun(): void {
    this.run.sort(this.compare);
    if (this.run.length > this.limit) {
      this.run.length = this.limit;
      this.wasCut = true;
    }
    this.runs.push(this.run);
    this.run = [];
  }

  /** Takes the next two neighbouring runs. Returns false when there is only one run. */
  private nextMerge(): boolean {
    if (this.runs.length === 0) {
      this.runs = this.merged;
      this.merged = [];
    }
    if (this.runs.length <= 1 && this.merged.length === 0) {
      this.isSorted = true;
      return false;
    }
    const [left, right] = this.runs.splice(0, 2);
    if (right === undefined) {
      this.merged.push(left);
      return this.nextMerge();
    }
    if (left.length + right.length > this.limit) this.wasCut = true;
    this.merging = new Merge(left, right, this.compare, this.limit);
    return true;
  }
}

/** Merges two sorted runs. Among equal candidates, those of the left run come first. */
class Merge {
  readonly output: SortCandidate[] = [];
  private leftAt = 0;
  private rightAt = 0;
  private readonly length: number;

  constructor(
    private readonly left: readonly SortCandidate[],
    private readonly right: readonly SortCandidate[],
    private readonly compare: (left: SortCandidate, right: SortCandidate) => number,
    limit: number,
  ) {
    this.length = Math.min(left.length + right.length, limit);
  }

  get isDone(): boolean {
    return this.output.length === this.length;
  }

  step(items: number): number {
    const { left, right, output } = this;
    const before = output.length;
    const end = Math.min(this.length, before + items);
    while (output.length < end) {
      const takesLeft =
        this.rightAt === right.length ||
        (this.leftAt < left.length && this.compare(left[this.leftAt], right[this.rightAt]) <= 0);
      output.push(takesLeft ? left[this.leftAt++] : right[this.rightAt++]);
    }
    return output.length - before;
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
