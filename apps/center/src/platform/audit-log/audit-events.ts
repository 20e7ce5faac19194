import { type AuditAction } from '@conclave/center-api';
import { type AuditRow, type CatalogueObject, type Place } from '@conclave/config-model';

interface Namespace {
  readonly app: string;
  readonly namespace: string;
}

interface KeyOwner {
  readonly env: string;
  readonly app: string;
  readonly namespace?: string;
}

interface Release {
  readonly env: string;
  readonly releases: NonNullable<AuditRow['releases']>;
  readonly comment?: string;
  /** From `packPaths`. */
  readonly paths: string;
  readonly restoredTo?: number;
  readonly editors?: AuditRow['editors'];
  readonly approvedBy?: string | undefined;
}

interface Trial {
  readonly env: string;
  readonly app: string;
  readonly namespace?: string;
  readonly instance: string;
  readonly drafts: readonly string[];
}

type LifecycleStep = 'cloned' | 'deleted' | 'restored' | 'purge-suspended' | 'purged';
/** `detail` is the source of a clone, or the keys that remain after an app's purge. */
type LifecycleFields = Record<
  `${CatalogueObject['kind']}-${LifecycleStep}`,
  Place & { readonly detail?: string }
>;

interface Rollout extends Partial<Namespace> {
  readonly env: string;
  readonly drafts: readonly string[];
  /** The rollout's id. */
  readonly detail: string;
  readonly approvedBy?: string | undefined;
}

interface Approval {
  readonly env: string;
  readonly drafts: readonly string[];
  /** The request's id. */
  readonly subject: string;
  /** The kind of change. */
  readonly detail: string;
  readonly comment?: string;
}

/** `subject` is the name, and `detail` the holder's token. Wider names have no `app`, so only root reads them. */
interface RemovedHolder {
  readonly env?: string;
  readonly app?: string;
  readonly subject: string;
  readonly detail: string;
  readonly comment: string;
}

/** `subject` is the job's name. As for a lock, a wider one has no `app`. */
interface ScheduledJob {
  readonly env?: string | undefined;
  readonly app?: string | undefined;
  readonly subject: string;
}

/** The fields of each audited action. Its `env`, `app`, `namespace` and `releases` decide who can read the entry. */
interface AuditFields extends LifecycleFields {
  // Releases
  readonly released: Release;
  readonly 'rolled-back': Release;
  /** `detail` is the number of the release. */
  readonly 'release-failed': Namespace & { readonly env: string; readonly detail: string };
  /** `detail` is the verdict, and `reason` says why the policy's rollback did not happen. */
  readonly 'release-concluded': Pick<Release, 'env' | 'releases'> & {
    readonly detail: string;
    readonly reason?: string;
  };
  readonly 'rollback-skipped': Pick<Trial, 'env' | 'drafts'> & { readonly comment: string };
  readonly 'draft-discarded': Namespace & { readonly env: string };
  readonly 'trial-started': Trial;
  readonly 'trial-ended': Trial & { readonly reason: string };

  // Preflight. `detail` lists the apps that rejected the release, and `comment` is the reason.
  readonly 'preflight-overridden': Namespace & {
    readonly env: string;
    readonly detail: string;
    readonly comment: string;
  };
  readonly 'preflight-acknowledged': Namespace & { readonly env: string; readonly detail: string };
  /** `subject` is the instance that may connect with the values, and `detail` lists its resources. */
  readonly 'preflight-connected': Namespace & Record<'env' | 'subject' | 'detail', string>;

  // Sharing. For a link, `subject` is the extending app. For a grant, it is the token, and `detail` is the base.
  readonly 'link-approved': Namespace & { readonly env: string; readonly subject: string };
  readonly 'link-rejected': Namespace & { readonly env: string; readonly subject: string };
  readonly 'grant-added': Record<'env' | 'app' | 'subject' | 'detail', string>;
  readonly 'grant-revoked': Record<'env' | 'app' | 'subject' | 'detail', string>;

  // Environments, apps and namespaces
  readonly 'env-created': { readonly env: string };
  readonly 'app-created': { readonly app: string };
  readonly 'namespace-created': Namespace;
  readonly 'namespace-changed': Namespace;
  readonly 'env-changed': { readonly env: string };
  readonly 'env-rollback-enabled': { readonly env: string };
  readonly 'env-rollback-disabled': { readonly env: string };
  readonly 'env-pause-enabled': { readonly env: string };
  readonly 'env-pause-disabled': { readonly env: string };
  readonly 'app-changed': { readonly app: string };

  // Rollouts
  readonly 'rollout-started': Rollout;
  readonly 'errors-expected': (Rollout | Pick<Trial, 'env' | 'drafts'>) & { readonly comment: string };
  readonly 'rollout-paused': Rollout & { readonly reason: string };
  readonly 'rollout-resumed': Rollout;
  readonly 'rollout-promoted': Rollout;
  readonly 'rollout-aborted': Rollout & { readonly reason: string };

