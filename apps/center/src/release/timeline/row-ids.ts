import { type TimelineQuery } from '@conclave/center-api';
import { timeMax } from '../../platform/dto/query-fields.js';

export const pageDefault = 20;

/** A half-open range of row IDs. */
export interface IdRange {
  readonly from: string;
  readonly before: string;
}

/** IDs sort by time. They contain no revision, which would show the activity of other teams. */
export function rowId(at: number, rest = ''): string {
  return `${String(Math.max(0, Math.floor(at))).padStart(16, '0')}-${rest}`;
}

export function idRangeOf({ since = 0, until = timeMax, before }: TimelineQuery): IdRange {
  const end = rowId(until);
  return { from: rowId(since), before: before !== undefined && before < end ? before : end };
}

/** The query for a source that has times and no row IDs. The cursor's own millisecond can be on either page, so it needs extra room. */
export function timeRangeOf(
  { from, before }: IdRange,
  limit: number,
): Record<'since' | 'until' | 'limit', number> {
  return { since: parseInt(from, 10), until: parseInt(before, 10) + 1, limit: limit + pageDefault };
}

/** Newest first. */
export function rowsIn<Item extends { readonly id: string }>(
  rows: readonly Item[],
  range: IdRange,
): readonly Item[] {
  return rows
    .filter(({ id }) => id >= range.from && id < range.before)
    .sort((a, b) => (a.id < b.id ? 1 : -1));
}
