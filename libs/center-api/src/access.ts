/**
 * The roles of the config center. Each includes those before it, except that only `admin` includes `revealer`.
 *
 * - `viewer` reads configuration, releases and instances.
 * - `revealer` also decrypts secrets and reads keys.
 * - `editor` changes drafts.
 * - `releaser` releases, rolls back and tries drafts on instances.
 * - `admin` creates and changes apps, environments and namespaces, and manages the tokens and roles of its apps.
 */
export const configRoles = ['viewer', 'revealer', 'editor', 'releaser', 'admin'] as const;
export type ConfigRole = (typeof configRoles)[number];

/** A role in the namespaces that match. `*` matches every name. */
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

/** True if these grants let a user without the root role grant and revoke a role: it is within one app of their own. */
export function canDelegate(grants: readonly Grant[], role: string): boolean {
  const grant = parseGrant(role);
  return grant !== undefined && grant.app !== '*' && allows(grants, 'admin', { ...grant, namespace: '*' });
}

function includesRole(granted: ConfigRole, wanted: ConfigRole): boolean {
  if (wanted === 'revealer') return granted === 'revealer' || granted === 'admin';
  return configRoles.indexOf(granted) >= configRoles.indexOf(wanted);
}

export interface Login {
  readonly name: string;
  readonly password: string;
}

/** The caller's session in the config center. */
export interface Session {
  /** True while authentication is enabled. The config center then requires credentials. */
  readonly needsLogin: boolean;
  /** True until the first administrator is created with the link in a member's data directory. */
  readonly needsFirstAdministrator?: boolean;
  /** The user who is logged in. */
  readonly user?: string;
  readonly grants: readonly Grant[];
  /** True for users with the role root, and for every caller while authentication is disabled. */
  readonly isAdministrator?: boolean;
  /** Set while single sign-on is configured. Only a logged-in user gets `contact`. */
  readonly sso?: { readonly label: string; readonly contact?: string };
  /** For a person. `groups` are those whose roles this session has. */
  readonly profile?: Profile;
  /** Milliseconds since the Unix epoch. Absent for a password, and for its console session. */
  readonly expiresAt?: number;
}

/** What the provider reported about a person. It does not identify them. */
export interface Profile {
  readonly displayName?: string;
  readonly email?: string;
  /** Usernames such as `group:ops`. */
  readonly groups: readonly string[];
  /**
   * Why `groups` is empty. `overage`: the person has too many groups, so the provider left them out. `missing-claim`:
   * neither the ID token nor UserInfo has the configured claim. `invalid-claim`: it is not a list of names.
   */
  readonly groupsProblem?: 'overage' | 'missing-claim' | 'invalid-claim';
}