  // Protected environments
  readonly 'env-protected': { readonly env: string };
  readonly 'env-unprotected': { readonly env: string };
  readonly 'env-emergency-allowed': { readonly env: string };
  readonly 'env-emergency-disallowed': { readonly env: string };
  readonly 'emergency-restored': Omit<Approval, 'detail'>;
  readonly 'emergency-reviewed': Omit<Approval, 'detail'>;
  readonly 'approval-requested': Approval;
  readonly 'approval-granted': Approval;
  readonly 'approval-rejected': Approval;
  readonly 'approval-withdrawn': Approval;

  // Locks and elections
  readonly 'lock-force-released': RemovedHolder;
  readonly 'leader-stepped-down': RemovedHolder;
  readonly 'key-prefix-added': { readonly subject: string };
  readonly 'key-prefix-removed': { readonly subject: string };

  // Scheduled jobs. `detail` is the ID of the requested run, or the number of jobs of which `subject` is the first.
  readonly 'job-run-requested': ScheduledJob & { readonly detail: string };
  readonly 'job-removed': ScheduledJob;
  readonly 'job-unhealthy': ScheduledJob & { readonly detail: string; readonly reason: string };
  readonly 'job-recovered': ScheduledJob & { readonly detail: string };

  // Tokens. `subject` is the token's name.
  readonly 'token-created': { readonly env: string; readonly app: string; readonly subject: string };
  readonly 'token-deleted': { readonly env: string; readonly app: string; readonly subject: string };

  // Secrets. Without a namespace, a key event is about app keys.
  readonly 'secret-revealed': KeyOwner & { readonly subject: string };
  readonly 'secrets-copied': KeyOwner & { readonly detail: string };
  readonly 'cleartext-purged': KeyOwner & { readonly detail: string };
  readonly 'app-key-revealed': KeyOwner & { readonly subject: string };
  readonly 'app-key-added': KeyOwner & { readonly subject: string };
  readonly 'key-rotated': KeyOwner;
  readonly 'keys-retired': KeyOwner & { readonly detail: string };
  readonly 'key-reader-added': KeyOwner & { readonly subject: string };
  readonly 'key-reader-removed': KeyOwner & { readonly subject: string };
  readonly 'master-key-changed': { readonly subject: string };
  /** `detail` is the number of instances without a key. */
  readonly 'missing-keys-overridden': Pick<Trial, 'env' | 'drafts'> & {
    readonly comment: string;
    readonly detail: string;
  };

  // Users. `subject` is the user's name.
  readonly 'user-created': { readonly subject: string };
  readonly 'user-deleted': { readonly subject: string };
  readonly 'password-changed': { readonly subject: string };
  readonly 'password-reset': { readonly subject: string };
  readonly 'role-granted': Partial<KeyOwner> & { readonly subject: string; readonly detail: string };
  readonly 'role-revoked': Partial<KeyOwner> & { readonly subject: string; readonly detail: string };
  readonly 'administrator-created': { readonly subject: string };
  readonly 'authentication-enabled': object;

  // Changes that no center has made. `comment` says where to find their author.
  readonly 'authentication-disabled': { readonly comment: string };
  readonly 'access-changed': { readonly comment: string };

  // Signing in. `subject` is a user, the issuer or a rule. `detail` is the rule's terms, the person, or an address.
  readonly 'person-unblocked': { readonly subject: string };
  readonly 'sso-configured': { readonly subject: string };
  readonly 'sso-removed': { readonly subject: string };
  readonly 'pipeline-rule-created': { readonly subject: string; readonly detail: string };
  readonly 'pipeline-rule-deleted': { readonly subject: string };
  readonly 'account-linked': { readonly subject: string; readonly detail: string };
  readonly 'account-unlinked': { readonly subject: string; readonly detail: string };
  readonly 'cli-login-confirmed': { readonly subject: string; readonly detail: string };
  readonly 'session-revoked': { readonly subject: string; readonly detail: string };

  // Webhooks. `subject` is the webhook's name, and `detail` is the origin of its URL.
  readonly 'webhook-created': { readonly subject: string; readonly detail: string };
  readonly 'webhook-tested': { readonly subject: string };
  readonly 'webhook-deleted': { readonly subject: string };
}

/** The store itself audits a restore. The other two actions occur only in stored entries. */
type CenterAction = Exclude<AuditAction, 'restored' | 'token-upgraded' | 'data-keys-exported'>;

/** Any event can have `settings`, which come from `changedSettings`. */
export type AuditEvent = {
  [Action in CenterAction]: { readonly action: Action } & AuditFields[Action] & Pick<AuditRow, 'settings'>;
}[CenterAction];
