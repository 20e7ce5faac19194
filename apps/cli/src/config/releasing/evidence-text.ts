import {
  type AppRequests,
  checkTotals,
  isRequestSignal,
  isStoppedCalls,
  type RequestSignal,
  requestComparisonText,
  type WorkCount,
  type WorkFinding,
  workTotals,
} from '@conclave/center-api';
import { type PassedChecks, type WorkKind } from '@conclave/config-model';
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

const signalNames: Readonly<Record<RequestSignal, string>> = {
  'server-errors': 'more server errors',
  'client-errors': 'more 4xx responses or rejected work',
  unavailable: 'more 503 responses',
  overdue: 'more overdue requests',
  slow: 'slower responses',
  'lost-traffic': 'lost traffic',
  'failed-calls': 'more failed calls',
};

/** One part for each kind of work that has run, such as `412 requests, 0 failed (0 of 2,010 before)`. */
export function workTexts(apps: readonly AppRequests[]): readonly string[] {
  return workTotals(apps).map(workText);
}

/** Like {@link workTexts}, without the failures, such as `412 requests`. */
export function amountTexts(apps: readonly AppRequests[]): readonly string[] {
  return workTotals(apps).map(amountText);
}

/** One part for each kind of check, with the highest number that an instance has passed. */
export function checkTexts(passed: readonly (PassedChecks | undefined)[]): readonly string[] {
  return checkTotals(passed).map(({ kind, count }) => counted(count, checkNames[kind]));
}

/** @param place where the change runs. */
export function findingText({ signal, comparison }: Omit<WorkFinding, 'effect'>, place: string): string {
  if (comparison === undefined) return `the work of another app is worse ${place} (${signal})`;
  return isRequestSignal(signal)
    ? requestComparisonText(signal, comparison, place)
    : `the work of ${comparison.app} is worse ${place} (${String(signal)})`;
}

export function signalText({ signal, comparison }: Omit<WorkFinding, 'effect'>): string {
  if (!isRequestSignal(signal)) return String(signal);
  return isStoppedCalls(signal, comparison?.route ?? '') ? 'stopped calls' : signalNames[signal];
}

function workText(count: WorkCount): string {
  const { now, before } = count;
  const past =
    before === undefined ? '' : ` (${numberText(before.affected)} of ${numberText(before.total)} before)`;
  return `${amountText(count)}, ${numberText(now.affected)} failed${past}`;
}

function amountText({ kind, now }: WorkCount): string {
  const [singular, plural] = workNames[kind];
  return `${numberText(now.total)} ${now.total === 1 ? singular : plural}`;
}

function numberText(count: number): string {
  return count.toLocaleString('en-US');
}
