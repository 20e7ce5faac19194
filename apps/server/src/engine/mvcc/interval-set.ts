import { type ByteString } from '../backend/backend.js';

/** Sorted keys. Returns the first one that is not below `from`. */
export type KeySeek = (from: ByteString) => ByteString | undefined;

/**
 * A set of byte strings in the form of half-open ranges. The ranges are sorted, disjoint and merged, so that
 * one binary search finds out whether a string is in the set. An `end` of undefined means no upper bound.
 *
 * Invariant: starts[i] < ends[i] < starts[i + 1] for all i; only the last end may be undefined.
 */
export class IntervalSet {
  private readonly starts: ByteString[] = [];
  private readonly ends: (ByteString | undefined)[] = [];

  add(start: ByteString, end: ByteString | undefined): void {
    if (end !== undefined && end <= start) return;
    let first = this.firstEndingAtOrAfter(start);
    const from = first;
    let mergedStart = start;
    let mergedEnd = end;
    while (first < this.starts.length && (mergedEnd === undefined || this.starts[first] <= mergedEnd)) {
      if (this.starts[first] < mergedStart) mergedStart = this.starts[first];
      mergedEnd = laterEnd(mergedEnd, this.ends[first]);
      first++;
    }
    this.starts.splice(from, first - from, mergedStart);
    this.ends.splice(from, first - from, mergedEnd);
  }

  addAll(other: IntervalSet): void {
    for (let i = 0; i < other.starts.length; i++) this.add(other.starts[i], other.ends[i]);
  }

  has(key: ByteString): boolean {
    const index = this.firstEndingAtOrAfter(key);
    for (let i = index; i < this.starts.length && this.starts[i] <= key; i++) {
      const end = this.ends[i];
      if (end === undefined || key < end) return true;
    }
    return false;
  }

  /** True when the set has every string from `start` up to `end`. For an empty range, when it has `start`. */
  covers(start: ByteString, end: ByteString | undefined): boolean {
    const index = this.firstEndingAtOrAfter(start);
    for (let i = index; i < this.starts.length && this.starts[i] <= start; i++) {
      const last = this.ends[i];
      if (last === undefined) return true;
      if (start < last) return end !== undefined && end <= last;
    }
    return false;
  }

  /** True when the set has all of these keys. It looks at one key for each of its ranges, and at one more. */
  hasAll(seek: KeySeek): boolean {
    for (let key = seek(''); key !== undefined;) {
      if (!this.has(key)) return false;
      const end = this.ends[this.firstEndingAtOrAfter(key)];
      key = end === undefined ? undefined : seek(end);
    }
    return true;
  }

  private firstEndingAtOrAfter(key: ByteString): number {
    let low = 0;
    let high = this.ends.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const end = this.ends[middle];
      if (end !== undefined && end < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function laterEnd(a: ByteString | undefined, b: ByteString | undefined): ByteString | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}
