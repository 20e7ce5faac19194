/** The audit actions on users, roles, authentication and tokens. */
const accessActions = [
  'user-created',
  'user-deleted',
  'role-granted',
  'role-revoked',
  'password-changed',
  'password-reset',
  'administrator-created',
  'authentication-enabled',
  'token-created',
  'token-deleted',
] as const;
export type AccessAction = (typeof accessActions)[number];

export function isAccessAction(action: string): action is AccessAction {
  return accessActions.some((each) => each === action);
}
