import { readKeyRange } from '../mvcc/key-range.js';
import { type RangeQuery } from '../mvcc/range-query.js';
import { type RangeResult } from '../mvcc/range-result.js';
import { RangeScan } from '../mvcc/range-scan.js';
import { type RangeSource } from '../mvcc/range-source.js';
import { type DeleteCursor } from '../mvcc/delete-cursor.js';
import { type Slices } from './effect.js';

/** The number of rows in one slice. It takes a few milliseconds. */
const rowsPerSlice = 1_000;

/**
 * Cuts the work of one request into slices. All its operations share the rows of a slice, so many small ones pause like
 * one large one.
 */
export class SliceBudget {
  private left: number;

  constructor(private readonly rows = rowsPerSlice) {
    this.left = rows;
  }

  /** @throws ProtocolError Compacted, FutureRev */
  *range(source: RangeSource, query: RangeQuery): Slices<RangeResult> {
    if (this.endsSlice()) yield;
    if (query.bounds.single) {
      const before = source.view.work;
      const result = readKeyRange(source, query);
      this.left -= source.view.work - before;
      return result;
    }
    for (const scan = new RangeScan(source, query); ;) {
      const result = scan.step(this.left);
      this.left = scan.left;
      if (result !== undefined) return result;
      if (this.endsSlice()) yield;
    }
  }

  *delete(cursor: DeleteCursor): Slices<void> {
    for (let isDone = false; !isDone; this.left = cursor.left) {
      if (this.endsSlice()) yield;
      isDone = cursor.step(this.left);
    }
  }

  /** Counts rows that were processed elsewhere. */
  spend(rows: number): void {
    this.left -= rows;
  }

  /** True when the slice has no rows left. The caller must pause, and has those of the next slice then. */
  endsSlice(): boolean {
    if (this.left > 0) return false;
    this.left = this.rows;
    return true;
  }
}
