import { type Progress } from './instance.js';
import { hasFailedInUse, type Judgement } from './judgement.js';

/** Every instance counts in one of these numbers. The others give details. */
const countedStates = {
  failed: 'rejected',
  pending: 'pending',
  unknown: 'unknown',
  working: 'applied',
  untested: 'applied',
} as const;

type Counts = Pick<
  Progress,
  'applied' | 'pending' | 'rejected' | 'unknown' | 'failed' | 'restarting' | 'unconfirmed' | 'notExercised'
>;

/** The numbers of the release itself, and how many other instances have the draft of a trial or rollout instead. */
export function releaseCounts(
  progress: Progress,
): Readonly<Record<'applied' | 'pending' | 'rejected' | 'failed' | 'selected', number>> {
  const { applied = 0, pending = 0, rejected = 0, failed = 0 } = progress.selected ?? {};
  return {
    applied: progress.applied - applied,
    pending: progress.pending - pending,
    rejected: progress.rejected - rejected,
    failed: (progress.failed ?? 0) - failed,
    selected: applied + pending + rejected,
  };
}

/** Adds up judgements to the numbers of a {@link Progress}. */
export class ProgressCounts {
  private readonly counts = {
    applied: 0,
    pending: 0,
    rejected: 0,
    unknown: 0,
    failed: 0,
    restarting: 0,
    unconfirmed: 0,
    untested: 0,
  };
  private readonly causes = new Set<string>();

  /** @returns the number in which these instances count. */
  add(judgement: Judgement, instances = 1): (typeof countedStates)[Judgement['state']] {
    const { counts } = this;
    const { state, cause = 'unchecked' } = judgement;
    counts[countedStates[state]] += instances;
    if (hasFailedInUse(judgement)) counts.failed += instances;
    if (state === 'pending' && (cause === 'restart' || cause === 'start')) counts.restarting += instances;
    if (state === 'untested') counts[cause === 'older-sdk' ? 'unconfirmed' : 'untested'] += instances;
    if (state === 'untested' && cause !== 'older-sdk') this.causes.add(cause);
    return countedStates[state];
  }

  totals(): Counts {
    const { applied, pending, rejected, untested, ...optional } = this.counts;
    return {
      applied,
      pending,
      rejected,
      ...Object.fromEntries(Object.entries(optional).filter(([, count]) => count > 0)),
      ...(untested > 0 && { notExercised: { instances: untested, causes: [...this.causes].sort() } }),
    };
  }
}
