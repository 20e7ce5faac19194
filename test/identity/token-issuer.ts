import { type CreatePipelineRule } from '@conclave/center-api';
import { listenLocally, type LocalServer } from './local-server.js';
import { type Claims, decodeClaims, encodeClaims, SigningKey } from './signing-key.js';

/** The claims of a job on the main branch of project 4242, which user 1001 triggered. */
export const jobs = {
  github: {
    repository: 'example/shop',
    repository_id: '4242',
    ref: 'refs/heads/main',
    event_name: 'push',
    actor: 'dev-1',
    actor_id: '1001',
    run_id: '77',
  },
  gitlab: {
    project_path: 'example/shop',
    project_id: '4242',
    ref: 'main',
    ref_type: 'branch',
    user_login: 'dev-1',
    user_id: '1001',
    pipeline_id: '77',
  },
} as const;

const audience = 'conclave';
const requestToken = 'fixture-request-token';
let sharedKey: SigningKey | undefined;

/**
 * Issues tokens as a CI provider does. Without a socket, it is also a stateless sign-in provider for tests that
 * run on a simulated clock or repeat requests.
 */
export class TokenIssuer {
  key = (sharedKey ??= new SigningKey());
  /** The next request for each of these paths gets a 503. */
  readonly failingOnce = new Set<string>();
  private server: LocalServer | undefined;

  constructor(private readonly now: () => number = Date.now) {}

  static async start(now?: () => number): Promise<TokenIssuer> {
    const issuer = new TokenIssuer(now);
    issuer.server = await listenLocally(async ({ url = '/', headers: { authorization = '' } }, response) => {
      if (issuer.failingOnce.delete(url.split('?')[0])) return void response.writeHead(503).end();
      const result = await issuer.fetch(issuer.url + url, { headers: { authorization } });
      response.writeHead(result.status, { 'content-type': 'application/json' }).end(await result.text());
    });
    return issuer;
  }

  get url(): string {
    return this.server?.url ?? 'https://issuer.test';
  }

  /** The variables with which a job of GitHub Actions requests its token. Query parameters override claims. */
  get githubVariables(): Record<string, string> {
    return {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${this.url}/job?run_id=77`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: requestToken,
    };
  }

  /** A rule that matches `token(jobs[provider])`. */
  rule(name: string, provider: keyof typeof jobs = 'github'): CreatePipelineRule {
    return { name, provider, issuer: this.url, audience, project: '4242', ref: 'refs/heads/main' };
  }

  token(claims: Claims = jobs.github): string {
    const iat = Math.floor(this.now() / 1_000);
    return this.key.sign({ iss: this.url, aud: audience, sub: 'job', iat, exp: iat + 300, ...claims });
  }

  fetch(url: string, { body, headers }: RequestInit): Promise<Response> {
    const { pathname, searchParams } = new URL(url);
    const { audience: aud, ...overrides } = Object.fromEntries(searchParams);
    const isJob = new Headers(headers).get('authorization')?.toLowerCase() === `bearer ${requestToken}`;
    const routes: Readonly<Record<string, () => object | undefined>> = {
      '/.well-known/openid-configuration': () => ({
        issuer: this.url,
        jwks_uri: `${this.url}/keys`,
        authorization_endpoint: `${this.url}/authorize`,
        token_endpoint: `${this.url}/token`,
      }),
      '/keys': () => ({ keys: [this.key.jwk('publicKey')] }),
      '/job': () => (isJob ? { value: this.token({ ...jobs.github, ...overrides, aud }) } : undefined),
      '/token': () => ({
        token_type: 'bearer',
        access_token: 'unused',
        id_token: this.token(decodeClaims((body as URLSearchParams).get('code')!)),
      }),
    };
    const result = routes[pathname]?.();
    return Promise.resolve(Response.json(result ?? {}, { status: result === undefined ? 404 : 200 }));
  }

  close(): void {
    this.server?.close();
  }
}

/** The URL to which a {@link TokenIssuer} redirects after it has signed in a person with these claims. */
export function callbackUrl(authorizationUrl: string, claims: Claims): string {
  const { redirect_uri, state = '', nonce } = Object.fromEntries(new URL(authorizationUrl).searchParams);
  return `${redirect_uri}?${new URLSearchParams({ state, code: encodeClaims({ ...claims, nonce }) }).toString()}`;
}
