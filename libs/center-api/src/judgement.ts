import { type InstanceOutcome } from '@conclave/config-model';

/** What an instance reports about one release, compared with the release that it should run. */
export interface ComparedRelease {
  readonly state: 'applied' | 'pending' | 'rejected' | 'missing' | 'unknown';
  readonly outcome?: InstanceOutcome | undefined;
}

/**
 * The causes of an outcome, and three more. `rejected`: the values failed validation. `not-received`: the instance has
 * not reported the release. `older-sdk`: the instance is unsupported, or its report has no readable outcome. Stored
 * verdicts have this name.
 */
export type JudgementCause =
  | NonNullable<InstanceOutcome['cause']>
  | 'rejected'
  | 'not-received'
  | 'older-sdk';

/** Whether one instance works with one release. */
export interface Judgement {
  /** `untested`: it runs the release, and nothing has exercised it. `unknown`: it is unsupported. */
  readonly state: 'failed' | 'pending' | 'unknown' | 'working' | 'untested';
  /** Absent for `working`. */
  readonly cause?: JudgementCause | undefined;
}

const statesOfOutcomes = {
  'in-progress': 'pending',
  working: 'working',
  failed: 'failed',
  'not-exercised': 'untested',
} as const;

const mostUrgentFirst: readonly Judgement['state'][] = [
  'failed',
  'pending',
  'unknown',
  'working',
  'untested',
];

/** The only rule for whether an instance works with a release. The config center, the CLI and the console use it. */
export function judgeInstance({ state, outcome }: ComparedRelease): Judgement {
  if (state === 'unknown') return { state, cause: 'older-sdk' };
  if (state === 'rejected')
    return { state: 'failed', cause: outcome?.state === 'failed' ? outcome.cause : 'rejected' };
  if (state !== 'applied') return { state: 'pending', cause: outcome?.cause ?? 'not-received' };
  if (outcome === undefined) return { state: 'untested', cause: 'older-sdk' };
  return { state: statesOfOutcomes[outcome.state], cause: outcome.cause };
}

/** True when the instance runs the release, and nothing has failed or is in progress. */
export function hasPassed({ state }: Pick<Judgement, 'state'>): boolean {
  return state === 'working' || state === 'untested';
}

/** True when the application has failed with the values. A rejection keeps them from the application. */
export function hasFailedInUse({ state, cause }: Judgement): boolean {
  return state === 'failed' && cause !== 'rejected';
}

/** Lower is more urgent. Within a state, a release that the instance does not run comes first, and one without an outcome last. */
export function urgencyOf(release: ComparedRelease): number {
  const { state, cause } = judgeInstance(release);
  const within = release.state !== 'applied' ? 0 : cause === 'older-sdk' ? 2 : 1;
  return 3 * mostUrgentFirst.indexOf(state) + within;
}
