import { isFailedVerdict, type Progress, type TimelineRelease } from '@conclave/center-api';

type Verdicts = Pick<TimelineRelease, 'verdict' | 'afterVerdict'>;

export function hasFailed({ verdict, afterVerdict }: Verdicts): boolean {
  return afterVerdict === 'failed-later' || (verdict !== undefined && isFailedVerdict(verdict));
}

/** True when a release has failed, but its progress bar would be green, because failed work is in no instance's report. */
export function hidesFailure(
  { verdict, afterVerdict }: Verdicts,
  progress: Pick<Progress, 'rejected'> | undefined,
): boolean {
  return (verdict === 'failed' || afterVerdict === 'failed-later') && progress?.rejected === 0;
}
