import { type ConfigRole, formatGrant, keysRole, parseGrant, rootRole } from '@conclave/center-api';

/** The state of the role picker. */
export interface RoleChoice {
  readonly kind: ConfigRole | 'keys' | 'root' | 'none';
  readonly env: string;
  readonly app: string;
  readonly namespace: string;
  readonly prefix: string;
}

/** The app is empty, so that a role for every app is a deliberate choice. */
export function newRoleChoice(kind: RoleChoice['kind']): RoleChoice {
  return { kind, env: '*', app: '', namespace: '*', prefix: '' };
}

export function roleOf({ kind, env, app, namespace, prefix }: RoleChoice): string | undefined {
  if (kind === 'none') return undefined;
  if (kind === 'root') return rootRole;
  if (kind === 'keys') return keysRole(prefix);
  return formatGrant({ role: kind, env: env.trim(), app: app.trim(), namespace: namespace.trim() });
}

/** A role as people read it, without percent-encoding: `editor prod/shop/*`. */
export function roleLabel(role: string): string {
  const grant = parseGrant(role);
  return grant === undefined ? role : `${grant.role} ${grant.env}/${grant.app}/${grant.namespace}`;
}
