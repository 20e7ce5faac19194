import { type CreateRelease, defaultVerdictTimeoutMs, type ReleasePolicy } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { isUnknownField, tooOldFor } from '../base/older-center.js';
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
  send: (fields: Pick<CreateRelease, 'policy' | 'skipRollback' | 'expectErrors'>) => Promise<T>,
): Promise<T> {
  const { wait, bake, rollbackOnFailure, skipRollback, expectErrors } = flags;
  try {
    return await send({ policy: policyOf(flags), skipRollback, expectErrors });
  } catch (error) {
    const fields = ['policy', 'skipRollback'];
    if (expectErrors !== undefined)
      tooOldFor('--expect-errors in a direct release', ...fields, 'expectErrors')(error);
    if (bake !== undefined) tooOldFor('--bake in a direct release', ...fields, 'bakeMs')(error);
    if (!fields.some((field) => isUnknownField(error, field))) throw error;
    if (rollbackOnFailure === true && wait === undefined)
      tooOldFor('--rollback-on-failure without --wait', 'policy')(error);
    return send({});
  }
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
