import { type InstanceNamespace, hasPassed, judgeInstance } from '@conclave/center-api';

/** The display of each state of a release: the CSS class of the dot, and the text. */
export const stateDots = {
  applied: '',
  pending: 'wait',
  missing: 'wait',
  unknown: 'wait',
  rejected: 'bad',
} as const;

const stateWords = {
  applied: 'applied',
  pending: 'pending',
  missing: 'missing',
  unknown: 'notReported',
  rejected: 'refused',
} as const;

/** A release that an instance has received does not count as applied while it is in progress, or has failed. */
export function displayOf(
  state: keyof typeof stateWords,
  outcome: InstanceNamespace['outcome'],
): { readonly dot: string; readonly word: (typeof stateWords)[typeof state] | 'outcomeReceived' } {
  const judged = judgeInstance({ state, outcome });
  if (state === 'applied' && !hasPassed(judged))
    return { dot: judged.state === 'failed' ? 'bad' : 'wait', word: 'outcomeReceived' };
  return { dot: stateDots[state], word: stateWords[state] };
}
