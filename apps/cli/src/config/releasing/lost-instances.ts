import { type Progress } from '@conclave/center-api';

/**
 * A report's lease lasts 15 s and is renewed every 5 s. So a report that expires sooner after a release belongs to a
 * process that had already ended.
 */
const earliestExpiryMs = 9_000;
/** A release can crash an instance before the CLI has the center's response. */
const headStartMs = 2_000;
/** An instance whose report has expired in an outage usually returns within this time. */
const awaitedMs = 20_000;

/** Keeps only the missing instances that the release may have stopped: those that ran when the wait began. */
export function lostDuringWait({ missing = [], ...progress }: Progress, waitedMs: number): Progress {
  const lost = missing.filter(
    ({ ageMs, hasReportedRelease, crashed }) =>
      waitedMs - ageMs >= (hasReportedRelease || crashed ? -headStartMs : earliestExpiryMs),
  );
  return lost.length === 0 ? progress : { ...progress, missing: lost };
}

/** The number of missing instances that may still return. */
export function awaitedCount({ missing = [] }: Progress): number {
  return missing.filter(({ ageMs, crashed }) => !crashed && ageMs < awaitedMs).length;
}
