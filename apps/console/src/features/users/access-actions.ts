/** The audit actions on users, roles, authentication and tokens, with the page on which root manages each. */
export const accessPages = {
  'user-created': '/-/users',
  'user-deleted': '/-/users',
  'role-granted': '/-/users',
  'role-revoked': '/-/users',
  'password-changed': '/-/users',
  'password-reset': '/-/users',
  'administrator-created': '/-/users',
  'person-unblocked': '/-/users',
  'sso-configured': '/-/sso',
  'sso-removed': '/-/sso',
  'pipeline-rule-created': '/-/sso',
  'pipeline-rule-deleted': '/-/sso',
  'account-linked': '/-/sso',
  'account-unlinked': '/-/sso',
  'cli-login-confirmed': '/-/cli',
  'session-revoked': '/-/cli',
  'authentication-enabled': '/-/access',
  'authentication-disabled': '/-/access',
  'access-changed': '/-/users',
  'token-created': '/-/access',
  'token-deleted': '/-/access',
} as const;
export type AccessAction = keyof typeof accessPages;

export function isAccessAction(action: string): action is AccessAction {
  return Object.hasOwn(accessPages, action);
}
