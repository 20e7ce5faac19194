export * from './access.js';
export * from './activity.js';
export * from './audit.js';
export { authorHeader, formatAuthor, parseAuthor } from './author.js';
export * from './catalogue.js';
export { CenterClient, type CenterClientOptions } from './center-client.js';
export * from './changed-keys.js';
export * from './cluster.js';
export * from './coordination.js';
export {
  type ComparedEnvironment,
  type ComparedExtends,
  type ComparedValue,
  compareReleases,
  type Comparison,
  type DraftMarks,
  type EnvironmentPair,
  readEnvironments,
} from './comparison.js';
export {
  baseForSave,
  changeCount,
  changedSettings,
  type ChangedSetting,
  editsOf,
  settingsBetween,
} from './draft-changes.js';
export { checkSeenValues } from './edit-condition.js';
export * from './evidence-totals.js';
export * from './failure.js';
export { InheritedSecrets, readInheritance, withInheritedSecretsKept } from './inherited-secrets.js';
export * from './instance.js';
export * from './instance-page.js';
export { releasedDocument } from './interrupted-write.js';
export * from './judgement.js';
export * from './production-name.js';
export * from './rotation.js';
export type * from './jobs.js';
export * from './lifecycle.js';
export { LifecycleClient } from './lifecycle-client.js';
export * from './line-diff.js';
export * from './live.js';
export * from './namespace.js';
export type * from './preflight.js';
export * from './promotion.js';
export * from './progress-counts.js';
export * from './release.js';
export * from './request-outcome.js';
export type * from './resolve-options.js';
export * from './review-groups.js';
export * from './scheduled-jobs.js';
export * from './search.js';
export * from './securing.js';
export * from './shown-changes.js';
export * from './sign-in.js';
export * from './token-url.js';
export * from './trial.js';
export * from './sharing.js';
export * from './approval.js';
export * from './approval-client.js';
export * from './rollout.js';
export * from './rollout-client.js';
export * from './rollout-plan.js';
export * from './rollout-requests.js';
export { isBlank, SecretGaps } from './secret-gaps.js';
export type * from './secrets.js';
export { type SecretsClient } from './secrets-client.js';
export { upgradeAdvice } from './unsupported.js';
export * from './users.js';
export {
  type DeclaredKeys,
  type KeyTiming,
  keyTimings,
  maskedComparison,
  secretPathsOf,
  warningsAfter,
} from './declared.js';
export * from './verdict.js';
export * from './webhook.js';
export type * from './explain.js';
export type * from './fleet.js';
export { type IncidentClient } from './incident-client.js';
export type * from './restore.js';
export * from './status.js';
export type * from './timeline.js';
