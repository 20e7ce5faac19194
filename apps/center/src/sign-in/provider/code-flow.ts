import { createHmac } from 'node:crypto';
import { CenterError, type FinishSignIn, signInPath } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import * as oidc from 'openid-client';
import { type Identity } from '../../identity/users/people.js';
import { SettingsCipher } from '../../pipeline/keys/settings-cipher.js';
import { type IdentityRow } from '../../platform/access/identity-rows.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { preferredNameOf, profileOf, textOf, verifiedDomainOf } from './claims.js';
import { checkProviderUrl, Issuers } from './issuers.js';

type ProviderRow = IdentityRow<'provider'>;
type AuthMethod = (secret?: string) => oidc.ClientAuth;
type Tokens = Awaited<ReturnType<typeof oidc.authorizationCodeGrant>>;

export interface ProviderIdentity extends Identity {
  readonly verifiedDomain: string | undefined;
}

/**
 * OpenID Connect's code flow with PKCE. State, nonce and verifier are derived from a secret that the browser keeps.
 * So starting a sign-in stores nothing, and any center can finish it.
 */
@Injectable()
export class CodeFlow {
  /** The method that the provider accepted last. It is tried first, so that it logs few failures. */
  private acceptedMethod: AuthMethod | undefined;

  constructor(
    private readonly issuers: Issuers,
    private readonly cipher: SettingsCipher,
    private readonly clock: CenterClock,
  ) {}

  /** The provider accepts only the redirect URIs that are registered there. */
  async authorizationUrl(provider: ProviderRow, redirectUri: string, secret: string): Promise<string> {
    const page = pageOf(redirectUri);
    const { expectedState, expectedNonce, pkceCodeVerifier } = checksOf(provider, page, secret);
    const configuration = this.configuration(provider, await this.issuers.metadata(provider.issuer));
    checkProviderUrl(configuration.serverMetadata().authorization_endpoint ?? '');
    return oidc.buildAuthorizationUrl(configuration, {
      redirect_uri: page,
      scope: provider.scopes.join(' '),
      state: expectedState,
      nonce: expectedNonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(pkceCodeVerifier),
      code_challenge_method: 'S256',
    }).href;
  }

  /** @throws CenterError (rejects) `login-needed` or `unavailable`. */
  async identify(provider: ProviderRow, finish: FinishSignIn): Promise<ProviderIdentity> {
    return this.redeem(provider, finish, await this.clientSecret(provider));
  }

  private async redeem(
    provider: ProviderRow,
    { url, secret }: FinishSignIn,
    clientSecret: string | undefined,
  ): Promise<ProviderIdentity> {
    const checks = checksOf(provider, pageOf(url), secret);
    const metadata = await this.issuers.metadata(provider.issuer);
    const configuration = this.configuration(provider, metadata);
    try {
      const tokens = await this.withClientAuth(authMethodsOf(metadata, clientSecret), (method) =>
        oidc.authorizationCodeGrant(
          this.configuration(provider, metadata, method(clientSecret)),
          new URL(url),
          checks,
        ),
      );
      const claims = tokens.claims()!;
      // Continuing after a failure here would silently drop the groups that only UserInfo has.
      const userInfo =
        configuration.serverMetadata().userinfo_endpoint === undefined
          ? {}
          : await oidc.fetchUserInfo(configuration, tokens.access_token, claims.sub);
      return {
        issuer: provider.issuer,
        subject: claims.sub,
        preferredName: preferredNameOf(claims, userInfo),
        profile: profileOf(claims, userInfo, provider.groupsClaim),
        verifiedDomain: verifiedDomainOf(claims, userInfo),
      };
    } catch (error) {
      throw signInFailure(error as Error);
    }
  }

  /** A client is registered for one method, which discovery does not reveal. A rejected client does not use up the code. */
  private async withClientAuth(
    methods: readonly AuthMethod[],
    request: (method: AuthMethod) => Promise<Tokens>,
  ): Promise<Tokens> {
    const method = methods.find((each) => each === this.acceptedMethod) ?? methods[0]!;
    try {
      const tokens = await request(method);
      this.acceptedMethod = method;
      return tokens;
    } catch (error) {
      const others = methods.filter((each) => each !== method);
      if (others.length === 0 || !isClientRejected(error)) throw error;
      return this.withClientAuth(others, request);
    }
  }

