/** The pages of an environment, for the menu, the search and the shortcuts. */
export const pages = [
  { name: 'overview', to: '/$env', letter: 'o' },
  { name: 'config', to: '/$env/-/config', letter: 'c' },
  { name: 'instances', to: '/$env/-/instances', letter: 'i' },
  { name: 'rollouts', to: '/$env/-/rollouts', letter: 'r' },
  { name: 'approvals', to: '/$env/-/approvals', letter: 'p' },
  { name: 'locks', to: '/$env/-/locks', letter: 'l' },
  { name: 'elections', to: '/$env/-/elections', letter: 'e' },
  { name: 'services', to: '/$env/-/services', letter: 'v' },
  { name: 'audit', to: '/$env/-/audit', letter: 'a' },
] as const;

/** The pages that belong to no environment. */
export const storePages = [
  { name: 'environments', to: '/-/environments', letter: 'n' },
  { name: 'cluster', to: '/-/cluster', letter: 'm' },
  { name: 'access', to: '/-/access', letter: 's' },
  { name: 'users', to: '/-/users', letter: 'u' },
  { name: 'webhooks', to: '/-/webhooks', letter: 'w' },
] as const;
