/** The entries of the menu. The pages of one section are its tabs. */
export const sections = [
  'overview',
  'apps',
  'releases',
  'coordination',
  'audit',
  'cluster',
  'settings',
] as const;
export type Section = (typeof sections)[number];

/** The pages of an environment, for the menu, the search and the shortcuts. */
export const pages = [
  { name: 'overview', section: 'overview', to: '/$env', letter: 'o' },
  { name: 'config', section: 'apps', to: '/$env/-/config', letter: 'c' },
  { name: 'instances', section: 'apps', to: '/$env/-/instances', letter: 'i' },
  { name: 'releases', section: 'releases', to: '/$env/-/releases', letter: 'r' },
  { name: 'locks', section: 'coordination', to: '/$env/-/locks', letter: 'l' },
  { name: 'elections', section: 'coordination', to: '/$env/-/elections', letter: 'e' },
  { name: 'jobs', section: 'coordination', to: '/$env/-/jobs', letter: 'b' },
  { name: 'services', section: 'coordination', to: '/$env/-/services', letter: 'v' },
  { name: 'audit', section: 'audit', to: '/$env/-/audit', letter: 'a' },
] as const;

/** The pages that belong to no environment. */
export const storePages = [
  { name: 'environments', section: 'settings', to: '/-/environments', letter: 'n' },
  { name: 'cluster', section: 'cluster', to: '/-/cluster', letter: 'm' },
  { name: 'access', section: 'settings', to: '/-/access', letter: 's' },
  { name: 'users', section: 'settings', to: '/-/users', letter: 'u' },
  { name: 'signIn', section: 'settings', to: '/-/sso', letter: 't' },
  { name: 'webhooks', section: 'settings', to: '/-/webhooks', letter: 'w' },
] as const;

/** Takes the place of an environment's audit log while the store has no environment. */
export const storeAuditPage = { name: 'audit', section: 'audit', to: '/-/audit' } as const;

export type Page = (typeof pages | typeof storePages)[number] | typeof storeAuditPage;
