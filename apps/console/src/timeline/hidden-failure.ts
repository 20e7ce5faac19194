import { type Progress, type TimelineRelease } from '@conclave/center-api';

/** True when a release has failed, but its progress bar would be green, because failed work is in no instance's report. */
export function hidesFailure(
  { verdict, afterVerdict }: Pick<TimelineRelease, 'verdict' | 'afterVerdict'>,
  progress: Pick<Progress, 'rejected'> | undefined,
): boolean {
  return (verdict === 'failed' || afterVerdict === 'failed-later') && progress?.rejected === 0;
}
