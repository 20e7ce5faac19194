import { type CreateRelease, defaultVerdictTimeoutMs, type ReleasePolicy } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { durationOf, shareOf } from '../base/words.js';
import { type WaitTarget } from './release-progress.js';

export interface PolicyFlags {
  readonly wait?: string | true;
  readonly timeout?: string;
  readonly bake?: string;
  readonly expectErrors?: string;
  readonly rollbackOnFailure?: boolean;
  readonly skipRollback?: string;
}

/** Undefined without `--wait`. @throws UsageError. */
export function targetOf(flags: PolicyFlags): WaitTarget | undefined {
  const policy = policyOf(flags);
  return flags.wait === undefined ? undefined : targetFor(policy ?? {});
}

export function targetFor({
  percentage = 100,
  timeoutMs,
}: Pick<ReleasePolicy, 'percentage' | 'timeoutMs'>): WaitTarget {
  return {
    fraction: percentage / 100,
    timeoutMs: timeoutMs ?? defaultVerdictTimeoutMs,
    followsTurns: timeoutMs === undefined,
  };
}

/** The fields that the flags add to a request. @throws UsageError. */
export function policyFields(
  flags: PolicyFlags,
): Pick<CreateRelease, 'policy' | 'skipRollback' | 'expectErrors'> {
  const { skipRollback, expectErrors } = flags;
  return { policy: policyOf(flags), skipRollback, expectErrors };
}

function policyOf({
  wait,
  timeout,
  bake,
  rollbackOnFailure: rollBack,
  skipRollback,
}: PolicyFlags): ReleasePolicy | undefined {
  if (skipRollback?.trim() === '')
    throw new UsageError('--skip-rollback needs a reason; nothing was released');
  if ((wait ?? timeout ?? bake ?? rollBack) === undefined) return undefined;
  const percentage =
    wait === undefined ? undefined : wait === true ? 100 : Number((100 * shareOf(wait)).toPrecision(12));
  return {
    percentage,
    timeoutMs: durationOf('--timeout', timeout),
    bakeMs: durationOf('--bake', bake),
    rollBack,
  };
}
