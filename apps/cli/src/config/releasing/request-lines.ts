import {
  type AppRequests,
  type RequestFinding,
  type RequestSummary,
  type Rollout,
} from '@conclave/center-api';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';
import { checkTexts, findingText, workTexts } from './evidence-text.js';

const effects: Readonly<Record<Exclude<RequestFinding['effect'], 'stops'>, (env: string) => string>> = {
  accepted: () => 'accepted by resuming',
  expected: () => 'the rollout expects errors',
  'no-others': () => 'neither other instances nor earlier work can show whether the change is the cause',
  'no-key': () => 'no config key has the address of those calls',
  'no-pause': (env) => `to pause for this: conclave config env edit ${env} --pause-on-worse-requests`,
};

/** What the application's requests have shown. The state's line has the finding that stopped the rollout. */
export function requestLines(rollout: Rollout): readonly string[] {
  return [...(rollout.requests?.apps ?? []).flatMap(appLines), ...requestWarnings(rollout)];
}

/** One line for each finding, except the one that is the rollout's reason. */
export function requestWarnings({ env, reason, requests }: Rollout): readonly string[] {
  return (requests?.findings ?? []).flatMap(({ effect, ...finding }) => {
    const text = findingText(finding, 'on the canary');
    if (text === reason?.detail) return [];
    const why = effect !== 'stops' && Object.hasOwn(effects, effect) ? `; ${effects[effect](env)}` : '';
    return visible(`warning: ${text}${why}`);
  });
}

function appLines(requests: AppRequests): readonly string[] {
  const evidence = [...workTexts([requests]), ...checkTexts([requests.checks])];
  return [
    comparisonLine(requests),
    ...(evidence.length === 0 ? [] : [`  on the canaries: ${evidence.join('; ')}`]),
  ];
}

function comparisonLine({ app, isExercised, canaries, others, work = [] }: AppRequests): string {
  // The summaries do not include probes and queries.
  const isOnlyHttp = work.every(({ kind }) => ['request', 'probe', 'query'].includes(kind));
  const title = `${isOnlyHttp ? 'requests' : 'work'} of ${app}`;
  if (!isExercised)
    return `${title}: not exercised; the canaries served ${counted(canaries.requests, isOnlyHttp ? 'request' : 'unit')}`;
  const elsewhere =
    others.requests === 0 ? 'none elsewhere to compare with' : summaryText(others, 'elsewhere');
  return `${title}: ${summaryText(canaries, 'on the canaries')}, ${elsewhere}`;
}

function summaryText({ requests, serverErrors, otherFailures }: RequestSummary, place: string): string {
  const others = otherFailures === 0 ? '' : `, ${otherFailures} with 4xx, 503 or no response`;
  return `${requests} ${place} (${counted(serverErrors, 'server error')}${others})`;
}
