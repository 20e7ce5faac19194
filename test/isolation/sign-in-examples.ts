import {
  type ListedSession,
  type NewAppToken,
  signInPath,
  type StartedCliLogin,
  type StartedSignIn,
} from '@conclave/center-api';
import { callbackUrl, jobs, TokenIssuer } from '../identity/token-issuer.js';
import { type Example, example, general, type Input, none, root } from './example.js';
import { type Team } from './team.js';

const issuer = new TokenIssuer();
const anonymous = { access: 'anonymous', isAboutLogin: true, isGeneral: true } as const;
const loggedIn = { access: 'login', ...general } as const;
const delegated = { isDelegated: true } as const;
const redirectUri = `https://center.test${signInPath}`;

const createToken = example(
  'POST /tokens',
  (t) => ({ body: { app: t.app, env: t.env, rights: [] } }),
  delegated,
);
const tokenOf = (t: Team): string => t.last<NewAppToken>('POST /tokens')?.name ?? `${t.app}@${t.env}/aaaaaa`;
/** Both teams grant roles to the same group, and neither may see the other's. */
const roleOf =
  (role: string) =>
  (t: Team): Input => ({
    params: { name: 'group:everyone' },
    body: { role: `config:${role}:${t.env}/${t.app}/*` },
  });

/** What an app's admin does without root. One token and one role remain. */
export const delegation: readonly Example[] = [
  example('GET /envs/{env}/apps/{app}/rights', none, delegated),
  createToken,
  example('DELETE /tokens/{name}', (t) => ({ params: { name: tokenOf(t) } }), delegated),
  createToken,
  example('GET /tokens', none, delegated),
  example('POST /users/{name}/roles', roleOf('viewer'), delegated),
  example('POST /users/{name}/roles', roleOf('editor'), delegated),
  example('DELETE /users/{name}/roles', roleOf('editor'), delegated),
  example('GET /users', none, { ...delegated, ...general }),
];

function cliLogin(t: Team): Pick<StartedCliLogin, 'code' | 'token'> {
  const { code = 'BBBB-BBBB', token = 'none' } = t.last<StartedCliLogin>('POST /session/cli') ?? {};
  return { code, token };
}

/** A code is a credential, so these requests are not aimed at the other team's. */
export const cliLogins: readonly Example[] = [
  example('POST /session/cli', none, anonymous),
  example('POST /session/cli/lookup', (t) => ({ body: { code: cliLogin(t).code } }), {
    ...loggedIn,
    isAboutLogin: true,
  }),
  example('POST /session/cli/decision', (t) => ({ body: { code: cliLogin(t).code, isConfirmed: true } }), {
    ...loggedIn,
    isAboutLogin: true,
  }),
  example('POST /session/cli/result', (t) => ({ body: cliLogin(t) }), anonymous),
  example('GET /sessions', none, { ...loggedIn, isReview: true }),
  example(
    'DELETE /sessions/{id}',
    (t) => ({ params: { id: t.last<ListedSession[]>('GET /sessions')?.[0]?.id ?? '0'.repeat(16) } }),
    { ...loggedIn, isReview: true },
  ),
];

function callback(t: Team): Input {
  const { url = redirectUri, secret = 'none' } = t.last<StartedSignIn>('POST /session/sso') ?? {};
  return { body: { url: callbackUrl(url, { sub: 'newcomer', groups: ['everyone'] }), secret } };
}

const newcomer = { params: { name: 'person:newcomer' } };
const provider = { issuer: issuer.url, clientId: 'conclave', clientSecret: 'secret', contact: 'root' };
const idToken = issuer.token({ ...jobs.github, iat: 0, exp: 2 ** 32 });

export const signInAdministration: readonly Example[] = [
  example('PUT /sign-in/provider', () => ({ body: provider }), root),
  example('POST /session/sso', () => ({ body: { redirectUri } }), anonymous),
  example('POST /sso-callback', callback, anonymous),
  example('POST /sign-in/rules', () => ({ body: issuer.rule('deploy') }), root),
  example('POST /session/pipeline', () => ({ body: { idToken } }), anonymous),
  example(
    'POST /sign-in/links',
    () => ({ body: { account: 'roleless', person: newcomer.params.name } }),
    root,
  ),
  example('GET /sign-in', none, root),
  example('DELETE /sign-in/links/{account}', () => ({ params: { account: 'roleless' } }), root),
  example('DELETE /sign-in/rules/{name}', () => ({ params: { name: 'deploy' } }), root),
  example('DELETE /users/{name}', () => newcomer, root),
  example('DELETE /users/{name}/block', () => newcomer, root),
  example('DELETE /sign-in/provider', none, root),
];
