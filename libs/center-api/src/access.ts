/**
 * The roles of the config center. Each includes those before it, except that only `admin` includes `revealer`.
 *
 * - `viewer` reads configuration, releases and instances.
 * - `revealer` also decrypts secrets and reads keys.
 * - `editor` changes drafts.
 * - `releaser` releases, rolls back and tries drafts on instances.
 * - `admin` makes and changes apps, environments and namespaces.
 */
export const configRoles = ['viewer', 'revealer', 'editor', 'releaser', 'admin'] as const;
export type ConfigRole = (typeof configRoles)[number];

/** A role for the namespaces that fit. `*` stands for every name. */
export interface Grant {
  readonly role: ConfigRole;
  readonly env: string;
  readonly app: string;
  readonly namespace: string;
}

/**
 * What a request is about. `*` means everything of that kind, so that only a grant for everything fits. An absent
 * name means that a grant for any name is enough.
 */
export interface Scope {
  readonly env?: string;
  readonly app?: string;
  readonly namespace?: string;
}

/** The grant of a user with the role root. */
export const fullGrant: Grant = { role: 'admin', env: '*', app: '*', namespace: '*' };

/** The store keeps a grant as a role with this name: `config:editor:prod/shop/*`. */
export function formatGrant({ role, env, app, namespace }: Grant): string {
  const name = (text: string): string => (text === '*' ? text : encodeURIComponent(text));
  return `config:${role}:${[env, app, namespace].map(name).join('/')}`;
}

/** Returns the grant of a role of the store. Undefined for roles with another purpose. */
export function parseGrant(role: string): Grant | undefined {
  const match = /^config:(viewer|revealer|editor|releaser|admin):([^/]+)\/([^/]+)\/([^/]+)$/.exec(role);
  if (match === null) return undefined;
  const [, name, ...names] = match;
  try {
    const [env = '', app = '', namespace = ''] = names.map(decodeURIComponent);
    return { role: name as ConfigRole, env, app, namespace };
  } catch {
    return undefined;
  }
}

/** True when one of the grants gives this role for everything in the scope. */
export function allows(grants: readonly Grant[], role: ConfigRole, scope: Scope): boolean {
  const fits = (granted: string, wanted: string | undefined): boolean =>
    granted === '*' || wanted === undefined || granted === wanted;
  return grants.some(
    (grant) =>
      includesRole(grant.role, role) &&
      fits(grant.env, scope.env) &&
      fits(grant.app, scope.app) &&
      fits(grant.namespace, scope.namespace),
  );
}

function includesRole(granted: ConfigRole, wanted: ConfigRole): boolean {
  if (wanted === 'revealer') return granted === 'revealer' || granted === 'admin';
  return configRoles.indexOf(granted) >= configRoles.indexOf(wanted);
}

export interface Login {
  readonly name: string;
  readonly password: string;
}

/** Who uses the console. */
export interface Session {
  /** True while the store has authentication. Then only users may use the config center. */
  readonly needsLogin: boolean;
  /** The user who is logged in. */
  readonly user?: string;
  readonly grants: readonly Grant[];
  /** True for users with the role root, and for everybody while the store has no authentication. */
  readonly isAdministrator?: boolean;
}
