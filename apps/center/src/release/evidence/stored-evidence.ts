import { type AppPoints, type StoredFinding, type StoredPoint } from '../../fleet/verdict/stored-requests.js';
import { type Difference } from './periods.js';
import { severityOf } from './severity.js';
import { plus } from './tally.js';

// These bound what the evidence adds to a row.
const pointsMax = 40;
const appsMax = 20;

/** How well a difference shows that the change has caused it. */
export function strengthOf(difference: Difference): number {
  const severity = severityOf(difference);
  if (severity === 'warning') return 0;
  if (severity === 'broken-address') return 3;
  return difference.others === undefined ? 1 : 2;
}

/** The first finding of an app and signal stays, unless a later one is stronger. A doubtful one gets the newer counts. */
export function withFindings(
  known: readonly StoredFinding[],
  added: readonly StoredFinding[],
): readonly StoredFinding[] {
  const findings = new Map<string, StoredFinding>();
  for (const finding of [...known, ...added]) {
    const key = JSON.stringify([finding.app, finding.signal]);
    const first = findings.get(key);
    if (first === undefined || first.doubt !== undefined || strengthOf(finding) > strengthOf(first))
      findings.set(key, finding);
  }
  return [...findings.values()];
}

/** Appends one point to an app's chart. */
export function withPoint(apps: readonly AppPoints[], app: string, point: StoredPoint): readonly AppPoints[] {
  if (!apps.some((each) => each.app === app))
    return apps.length < appsMax ? [...apps, { app, points: [point] }] : apps;
  return apps.map((each) =>
    each.app === app ? { ...each, points: thinned([...each.points, point]) } : each,
  );
}

/** One point with the requests of both. */
export function joined(earlier: StoredPoint, later: StoredPoint): StoredPoint {
  return {
    at: later.at,
    canaries: plus(earlier.canaries, later.canaries),
    others: plus(earlier.others, later.others),
  };
}

/** Joins the two neighbors that cover the least time, so the chart loses no request and stays evenly spaced. */
function thinned(points: readonly StoredPoint[]): readonly StoredPoint[] {
  if (points.length <= pointsMax) return points;
  const spans = points.slice(2).map(({ at }, before) => at - points[before]!.at);
  const at = 1 + spans.indexOf(Math.min(...spans));
  return [...points.slice(0, at), joined(points[at]!, points[at + 1]!), ...points.slice(at + 2)];
}
