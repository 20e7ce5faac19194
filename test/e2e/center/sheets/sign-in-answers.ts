import { type ListedSession, type Session, type SignInSettings, type User } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { type Answer } from './answers.js';
import { withLogins } from './securing-answers.js';

const now = Date.now();
const user = 'person:annabelle.featherstone@example.com';
const issuer = 'https://login.example.com/realms/company';
const sso = { label: 'Example ID', contact: '#platform-team' };
const profile = { displayName: 'Annabelle Featherstone', groups: ['group:ops', 'group:shop-leads'] };
const overage = { groups: [], groupsProblem: 'overage' } as const;
const person = { ...profile, issuer, subject: '248289761001', signedInAt: now - 3_600_000 };
const session = { user, address: '10.0.9.20', createdAt: now - 600_000, expiresAt: now + 3_600_000 };
const run = { login: 'ci:github.com:1001', name: 'annabelle', url: 'https://ci.example.com/runs/77' };

const lists: Readonly<Record<string, SignInSettings | readonly User[] | readonly ListedSession[]>> = {
  '/sign-in': {
    provider: {
      ...sso,
      issuer,
      clientId: 'conclave',
      hasClientSecret: true,
      groupsClaim: 'groups',
      scopes: ['openid', 'profile'],
    },
    rules: [
      {
        name: 'shop',
        provider: 'github',
        issuer: 'https://token.actions.githubusercontent.com',
        audience: 'https://config.example.com',
        project: '4242',
        ref: 'refs/heads/main',
        user: 'pipeline:shop',
        minutes: 60,
      },
      {
        name: 'pay',
        provider: 'gitlab',
        issuer: 'https://gitlab.com',
        audience: 'https://config.example.com',
        project: '17',
        environment: 'production',
        user: 'pipeline:pay',
        minutes: 60,
      },
    ],
    links: [{ account: run.login, person: user }],
  },
  '/users': [
    { name: 'group:shop-leads', roles: ['config:admin:*/shop/*'] },
    { name: user, roles: ['config:releaser:prod/shop/*'], person },
    { name: 'person:li', roles: [], person: { ...person, ...overage, displayName: 'Li' } },
    { name: 'person:sam', roles: [], person: { ...person, displayName: 'Sam', isBlocked: true } },
    { name: 'pipeline:shop', roles: ['config:releaser:*/shop/*'] },
    { name: 'root', roles: ['root'], protection: 'root' },
  ],
  '/sessions': [
    { ...session, id: '1', kind: 'cli' },
    { ...session, id: '2', kind: 'console', isCurrent: true },
  ],
};

export const withPeople: Answer = (path, search, answer) => lists[path] ?? withLogins(path, search, answer);

function withSession(fields: Partial<Session>): Answer {
  return (path, search, answer) =>
    path === '/session' ? { needsLogin: true, grants: [], sso, ...fields } : withPeople(path, search, answer);
}

export const withProvider = withSession({});
export const withoutRoles = withSession({ user, profile });
export const asAppAdmin = withSession({
  user,
  profile: overage,
  grants: [{ role: 'admin', env: '*', app: 'shop', namespace: '*' }],
});

/** Makes a pipeline with a long name the author of everything. */
export const byPipeline: Answer = (_, __, answer): unknown =>
  JSON.parse(JSON.stringify(answer), (key, value: unknown) =>
    ['by', 'releasedBy', 'savedBy'].includes(key) && typeof value === 'object'
      ? { kind: 'program', name: 'pipeline:shop.production.deployment.europe', verified: true, run }
      : value,
  );

export async function typeCliCode(page: Page): Promise<void> {
  // The view with errors shows no form.
  if ((await page.locator('form').count()) === 0) return;
  const json = { address: '10.0.9.20', ownAddress: '10.0.4.7', requestedAt: now };
  await page.route('**/cli/lookup', (route) => route.fulfill({ json }));
  await page.locator('input').fill('BCDF-GHJK');
  await page.keyboard.press('Enter');
  await page.locator('dl').waitFor();
}
