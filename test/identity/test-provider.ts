import { type IncomingMessage, type ServerResponse } from 'node:http';
import { type ConfigureProvider, signInPath } from '@conclave/center-api';
import Provider, { type Configuration } from 'oidc-provider';
import { listenLocally, type LocalServer } from './local-server.js';
import { type Claims, decodeClaims, SigningKey } from './signing-key.js';

const client = { clientId: 'conclave', clientSecret: 'fixture-client-secret' };
const loginPage = `<!doctype html><html lang="en"><title>Test provider</title><link rel="icon" href="data:,">
<form><label>Account <input name="account" autofocus></label> <button>Continue</button>
<button name="cancel">Cancel</button></form>`;

/** A real `oidc-provider`. Its page asks only for an account's name, at every sign-in. */
export class TestProvider {
  /** Claims by subject, such as `{ groups: ['ops'] }`. They are in UserInfo. Any other account has no groups. */
  readonly accounts = new Map<string, Claims>();
  /** Replaces each ID token. */
  editIdToken: ((claims: Claims) => string) | undefined;
  /** While set, every connection is reset. */
  isDown = false;
  /** While set, the client must authenticate in this way. `oidc-provider` itself accepts both. */
  registeredMethod: 'basic' | 'post' | undefined;
  /** The number of token requests that used the other method. */
  wrongMethods = 0;
  key!: SigningKey;
  private provider!: Provider;
  private server!: LocalServer;

  private constructor(private readonly centerUrls: readonly string[]) {}

  /** @param centerUrls the URLs under which browsers reach the centers, without `/console/`. */
  static async start(centerUrls: readonly string[]): Promise<TestProvider> {
    const provider = new TestProvider(centerUrls);
    provider.server = await listenLocally((request, response) => provider.handle(request, response));
    provider.rotateKey();
    return provider;
  }

  get settings(): ConfigureProvider {
    return { issuer: this.server.url, ...client, contact: '#platform-team', label: 'Test provider' };
  }

  /** The former key is no longer published. */
  rotateKey(): void {
    this.key = new SigningKey();
    this.provider = new Provider(this.server.url, this.configuration());
    this.provider.use(async (context, next) => {
      await next();
      const body = context.body as { id_token?: string } | undefined;
      if (body?.id_token !== undefined && this.editIdToken !== undefined)
        body.id_token = this.editIdToken(decodeClaims(body.id_token.split('.')[1]!));
    });
  }

  /** Does what a browser does at the provider. Resolves with the URL to which it redirects. */
  async authorize(authorizationUrl: string, account: string): Promise<string> {
    const cookies: string[] = [];
    let url = new URL(authorizationUrl);
    while (url.origin === this.server.url) {
      if (url.pathname.startsWith('/interaction/')) url.searchParams.set('account', account);
      const response = await fetch(url, { redirect: 'manual', headers: { cookie: cookies.join('; ') } });
      const [text, location] = [await response.text(), response.headers.get('location')];
      if (location === null) throw new Error(`the provider responded with ${response.status}: ${text}`);
      cookies.unshift(...response.headers.getSetCookie().map((cookie) => cookie.split(';')[0]!));
      url = new URL(location, url);
    }
    return url.href;
  }

  close(): void {
    this.server.close();
  }

  private async handle(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (this.isDown) return request.socket.destroy();
    const { provider } = this;
    // Without the provider's own session, one browser can sign in as several people.
    request.headers.cookie = request.headers.cookie?.replace(/(?:^|; )_session[^;]*/g, '');
    const { pathname, searchParams } = new URL(request.url ?? '/', this.server.url);
    const method = request.headers.authorization === undefined ? 'post' : 'basic';
    if (pathname === '/token' && method !== (this.registeredMethod ?? method)) {
      this.wrongMethods += 1;
      const challenge = method === 'basic' ? { 'www-authenticate': 'Basic realm="test"' } : {};
      return response
        .writeHead(401, { 'content-type': 'application/json', ...challenge })
        .end('{"error":"invalid_client"}');
    }
    if (!pathname.startsWith('/interaction/')) return provider.callback()(request, response);
    if (searchParams.has('cancel'))
      return provider.interactionFinished(request, response, { error: 'access_denied' });
    const accountId = searchParams.get('account');
    if (!accountId) return response.writeHead(200, { 'content-type': 'text/html' }).end(loginPage);
    const grant = new provider.Grant({ accountId, clientId: client.clientId });
    grant.addOIDCScope('openid profile email groups');
    return provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }

  private configuration(): Configuration {
    const redirect_uris = this.centerUrls.map((url) => url + signInPath);
    return {
      clients: [{ client_id: client.clientId, client_secret: client.clientSecret, redirect_uris }],
      jwks: { keys: [this.key.jwk('privateKey')] },
      cookies: { keys: ['fixture-cookie-key'] },
      claims: {
        profile: ['name', 'preferred_username'],
        email: ['email', 'email_verified'],
        groups: ['groups', 'hasgroups', 'realm_access'],
      },
      features: { devInteractions: { enabled: false } },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      // The default page loads a font from another host.
      renderError: (context, error) => void (context.body = error),
      findAccount: (_, sub) => ({
        accountId: sub,
        claims: () => ({ preferred_username: sub, groups: [], ...this.accounts.get(sub), sub }),
      }),
    };
  }
}
