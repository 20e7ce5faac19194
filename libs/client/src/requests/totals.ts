import { type RequestCounts } from '@conclave/config-model';

/** The totals of each name. Names are only appended, so a position identifies one. No total ever decreases. */
export type Totals = readonly RequestCounts[];

export interface Snapshot {
  readonly at: number;
  readonly totals: Totals;
}

/** What was counted up to `end`, and after all of the `starts`. */
export function countsBetween(end: Totals, ...starts: readonly Totals[]): Totals {
  return end.map((counts, row) =>
    counts.map((total, at) =>
      Math.max(0, total - Math.max(0, ...starts.map((each) => each[row]?.[at] ?? 0))),
    ),
  );
}
