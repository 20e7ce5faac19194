import { type Progress } from '@conclave/center-api';

/** An instance whose report has expired in an outage usually returns within this time. */
const awaitedMs = 20_000;

/** Tracks the instances that leave the progress during a wait, possibly before they have responded to the release. */
export class Absences {
  /** In the order of the documents. */
  private counts: readonly number[] = [];
  private last: readonly Progress[] = [];
  private awaitedUntil = 0;

  /** An instance can read several of the documents. */
  get count(): number {
    return Math.max(0, ...this.counts);
  }

  /** Returns the progress with the absent instances as pending, while they may still return. */
  include(progress: readonly Progress[], now: number): readonly Progress[] {
    const before = this.count;
    this.counts = progress.map((each, at) => {
      const last = this.last.at(at) ?? each;
      const left = Math.min(totalOf(last) - totalOf(each), last.pending);
      return Math.max(0, (this.counts.at(at) ?? 0) + left);
    });
    this.last = progress;
    if (this.count > before) this.awaitedUntil = now + awaitedMs;
    if (now >= this.awaitedUntil) return progress;
    return progress.map((each, at) => ({ ...each, pending: each.pending + this.counts[at] }));
  }
}

function totalOf({ applied, pending, rejected }: Progress): number {
  return applied + pending + rejected;
}
