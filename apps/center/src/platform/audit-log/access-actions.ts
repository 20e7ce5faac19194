import { type AuditAction } from '@conclave/center-api';

/** The actions that can change the store's users or roles, and so its auth revision. */
const accessActions: ReadonlySet<string> = new Set<AuditAction>([
  'administrator-created',
  'authentication-enabled',
  'user-created',
  'user-deleted',
  'password-changed',
  'password-reset',
  'role-granted',
  'role-revoked',
  'person-unblocked',
  'pipeline-rule-created',
  'token-created',
  'token-deleted',
  'grant-added',
  'grant-revoked',
  'env-purged',
  'app-purged',
  'namespace-purged',
  'restored',
]);

export function isAccessAction(action: string): boolean {
  return accessActions.has(action);
}
