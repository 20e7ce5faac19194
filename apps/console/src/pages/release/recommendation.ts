import {
  type ApprovalRequest,
  instanceProblems,
  type KeyTiming,
  type ReaderSummary,
} from '@conclave/center-api';

export const ways = ['release', 'rollout', 'trial'] as const;

export type Way = (typeof ways)[number];

export interface Recommendation {
  readonly way: Way;
  readonly reason:
    | 'requested'
    | 'no-instances'
    | 'uncounted'
    | 'repair'
    | 'one-instance'
    | 'restart'
    | 'unused'
    | 'withheld'
    | 'not-production'
    | 'canary';
}

export interface ChangeAndFleet {
  readonly isProduction: boolean;
  /** Includes the instances that the user cannot view. Undefined if they could not be loaded. */
  readonly instances: number | undefined;
  /** How many of them are unhealthy, or reject a release. */
  readonly failing: number;
  /** Of each changed key. */
  readonly timings: readonly KeyTiming[];
  /** True when the release leaves out the changes of an aborted rollout. */
  readonly isWithholding: boolean;
  /** The kinds of the open approval requests for these drafts. */
  readonly requested: readonly ApprovalRequest['kind'][];
}

/** A rollout in production, if a canary can test the change while another instance keeps the current values. Otherwise a direct release. */
export function recommend({
  isProduction,
  instances,
  failing,
  timings,
  isWithholding,
  requested,
}: ChangeAndFleet): Recommendation {
  const awaited = ways.find((way) => requested.includes(way));
  if (awaited !== undefined) return { way: awaited, reason: 'requested' };
  const direct = (reason: Recommendation['reason']): Recommendation => ({ way: 'release', reason });
  if (instances === undefined) return direct('uncounted');
  if (instances === 0) return direct('no-instances');
  if (instances - failing < 2) return direct(failing > 0 ? 'repair' : 'one-instance');
  if (timings.includes('restart')) return direct('restart');
  if (timings.length > 0 && timings.every((timing) => timing === 'unused')) return direct('unused');
  if (isWithholding) return direct('withheld');
  return isProduction ? { way: 'rollout', reason: 'canary' } : direct('not-production');
}

export function failingAmong({ groups }: ReaderSummary): number {
  return groups
    .filter(({ first }) =>
      instanceProblems(first).some((state) => state === 'unhealthy' || state === 'rejected'),
    )
    .reduce((sum, { count }) => sum + count, 0);
}
