import { type AuditRow, type CatalogueObject, type Place } from '@conclave/config-model';

interface Namespace {
  readonly app: string;
  readonly namespace: string;
}

interface Release {
  readonly env: string;
  readonly releases: NonNullable<AuditRow['releases']>;
  readonly comment?: string;
  /** From `packPaths`. */
  readonly paths: string;
}

interface Trial {
  readonly env: string;
  readonly app: string;
  readonly namespace?: string;
  readonly instance: string;
  readonly drafts: readonly string[];
}

type LifecycleStep = 'cloned' | 'deleted' | 'restored' | 'purge-suspended' | 'purged';
/** `detail` is the source of a clone. */
type LifecycleFields = Record<
  `${CatalogueObject['kind']}-${LifecycleStep}`,
  Place & { readonly detail?: string }
>;

/** `subject` is the name, and `detail` the holder's token. Wider names have no `app`, so only root reads them. */
interface RemovedHolder {
  readonly env?: string;
  readonly app?: string;
  readonly subject: string;
  readonly detail: string;
  readonly comment: string;
}

/** The fields of each audited action. Its `env`, `app`, `namespace` and `releases` decide who can read the entry. */
interface AuditFields extends LifecycleFields {
  // Releases
  readonly released: Release;
  readonly 'rolled-back': Release;
  readonly 'draft-discarded': Namespace & { readonly env: string };
  readonly 'trial-started': Trial;
  readonly 'trial-ended': Trial & { readonly reason: string };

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
  readonly 'app-changed': { readonly app: string };

  // Locks and elections
  readonly 'lock-force-released': RemovedHolder;
  readonly 'leader-stepped-down': RemovedHolder;
  readonly 'key-prefix-added': { readonly subject: string };
  readonly 'key-prefix-removed': { readonly subject: string };

  // Tokens. `subject` is the token's name.
  readonly 'token-created': { readonly env: string; readonly app: string; readonly subject: string };
  readonly 'token-upgraded': { readonly env: string; readonly app: string; readonly subject: string };
  readonly 'token-deleted': { readonly env: string; readonly app: string; readonly subject: string };

  // Users. `subject` is the user's name.
  readonly 'user-created': { readonly subject: string };
  readonly 'user-deleted': { readonly subject: string };
  readonly 'password-changed': { readonly subject: string };
  readonly 'password-reset': { readonly subject: string };
  readonly 'role-granted': { readonly subject: string; readonly detail: string };
  readonly 'role-revoked': { readonly subject: string; readonly detail: string };
  readonly 'administrator-created': { readonly subject: string };
  readonly 'authentication-enabled': object;
}

export type AuditEvent = {
  [Action in keyof AuditFields]: { readonly action: Action } & AuditFields[Action];
}[keyof AuditFields];
