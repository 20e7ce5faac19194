import {
  type AppRequests,
  isRequestSignal,
  requestComparisonText,
  type RequestRatio,
  type WorkCount,
  type WorkFinding,
} from '@conclave/center-api';
import { checkKinds, type PassedChecks, type WorkKind, workKinds } from '@conclave/config-model';
import { counted } from '../base/changes.js';

const workNames: Readonly<Record<WorkKind, readonly [singular: string, plural: string]>> = {
  request: ['request', 'requests'],
  job: ['job', 'jobs'],
  message: ['message', 'messages'],
  graphql: ['GraphQL operation', 'GraphQL operations'],
  query: ['query', 'queries'],
  custom: ['unit of recorded work', 'units of recorded work'],
  probe: ['health probe', 'health probes'],
};

const checkNames: Readonly<Record<keyof PassedChecks, string>> = {
  handler: 'change handler',
  resource: 'rebuilt resource',
  job: 'scheduled job',
  'health-check': 'health check',
  start: 'start',
};

/** One part for each kind of work that has run, such as `412 requests, 0 failed (0 of 2,010 before)`. */
export function workTexts(apps: readonly AppRequests[]): readonly string[] {
  const all = apps.flatMap(({ work = [] }) => work);
  return workKinds.flatMap(
    (kind) =>
      workText(
        kind,
        all.filter((each) => each.kind === kind),
      ) ?? [],
  );
}

/** One part for each kind of check, with the highest number that an instance has passed. */
export function checkTexts(passed: readonly (PassedChecks | undefined)[]): readonly string[] {
  return checkKinds.flatMap((kind) => {
    const count = Math.max(0, ...passed.map((checks) => checks?.[kind] ?? 0));
    return count === 0 ? [] : counted(count, checkNames[kind]);
  });
}

/** @param place where the change runs. */
export function findingText({ signal, comparison }: Omit<WorkFinding, 'effect'>, place: string): string {
  if (comparison === undefined) return `the work of another app is worse ${place} (${signal})`;
  return isRequestSignal(signal)
    ? requestComparisonText(signal, comparison, place)
    : `the work of ${comparison.app} is worse ${place} (${String(signal)})`;
}

function workText(kind: WorkKind, counts: readonly WorkCount[]): string | undefined {
  const now = sum(counts.map((each) => each.now));
  if (now.total === 0) return undefined;
  const before = sum(counts.flatMap((each) => each.before ?? []));
  const past =
    before.total === 0 ? '' : ` (${numberText(before.affected)} of ${numberText(before.total)} before)`;
  const [singular, plural] = workNames[kind];
  return `${numberText(now.total)} ${now.total === 1 ? singular : plural}, ${numberText(now.affected)} failed${past}`;
}

function sum(ratios: readonly RequestRatio[]): RequestRatio {
  return ratios.reduce((a, b) => ({ affected: a.affected + b.affected, total: a.total + b.total }), {
    affected: 0,
    total: 0,
  });
}

function numberText(count: number): string {
  return count.toLocaleString('en-US');
}
