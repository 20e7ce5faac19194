import { type CreateRelease, defaultVerdictTimeoutMs, type ReleasePolicy } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { type ConfigSession } from '../base/session.js';
import { durationOf, shareOf } from '../base/words.js';
import { type WaitTarget } from './release-progress.js';

export interface PolicyFlags {
  /** False for `--no-wait`. */
  readonly wait?: string | boolean;
  /** Set by {@link withProductionDefaults}. */
  readonly waitsByDefault?: true;
  readonly timeout?: string;
  readonly bake?: string;
  readonly expectErrors?: string;
  readonly rollbackOnFailure?: boolean;
  readonly skipRollback?: string;
}

interface ReleaseFlags extends PolicyFlags {
  /** Set by {@link withProductionDefaults}. */
  readonly isProduction?: true;
  readonly dryRun?: boolean;
  readonly rollout?: unknown;
  readonly gray?: unknown;
}

/** A direct release in production waits for its verdict. Call it before the release, so that a failure here changes nothing. */
export async function withProductionDefaults<Flags extends ReleaseFlags>(
  { center, env }: ConfigSession,
  flags: Flags,
): Promise<Flags & ReleaseFlags> {
  if ((flags.rollout ?? flags.gray) !== undefined) return flags;
  // A wrong flag needs no config center.
  policyOf(flags);
  const isProduction = (await center.envs()).some((each) => each.name === env && each.isProduction);
  if (!isProduction) return flags;
  const waitsByDefault = flags.wait === undefined && flags.dryRun !== true;
  return { ...flags, isProduction, ...(waitsByDefault && { waitsByDefault }) };
}

/** Undefined if the command does not wait. @throws UsageError. */
export function targetOf(flags: PolicyFlags): WaitTarget | undefined {
  const target = targetFor(policyOf(flags) ?? {});
  if (flags.waitsByDefault === true) return { ...target, isDefault: true };
  return flags.wait === undefined || flags.wait === false ? undefined : target;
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
  wait = false,
  waitsByDefault,
  timeout,
  bake,
  rollbackOnFailure: rollBack,
  skipRollback,
}: PolicyFlags): ReleasePolicy | undefined {
  if (skipRollback?.trim() === '')
    throw new UsageError('--skip-rollback needs a reason; nothing was released');
  // During a rolling upgrade, a center of 0.6.0 reaches a verdict only for a request with a policy.
  if (wait === false && (waitsByDefault ?? timeout ?? bake ?? rollBack) === undefined) return undefined;
  const percentage =
    wait === false ? undefined : wait === true ? 100 : Number((100 * shareOf(wait)).toPrecision(12));
  return {
    percentage,
    timeoutMs: durationOf('--timeout', timeout),
    bakeMs: durationOf('--bake', bake),
    rollBack,
  };
}
