// The names in every world. Each team owns the app with its name.

/** Its name alone marks it as production. */
export const production = 'prod';
export const envs = ['dev', production] as const;
export const apps = ['shop', 'blog'] as const;
/** The only namespace that is public at the start. */
export const common = 'shop/common';
export const namespaces: readonly string[] = ['shop/main', 'shop/db', common, 'blog/main', 'blog/db'];

/** `approver` is a second releaser. `viewer` may view only the namespace `main`. */
export const roles = ['viewer', 'editor', 'releaser', 'approver', 'admin'] as const;
export type Role = (typeof roles)[number];

export const restartOnlyPath = 'region';

export const password = 'correct horse battery';
export const masterKeys = [1, 2].map((fill) => ({ id: `mk-${fill}`, bytes: Buffer.alloc(32, fill) }));

/** A namespace in an environment. */
export interface Place {
  readonly env: string;
  /** `app/namespace` */
  readonly name: string;
}

export interface Ref {
  readonly app: string;
  readonly namespace: string;
}

export function refOf(name: string): Ref {
  const [app, namespace] = name.split('/');
  return { app, namespace };
}

export function nameOf({ app, namespace }: Ref): string {
  return `${app}/${namespace}`;
}

export function appOf(name: string): string {
  return refOf(name).app;
}

export function otherApp(app: string): string {
  return app === apps[0] ? apps[1] : apps[0];
}

/** The namespaces that every instance of an app requests. */
export function ownNamespaces(app: string): readonly string[] {
  return [`${app}/main`, `${app}/db`];
}

/** @param name an app, or one of its namespaces. */
export function userOf(name: string, role: Role): string {
  return `${appOf(name)}-${role}`;
}

export function grantOf(app: string, role: Role): string {
  return `config:${role === 'approver' ? 'releaser' : role}:*/${app}/${role === 'viewer' ? 'main' : '*'}`;
}

/** True when one of the user's roles covers the namespace. */
export function hasRoleIn(user: string, name: string): boolean {
  const [team, role] = user.split('-');
  return user === 'root' || (team === appOf(name) && (role !== 'viewer' || name.endsWith('/main')));
}

/** The path of a harmful value. It is named after the namespace, so that no other namespace overrides it. */
export function modePathOf(name: string): string {
  return `${refOf(name).namespace}Mode`;
}

/** A unique value that names its namespace, so that a check can recognize it anywhere. */
export function marked(kind: string, name: string, serial: number): string {
  return `${kind}~${name.replace('/', '~')}~${serial}~`;
}

/** Returns the namespaces of all marked values in a text. */
export function markedNamespaces(text: string): ReadonlySet<string> {
  return new Set([...text.matchAll(/~([a-z]+)~([a-z]+)~\d+~/g)].map(([, app, name]) => `${app}/${name}`));
}
