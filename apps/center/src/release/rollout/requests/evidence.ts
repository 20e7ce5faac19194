import {
  type RequestComparison,
  type RequestFinding,
  type RequestSignal,
  type RolloutReasonCode,
} from '@conclave/center-api';
import {
  type RequestCounts,
  requestOutcomes,
  type RequestSample,
  type RouteCounts,
} from '@conclave/config-model';
import { allRoutes, plus, tallyOf, totalOf } from './tally.js';

// These bound what the evidence adds to a rollout's row.
const pastRoutesMax = 20;
const pointsMax = 40;
const appsMax = 20;

/** A canary's requests before it got the change, as the entries of a tally. */
export interface StoredPast {
  readonly app: string;
  readonly instance: string;
  readonly routes: readonly RouteCounts[];
}

export interface StoredPoint {
  readonly at: number;
  readonly canaries: RequestCounts;
  readonly others: RequestCounts;
}

export interface AppPoints {
  readonly app: string;
  readonly points: readonly StoredPoint[];
}

export interface StoredFinding extends RequestComparison {
  readonly signal: RequestSignal;
}

/** What a rollout's row keeps about requests. Earlier centers carry it along, and ignore it. */
export interface StoredRequests {
  readonly pasts?: readonly StoredPast[] | undefined;
  readonly apps?: readonly AppPoints[];
  readonly findings?: readonly StoredFinding[];
  /** The pauses that a user has resumed. */
  readonly accepted?: readonly RolloutReasonCode[];
}

/** The parts of a rollout's row that decide what a finding does. */
interface Terms {
  readonly expectErrors?: string | undefined;
  readonly pausesOnRequests?: true | undefined;
  readonly progress: { readonly requests?: StoredRequests | undefined };
}

export function effectOf(terms: Terms, { signal, others }: StoredFinding): RequestFinding['effect'] {
  if (terms.expectErrors !== undefined) return 'expected';
  if (others === undefined) return 'no-others';
  if (signal === 'server-errors') return 'stops';
  if (terms.pausesOnRequests !== true) return 'no-pause';
  return terms.progress.requests?.accepted?.includes(signal) === true ? 'accepted' : 'stops';
}

/** Keeps the routes that failed most. The others are compared with the past of all routes. */
export function storedPast(
  { app, instance }: Pick<StoredPast, 'app' | 'instance'>,
  samples: readonly RequestSample[],
): StoredPast | undefined {
  const failed = (counts: RequestCounts): number => totalOf(counts) - counts[requestOutcomes.ok]!;
  const routes = [...tallyOf(samples.flatMap((sample) => sample.routes))].sort(
    ([one, a], [other, b]) =>
      Number(other === allRoutes) - Number(one === allRoutes) ||
      failed(b) - failed(a) ||
      totalOf(b) - totalOf(a),
  );
  return routes.length === 0 ? undefined : { app, instance, routes: routes.slice(0, 1 + pastRoutesMax) };
}

/** The first finding of an app and signal stays, unless a later one has a comparison with others that it lacks. */
export function withFindings(
  known: readonly StoredFinding[],
  added: readonly StoredFinding[],
): readonly StoredFinding[] {
  const findings = new Map<string, StoredFinding>();
  for (const finding of [...known, ...added]) {
    const key = JSON.stringify([finding.app, finding.signal]);
    const first = findings.get(key);
    if (first === undefined || (first.others === undefined && finding.others !== undefined))
      findings.set(key, finding);
  }
  return [...findings.values()];
}

/** Appends one point to an app's chart. */
export function withPoint(apps: readonly AppPoints[], app: string, point: StoredPoint): readonly AppPoints[] {
  if (!apps.some((each) => each.app === app))
    return apps.length < appsMax ? [...apps, { app, points: [point] }] : apps;
  return apps.map((each) => (each.app === app ? { app, points: thinned([...each.points, point]) } : each));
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