  /** A new one for each sign-in, so that it has the provider's current keys. */
  private configuration(
    { issuer, clientId }: ProviderRow,
    metadata: oidc.ServerMetadata,
    auth: oidc.ClientAuth = oidc.None(),
  ): oidc.Configuration {
    // The library reads the system's clock, and this offset makes it follow the center's.
    const client = { [oidc.clockSkew]: Math.round((this.clock.wall() - Date.now()) / 1_000) };
    const configuration = new oidc.Configuration(metadata, clientId, client, auth);
    configuration[oidc.customFetch] = (url, init) => this.issuers.fetch(url, init as RequestInit);
    // `Issuers` accepts HTTP only for loopback addresses.
    if (issuer.startsWith('http:')) oidc.allowInsecureRequests(configuration);
    // By default, the library relies on TLS and does not check the ID token's signature.
    oidc.enableNonRepudiationChecks(configuration);
    return configuration;
  }

  private async clientSecret(provider: ProviderRow): Promise<string | undefined> {
    if (provider.clientSecret === undefined) return undefined;
    const secret = await this.cipher.decrypt(secretPlace(provider), provider.clientSecret);
    if (secret !== undefined) return secret;
    const message =
      'the stored client secret cannot be decrypted; root must set it again: conclave config sso set';
    throw new CenterError({ code: 'invalid', message });
  }
}

/** A client secret is only ever sent to the issuer for which it was entered. */
export function secretPlace({
  issuer,
  clientId,
}: Pick<ProviderRow, 'issuer' | 'clientId'>): readonly string[] {
  return ['provider', issuer, clientId];
}

/** Providers disagree on how Basic credentials are encoded, so the request body is preferred. */
function authMethodsOf(metadata: oidc.ServerMetadata, secret: string | undefined): readonly AuthMethod[] {
  if (secret === undefined) return [oidc.None];
  const supported = metadata.token_endpoint_auth_methods_supported ?? [];
  if (!supported.includes('client_secret_post')) return [oidc.ClientSecretBasic];
  return [
    oidc.ClientSecretPost,
    ...(supported.includes('client_secret_basic') ? [oidc.ClientSecretBasic] : []),
  ];
}

function isClientRejected(error: unknown): boolean {
  if (error instanceof oidc.WWWAuthenticateChallengeError) return true;
  return (
    error instanceof oidc.ResponseBodyError && (error.status === 401 || error.error === 'invalid_client')
  );
}

function pageOf(text: string): string {
  const url = /^https?:/.test(text) && URL.canParse(text) ? new URL(text) : undefined;
  if (url?.pathname.endsWith(signInPath) === true) return url.origin + url.pathname;
  throw new CenterError({
    code: 'invalid',
    message: `the redirect URI must be a URL that ends with ${signInPath}`,
  });
}

function checksOf(
  { issuer, clientId }: ProviderRow,
  page: string,
  secret: string,
): Record<'expectedState' | 'expectedNonce' | 'pkceCodeVerifier', string> {
  const derive = (purpose: string): string =>
    createHmac('sha256', secret)
      .update(JSON.stringify([purpose, issuer, clientId, page]))
      .digest('base64url');
  return {
    expectedState: derive('state'),
    expectedNonce: derive('nonce'),
    pkceCodeVerifier: derive('verifier'),
  };
}

const remedies: Readonly<Record<string, string>> = {
  invalid_client: 'root must check the client ID and secret',
  invalid_scope: 'root must check the configured scopes',
  invalid_grant: 'the code was already used or has expired, so sign in again',
  access_denied: "sign in again, or ask the provider's administrator for access",
};

/** The library's errors contain tokens, so only their messages are kept. */
function signInFailure(error: Error): CenterError {
  const cause = error.cause instanceof Error ? error.cause : error;
  if (cause instanceof CenterError) return cause;
  const response = error instanceof oidc.WWWAuthenticateChallengeError ? error.cause[0]?.parameters : error;
  const { error: code, error_description: description } = { ...response } as Record<string, unknown>;
  const reason =
    typeof code === 'string'
      ? `the provider responded with ${[code, description].flatMap((each) => textOf(each) ?? []).join(': ')}`
      : cause.message;
  const remedy =
    Object.entries(remedies).find(([known]) => known === code)?.[1] ??
    "sign in again; if it keeps failing, root must check the provider's settings and the clocks";
  return new CenterError({ code: 'login-needed', message: `the sign-in failed (${reason}); ${remedy}` });
}
