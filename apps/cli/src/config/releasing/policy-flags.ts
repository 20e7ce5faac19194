import { type CreateRelease, defaultVerdictTimeoutMs, type ReleasePolicy } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { isUnknownField, tooOldFor } from '../base/older-center.js';
import { shareOf, timeOf } from '../base/words.js';
import { type WaitTarget } from './release-progress.js';

export interface PolicyFlags {
  readonly wait?: string | true;
  readonly timeout?: string;
  readonly rollbackOnFailure?: boolean;
  readonly skipRollback?: string;
}

/** Undefined without `--wait`. @throws UsageError. */
export function targetOf(flags: PolicyFlags): WaitTarget | undefined {
  const policy = policyOf(flags);
  return flags.wait === undefined ? undefined : targetFor(policy ?? {});
}

export function targetFor({ percentage = 100, timeoutMs, rollBack }: ReleasePolicy): WaitTarget {
  return {
    fraction: percentage / 100,
    timeoutMs: timeoutMs ?? defaultVerdictTimeoutMs,
    followsTurns: timeoutMs === undefined,
    rollsBack: rollBack,
  };
}

/** Sends a request with its policy. An older center gets it without, if this command waits and can decide by itself. */
export async function withPolicy<T>(
  flags: PolicyFlags,
  send: (fields: Pick<CreateRelease, 'policy' | 'skipRollback'>) => Promise<T>,
): Promise<T> {
  const { wait, rollbackOnFailure, skipRollback } = flags;
  try {
    return await send({ policy: policyOf(flags), skipRollback });
  } catch (error) {
    if (!isUnknownField(error, 'policy') && !isUnknownField(error, 'skipRollback')) throw error;
    if (rollbackOnFailure === true && wait === undefined)
      tooOldFor('--rollback-on-failure without --wait', 'policy')(error);
    return send({});
  }
}

function policyOf({
  wait,
  timeout,
  rollbackOnFailure: rollBack,
  skipRollback,
}: PolicyFlags): ReleasePolicy | undefined {
  if (skipRollback?.trim() === '')
    throw new UsageError('--skip-rollback needs a reason; nothing was released');
  if ((wait ?? timeout ?? rollBack) === undefined) return undefined;
  const percentage =
    wait === undefined ? undefined : wait === true ? 100 : Number((100 * shareOf(wait)).toPrecision(12));
  return { percentage, timeoutMs: timeout === undefined ? undefined : timeOf(timeout), rollBack };
}
