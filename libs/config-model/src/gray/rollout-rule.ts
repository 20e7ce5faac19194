/**
 * A rollout's gray rule is named like a trial's. A release of the namespace therefore deletes it, and SDKs do not
 * cache it.
 */
export const rolloutRulePrefix = 'trial:rollout:';

/** The id of the rollout that a gray rule belongs to; undefined for any other rule. */
export function rolloutOfRule(rule: string | undefined): string | undefined {
  return rule?.startsWith(rolloutRulePrefix) === true ? rule.slice(rolloutRulePrefix.length) : undefined;
}
