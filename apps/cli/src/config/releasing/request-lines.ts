import {
  type AppRequests,
  isRequestSignal,
  requestComparisonText,
  type RequestFinding,
  type RequestSummary,
  type Rollout,
} from '@conclave/center-api';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';

const effects: Readonly<Record<Exclude<RequestFinding['effect'], 'stops'>, (env: string) => string>> = {
  accepted: () => 'accepted by resuming',
  expected: () => 'the rollout expects errors',
  'no-others': () => 'no other instance of this build served enough such requests to compare',
  'no-pause': (env) => `to pause for this: conclave config env edit ${env} --pause-on-worse-requests`,
};

/** What the application's requests have shown. The state's line has the finding that stopped the rollout. */
export function requestLines(rollout: Rollout): readonly string[] {
  return [...(rollout.requests?.apps ?? []).map(appLine), ...requestWarnings(rollout)];
}

/** One line for each finding, except the one that is the rollout's reason. */
export function requestWarnings({ env, reason, requests }: Rollout): readonly string[] {
  return (requests?.findings ?? []).flatMap(({ signal, effect, comparison }) => {
    const isKnown = isRequestSignal(signal);
    const text =
      comparison === undefined || !isKnown
        ? `the requests of another app's canary are worse (${signal})`
        : requestComparisonText(signal, comparison);
    if (text === reason?.detail) return [];
    const why = effect !== 'stops' && Object.hasOwn(effects, effect) ? `; ${effects[effect](env)}` : '';
    return visible(`warning: ${text}${why}`);
  });
}

function appLine({ app, isExercised, canaries, others }: AppRequests): string {
  if (!isExercised)
    return `requests of ${app}: not exercised; the canaries served ${counted(canaries.requests, 'request')}`;
  const elsewhere =
    others.requests === 0 ? 'none elsewhere to compare with' : summaryText(others, 'elsewhere');
  return `requests of ${app}: ${summaryText(canaries, 'on the canaries')}, ${elsewhere}`;
}

function summaryText({ requests, serverErrors, otherFailures }: RequestSummary, place: string): string {
  const others = otherFailures === 0 ? '' : `, ${otherFailures} with 4xx, 503 or no response`;
  return `${requests} ${place} (${counted(serverErrors, 'server error')}${others})`;
}
