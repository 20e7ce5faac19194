/** The audit actions on users, roles and authentication. They belong to no environment. */
export const userActions = [
  'user-created',
  'user-deleted',
  'role-granted',
  'role-revoked',
  'password-changed',
  'password-reset',
  'administrator-created',
  'authentication-enabled',
] as const;

export const accessActions = [...userActions, 'token-created', 'token-deleted'] as const;
export type AccessAction = (typeof accessActions)[number];

export function isAccessAction(action: string): action is AccessAction {
  return accessActions.some((each) => each === action);
}
