import {
  type AppRequests,
  checkTotals,
  isRejectedWork,
  isRequestSignal,
  isStoppedCalls,
  type RequestSignal,
  type RequestComparison,
  type RequestFinding,
  type RequestRatio,
  workTotals,
} from '@conclave/center-api';
import { type PassedChecks, workKinds } from '@conclave/config-model';
import { type Say } from '../../texts/texts.js';
import { type EvidenceRow } from './report-panels.js';

/** Where the change runs. */
export type Place = 'canary' | 'release';

type Finding = Omit<RequestFinding, 'effect'>;

/** Such as `412 requests, 0 failed (0 of 2,010 before); 1 health check`. Empty when nothing has run. */
export function evidenceText(
  apps: readonly AppRequests[],
  checks: readonly (PassedChecks | undefined)[],
  say: Say,
): string {
  const work = workTotals(apps).map(({ kind, now, before }) => {
    const text = say('workFailed', { work: say(`work_${kind}`, { count: now.total }), failed: now.affected });
    return before === undefined ? text : say('workBefore', { text, ...before });
  });
  const passed = checkTotals(checks).map(({ kind, count }) => say(`check_${kind}`, { count }));
  return [...work, ...passed].join(say('semicolon'));
}

/** What has succeeded on one instance. Only a verdict counts requests, so the text must not suggest that they succeed. */
export function passedText(checks: PassedChecks | undefined, say: Say): string {
  const passed = evidenceText([], [checks], say);
  return passed === '' ? say('outcomeUncounted') : say('outcomePassed', { checks: passed });
}

/** Such as `POST /pay: 41 of 42 failed on the canary, 0 of 85 elsewhere`. */
export function findingText({ signal, comparison }: Finding, place: Place, say: Say): string {
  if (comparison === undefined || !isRequestSignal(signal)) return say('requestsOtherApp');
  const { route = 'request', slowerThanMs: ms = 0, errorCodes = {}, canary } = comparison;
  const kind = workKinds.find((each) => each === route);
  const text = say(`requestsFinding_${wordingOf(signal, comparison)}`, {
    route: kind ? say(`allWork_${kind}`) : route,
    ratio: ratioText(canary, say),
    place: say(`requestsPlace_${place}`),
    ms,
  });
  const compared = withBaseline(text, comparison, say);
  const codes = Object.entries(errorCodes).map(([code, count]) => `${code}: ${count}`);
  return codes.length === 0
    ? compared
    : say('requestsErrorCodes', { text: compared, codes: codes.join(', ') });
}

/** The routes, queues and handlers with the most failures, except those that a finding names. */
export function worstRows(
  apps: readonly AppRequests[],
  findings: readonly Finding[],
  place: Place,
  say: Say,
): readonly EvidenceRow[] {
  return apps.flatMap(({ app, worst = [] }) =>
    worst
      .map(({ name, now, before }): RequestComparison => ({
        app,
        instance: '',
        route: name,
        canary: now,
        past: before,
      }))
      .filter(({ route }) =>
        findings.every(
          ({ signal, comparison }) =>
            signal !== 'server-errors' || comparison?.app !== app || comparison.route !== route,
        ),
      )
      .map((comparison): EvidenceRow => ({
        tone: 'wait',
        text: findingText({ signal: 'server-errors', comparison }, place, say),
        detail: apps.length > 1 ? app : undefined,
      })),
  );
}

function wordingOf(
  signal: RequestSignal,
  { route = '', ignoresNotFound }: RequestComparison,
): RequestSignal | 'work' | 'calls' | 'rejected' {
  if (isRejectedWork(signal, route)) return 'work';
  if (isStoppedCalls(signal, route)) return 'calls';
  return ignoresNotFound ? 'rejected' : signal;
}

function withBaseline(text: string, { others, past }: RequestComparison, say: Say): string {
  if (others !== undefined) return say('requestsElsewhere', { text, baseline: ratioText(others, say) });
  return past === undefined ? text : say('requestsBefore', { text, baseline: ratioText(past, say) });
}

function ratioText({ affected, total }: RequestRatio, say: Say): string {
  return say('requestsRatio', { affected, total });
}
