import { type AppRequests, type RequestSummary } from '@conclave/center-api';

/** The center keeps one average of the time before a change, so this part of a chart has no scale. */
const pastShare = 0.3;

export interface ChangeTimes {
  readonly changedAt: number;
  readonly rolledBackAt?: number | undefined;
}

export interface WorkSample {
  readonly at: number;
  readonly canaries: number | undefined;
  readonly others?: number | undefined;
}

export interface WorkSamples {
  readonly from: number;
  readonly to: number;
  readonly samples: readonly WorkSample[];
}

/** A step line: the average before the change, and then each period's value from its beginning to its end. */
export function workSamples(
  { before, points }: Pick<AppRequests, 'before' | 'points'>,
  { changedAt, rolledBackAt = Infinity }: ChangeTimes,
  valueOf: (summary: RequestSummary) => number | undefined,
): WorkSamples {
  const to = Math.max(points.at(-1)?.at ?? 0, changedAt + 1);
  const from = changedAt - ((to - changedAt) * pastShare) / (1 - pastShare);
  const past = [from, changedAt].map((at) => ({ at, canaries: before && valueOf(before) }));
  // Nothing is counted between the last period with the change and its rollback, so that period lasts until then.
  const ends = points.map(({ at }, index) =>
    at < rolledBackAt && (points[index + 1]?.at ?? 0) > rolledBackAt ? rolledBackAt : at,
  );
  const periods = points.flatMap(({ canaries, others }, index) =>
    [ends[index - 1] ?? changedAt, ends[index]!].map((at) => ({
      at,
      canaries: valueOf(canaries),
      others: valueOf(others),
    })),
  );
  return { from, to, samples: [...past, ...periods] };
}
