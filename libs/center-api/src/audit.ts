import { type ActivityEntry } from './activity.js';

/** Every action that this version audits. Entries of a later version can have others. */
export const auditActions = [
  'released',
  'rolled-back',
  'release-failed',
  'release-concluded',
  'rollback-skipped',
  'errors-expected',
  'draft-discarded',
  'trial-started',
  'trial-ended',
  'preflight-overridden',
  'preflight-acknowledged',
  'preflight-connected',
  'link-approved',
  'link-rejected',
  'grant-added',
  'grant-revoked',
  'env-created',
  'app-created',
  'namespace-created',
  'namespace-changed',
  'env-changed',
  'env-rollback-enabled',
  'env-rollback-disabled',
  'env-pause-enabled',
  'env-pause-disabled',
  'app-changed',
  'env-cloned',
  'env-deleted',
  'env-restored',
  'env-purge-suspended',
  'env-purged',
  'app-cloned',
  'app-deleted',
  'app-restored',
  'app-purge-suspended',
  'app-purged',
  'namespace-cloned',
  'namespace-deleted',
  'namespace-restored',
  'namespace-purge-suspended',
  'namespace-purged',
  'rollout-started',
  'rollout-paused',
  'rollout-resumed',
  'rollout-promoted',
  'rollout-aborted',
  'env-protected',
  'env-unprotected',
  'env-emergency-allowed',
  'env-emergency-disallowed',
  'emergency-restored',
  'emergency-reviewed',
  'approval-requested',
  'approval-granted',
  'approval-rejected',
  'approval-withdrawn',
  'lock-force-released',
  'leader-stepped-down',
  'key-prefix-added',
  'key-prefix-removed',
  'job-run-requested',
  'job-removed',
  'job-unhealthy',
  'job-recovered',
  'token-created',
  'token-upgraded',
  'token-deleted',
  'secret-revealed',
  'secrets-copied',
  'cleartext-purged',
  'app-key-revealed',
  'data-keys-exported',
  'app-key-added',
  'key-rotated',
  'keys-retired',
  'key-reader-added',
  'key-reader-removed',
  'master-key-changed',
  'missing-keys-overridden',
  'user-created',
  'user-deleted',
  'password-changed',
  'password-reset',
  'role-granted',
  'role-revoked',
  'person-unblocked',
  'sso-configured',
  'sso-removed',
  'pipeline-rule-created',
  'pipeline-rule-deleted',
  'account-linked',
  'account-unlinked',
  'cli-login-confirmed',
  'session-revoked',
  'administrator-created',
  'authentication-enabled',
  'authentication-disabled',
  'access-changed',
  'webhook-created',
  'webhook-tested',
  'webhook-deleted',
  'restored',
] as const;

export type AuditAction = (typeof auditActions)[number];

/** The settings whose changes the audit log records. Entries of a later version can have others. */
export const auditedSettings = [
  'production',
  'enforcePreflight',
  'rollbackOnFailure',
  'pauseOnWorseRequests',
  'isProtected',
  'allowsEmergency',
  'order',
  'public',
  'description',
  'issuer',
  'clientId',
  'clientSecret',
  'label',
  'contact',
  'scopes',
  'groupsClaim',
  'allowedDomains',
  'allowedGroups',
  'envs',
  'apps',
  'events',
] as const;

export type AuditedSetting = (typeof auditedSettings)[number];

/** Filters for the audit log. An entry must match all given fields. */
export interface AuditQuery {
  /** The deletion, restore and purge of any environment match too. */
  readonly env?: string;
  /** A substring of the name of the author, an editor or the approver. This filter and `changed` are case-insensitive. */
  readonly by?: string;
  readonly app?: string;
  readonly namespace?: string;
  /** Only releases that changed, added or removed a path which contains this string. */
  readonly changed?: string;
  readonly action?: string;
  /** Only entries from `since` on and before `until`, in milliseconds since the Unix epoch. */
  readonly since?: number;
  readonly until?: number;
  /** Only entries older than the one with this id. */
  readonly before?: string;
  /** The maximum number of entries; default 50, at most 100. */
  readonly limit?: number;
}

export interface AuditPage {
  /** The entries, newest first. */
  readonly entries: readonly ActivityEntry[];
  /** True if older entries match too. Request them with `before`. */
  readonly hasMore: boolean;
  readonly isIndexing: boolean;
}
