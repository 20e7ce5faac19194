import { otherCalls } from '@conclave/config-model';
import { type Difference } from './periods.js';

/**
 * What a signal does, in direct releases and rollouts.
 *
 * | Severity | Direct release | Rollout |
 * |---|---|---|
 * | `failure` | Fails at once, and rolls back under its policy | Aborts |
 * | `broken-address` | The same | Pauses |
 * | `may-be-intended` | Fails at the end of its bake, and stays current | Pauses |
 * | `warning` | Is `untested` | Continues |
 */
export type Severity = 'failure' | 'broken-address' | 'may-be-intended' | 'warning';

export function severityOf({ signal, route, doubt, isBrokenAddress }: Difference): Severity {
  if (doubt !== undefined || route === otherCalls) return 'warning';
  if (signal === 'server-errors') return 'failure';
  return isBrokenAddress === true ? 'broken-address' : 'may-be-intended';
}

/** True when it fails a direct release at once, so that its policy can roll it back. */
export function isHarmful(difference: Difference): boolean {
  const severity = severityOf(difference);
  return severity === 'failure' || severity === 'broken-address';
}
