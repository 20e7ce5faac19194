import { type AuditRow } from '@conclave/config-model';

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

/** `subject` is the name, and `detail` the holder's token. Wider names have no `app`, so only root reads them. */
interface RemovedHolder {
  readonly env?: string;
  readonly app?: string;
  readonly subject: string;
  readonly detail: string;
  readonly comment: string;
}

/** The fields of each audited action. Its `env`, `app`, `namespace` and `releases` decide who can read the entry. */
interface AuditFields {
  // Releases
  readonly released: Release;
  readonly 'rolled-back': Release;
  readonly 'draft-discarded': Namespace & { readonly env: string };
  readonly 'trial-started': Trial;
  readonly 'trial-ended': Trial & { readonly reason: string };

  // Environments, apps and namespaces
  readonly 'env-created': { readonly env: string };
  readonly 'app-created': { readonly app: string };
  readonly 'namespace-created': Namespace;
  readonly 'namespace-changed': Namespace;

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
  readonly 'authentication-enabled': object;
}

export type AuditEvent = {
  [Action in keyof AuditFields]: { readonly action: Action } & AuditFields[Action];
}[keyof AuditFields];
