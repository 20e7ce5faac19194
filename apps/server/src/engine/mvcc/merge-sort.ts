import { assert } from '../platform/assert.js';

/** How many candidates are sorted at once. Also the least number that is kept before a limit drops some. */
const runLength = 2048;

/**
 * A stable sort in bounded steps. Each run of 2,048 candidates is sorted when it is full, and runs are merged in pairs.
 * With a limit, candidates that cannot be among the first `limit` are dropped early.
 *
 * Invariants: every run in `runs` is sorted, and its candidates were added before those of the later runs.
 */
export class MergeSort<T> {
  isSorted = false;
  /** True when the limit dropped candidates. */
  wasCut = false;
  private run: T[] = [];
  private runs: T[][] = [];
  private merging: Merge<T> | undefined;
  private merged: T[][] = [];

  constructor(
    private readonly compare: (left: T, right: T) => number,
    private readonly limit = Infinity,
  ) {}

  push(candidate: T): void {
    this.run.push(candidate);
    if (this.run.length >= runLength) this.closeRun();
  }

  /** The sorted candidates, cut to the limit. Valid only when `isSorted`. */
  get result(): readonly T[] {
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
class Merge<T> {
  readonly output: T[] = [];
  private leftAt = 0;
  private rightAt = 0;
  private readonly length: number;

  constructor(
    private readonly left: readonly T[],
    private readonly right: readonly T[],
    private readonly compare: (left: T, right: T) => number,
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
