import {
  type ExtendedNamespace,
  type InstanceNamespace,
  hasPassed,
  judgeInstance,
  urgencyOf,
} from '@conclave/center-api';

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

interface ReleaseProblem {
  readonly tone: 'bad' | '';
  readonly word: 'outcome_failed' | 'outcome_in-progress' | 'pending' | 'refused';
  /** Absent when the problem is with the namespace's own release. */
  readonly base: ExtendedNamespace | undefined;
}

/** The most urgent failed or pending release among an applied namespace and its bases. */
export function problemOf(running: InstanceNamespace): ReleaseProblem | undefined {
  if (running.state !== 'applied') return undefined;
  const base = running.extends
    ?.filter((each) => urgencyOf(each) < urgencyOf(running))
    .sort((a, b) => urgencyOf(a) - urgencyOf(b))[0];
  const release = base ?? running;
  const { state } = judgeInstance(release);
  const isApplied = release.state === 'applied';
  if (state === 'failed') return { tone: 'bad', word: isApplied ? 'outcome_failed' : 'refused', base };
  if (state === 'pending') return { tone: '', word: isApplied ? 'outcome_in-progress' : 'pending', base };
  return undefined;
}
