import {
  defaultVerdictBakeMs,
  defaultVerdictTimeoutMs,
  type EffectivePolicy,
  type ReleasePolicy,
} from '@conclave/center-api';
import { shortHoldMs } from '../verdict/bake.js';

/** The user who applies a request can extend its bake and its timeout. A shorter value is replaced with the approved one. */
export function withApprovedTimes(policy: EffectivePolicy, approved: ReleasePolicy = {}): EffectivePolicy {
  const bakeMin = approved.bakeMs ?? (policy.rollBack === 'never' ? shortHoldMs : defaultVerdictBakeMs);
  // An explicit timeout also ends the bake, which the default does not.
  const timeoutMin = approved.timeoutMs ?? defaultVerdictTimeoutMs + bakeMin;
  const { bakeMs = 0, timeoutMs = 0 } = policy;
  return {
    ...policy,
    bakeMs: bakeMs >= bakeMin ? policy.bakeMs : approved.bakeMs,
    timeoutMs: timeoutMs >= timeoutMin ? policy.timeoutMs : approved.timeoutMs,
  };
}
