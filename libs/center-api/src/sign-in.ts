import { type Session } from './access.js';

/** The console page to which the provider redirects. A proxy's path prefix may precede it. */
export const signInPath = '/console/-/sign-in';
/** The console page on which a user types the code of `conclave login`. */
export const cliLoginPath = '/console/-/cli';

/** Who can sign in. A person must match both lists, and an empty list matches everyone. */
export interface SignInRestriction {
  /** Domains of verified email addresses, such as `example.com`. Subdomains are not included. */
  readonly allowedDomains: readonly string[];
  /** Values of the groups claim, such as `ops`. */
  readonly allowedGroups: readonly string[];
}

/** True if `next` can exclude a person whom `before` allowed. Such a change ends the sessions of all people. */
export function isNarrower(next: SignInRestriction, before: Partial<SignInRestriction> = {}): boolean {
  return (['allowedDomains', 'allowedGroups'] as const).some((list) => {
    const [now, earlier = []] = [next[list], before[list]];
    return now.length > 0 && (earlier.length === 0 || earlier.some((name) => !now.includes(name)));
  });
}

/** An omitted list of the restriction is kept. */
export interface ConfigureProvider extends Partial<SignInRestriction> {
  /** The `iss` of its ID tokens. It must use HTTPS, except on a loopback address. */
  readonly issuer: string;
  readonly clientId: string;
  /** Empty for a public client. Default: the stored secret, if the issuer and client ID are unchanged. */
  readonly clientSecret?: string;
  /** Whom a user without roles should ask, such as a team's channel. */
  readonly contact: string;
  /** The provider's name on the sign-in button. Default: the issuer's host name. */
  readonly label?: string;
  /** A claim's name, or a path such as `realm_access.roles`. Default `groups`. Empty if groups are not used. */
  readonly groupsClaim?: string;
  /** `openid` is always included. Default: `profile`, `email` and `groups`, as far as the provider supports them. */
  readonly scopes?: readonly string[];
}

/** The OpenID Connect provider for the console. The restriction's lists are absent while both are empty. */
export interface Provider
  extends
    Required<Omit<ConfigureProvider, 'clientSecret' | keyof SignInRestriction>>,
    Partial<SignInRestriction> {
  readonly hasClientSecret: boolean;
}

export interface ConfiguredProvider extends Provider {
  /** Consequences of the change that root should check. */
  readonly warnings?: readonly string[];
}

export const ciProviders = ['github', 'gitlab'] as const;
export type CiProvider = (typeof ciProviders)[number];

/** A rule needs `ref` or `environment`. A job must match all conditions. */
export interface CreatePipelineRule {
  readonly name: string;
  readonly provider: CiProvider;
  /** Default: the issuer of github.com or gitlab.com. */
  readonly issuer?: string;
  /** The `aud` that the pipeline requests, usually the cluster's URL. */
  readonly audience: string;
  /** The numeric ID of the repository or project. Unlike its name, it never passes to another owner. */
  readonly project: string;
  /** Such as `refs/heads/main` or `refs/tags/v*`. */
  readonly ref?: string;
  /** A deployment environment of the CI provider. */
  readonly environment?: string;
  /** The path of the file in this repository that defines the run, such as `.github/workflows/release.yml`. */
  readonly workflow?: string;
  /**
   * Only for a rule without `ref`. True also accepts GitHub's `pull_request_target` jobs, and GitLab jobs whose ref
   * and environment are both unprotected. Default false.
   */
  readonly allowsUnprotected?: boolean;
  /** A name that begins with `pipeline:`. The user is created if necessary. Default: `pipeline:` and the rule's name. */
  readonly user?: string;
  /** The length of a session, at most 360. Default 60. */
  readonly minutes?: number;
}

/** Maps the OIDC tokens of a CI provider to a user. */
export interface PipelineRule extends CreatePipelineRule {
  readonly issuer: string;
  readonly user: string;
  readonly minutes: number;
}

/** True for a rule of an earlier release that accepts unprotected jobs, although root never chose that. */
export function needsReview({ ref, allowsUnprotected }: PipelineRule): boolean {
  return ref === undefined && allowsUnprotected === undefined;
}

/** Tells approvals that two names are the same person. A link grants nothing. */
export interface AccountLink {
  /** A password user, or a CI login such as `ci:github.com:1001` with the provider's numeric user ID. */
  readonly account: string;
  /** A name that begins with `person:`. A CI login can also be linked to a password user. */
  readonly person: string;
}

export interface SignInSettings {
  readonly provider?: Provider;
  readonly rules: readonly PipelineRule[];
  readonly links: readonly AccountLink[];
}

export interface StartedSignIn {
  /** The provider's page. */
  readonly url: string;
  /** Binds the sign-in to one browser tab, which keeps it until the provider redirects back. */
  readonly secret: string;
}

export interface FinishSignIn {
  /** The URL to which the provider redirected, with its query. */
  readonly url: string;
  readonly secret: string;
}

export interface StartedCliLogin {
  /** Such as `BDFG-HJKL`. It works once, and case, spaces and hyphens do not matter. */
  readonly code: string;
  /** The value for `CenterClientOptions.session`. It becomes valid when a user confirms the code. */
  readonly token: string;
  readonly expiresInMs: number;
}

/** `ended`: the code has expired, or the user denied it. */
export type CliLoginResult =
  | { readonly state: 'pending' | 'ended' }
  | { readonly state: 'confirmed'; readonly session: Session };

/** What a user checks before confirming a code. */
export interface CliLoginRequest {
  /** The address from which the center received the request. Behind a proxy, it is the proxy's. */
  readonly address: string;
  /** The address of the confirming browser, for comparison. */
  readonly ownAddress: string;
  /** Milliseconds since the Unix epoch. */
  readonly requestedAt: number;
}

export interface PipelineLogin {
  /** The CI provider's OIDC token. */
  readonly idToken: string;
  /** Needed only if rules for different users match. */
  readonly rule?: string;
}

export interface PipelineSession {
  /** The value for `CenterClientOptions.session`. */
  readonly token: string;
  readonly session: Session;
}

/** A session of the CLI, of a pipeline, or of a person in the console. Times are milliseconds since the Unix epoch. */
export interface ListedSession {
  /** Identifies the session, and cannot be used as its token. */
  readonly id: string;
  readonly user: string;
  readonly kind: 'console' | 'cli' | 'pipeline';
  readonly address: string;
  readonly createdAt: number;
  readonly expiresAt: number;
  /** Set for the session of this request. */
  readonly isCurrent?: true;
}

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

/** The provider, pipeline rules and account links: `CenterClient.signIn`. All methods require the root role. */
export class SignInClient {
  constructor(private readonly http: Requests) {}

  settings(): Promise<SignInSettings> {
    return this.http.get('/sign-in');
  }
  /** It first reads the provider's discovery document. Another issuer or a narrower restriction ends the sessions of all people. */
  configureProvider(provider: ConfigureProvider): Promise<ConfiguredProvider> {
    return this.http.send('PUT', '/sign-in/provider', provider);
  }
  /** Ends the sessions of all people. They and their roles remain. */
  async removeProvider(): Promise<void> {
    await this.http.send('DELETE', '/sign-in/provider', {});
  }
  createRule(rule: CreatePipelineRule): Promise<PipelineRule> {
    return this.http.send('POST', '/sign-in/rules', rule);
  }
  /** Ends the rule's sessions. Its user remains. */
  async deleteRule(name: string): Promise<void> {
    await this.http.send('DELETE', `/sign-in/rules/${encodeURIComponent(name)}`, {});
  }
  link(link: AccountLink): Promise<AccountLink> {
    return this.http.send('POST', '/sign-in/links', link);
  }
  async unlink(account: string): Promise<void> {
    await this.http.send('DELETE', `/sign-in/links/${encodeURIComponent(account)}`, {});
  }
}

/** Starts and revokes sessions: `CenterClient.sessions`. Any center can continue what another one has started. */
export class SessionsClient {
  constructor(private readonly http: Requests) {}

  /** @param redirectUri the absolute URL of {@link signInPath}, as the browser sees it. */
  startSignIn(redirectUri: string): Promise<StartedSignIn> {
    return this.http.send('POST', '/session/sso', { redirectUri });
  }
  /** The browser keeps the session. */
  finishSignIn(finish: FinishSignIn): Promise<Session> {
    return this.http.send('POST', '/sso-callback', finish);
  }
  startCliLogin(): Promise<StartedCliLogin> {
    return this.http.send('POST', '/session/cli', {});
  }
  /** Responds at once, and can be repeated. */
  cliLoginResult({ code, token }: Pick<StartedCliLogin, 'code' | 'token'>): Promise<CliLoginResult> {
    return this.http.send('POST', '/session/cli/result', { code, token });
  }
  /** Requires a console session. Rejects with `not-found` for a wrong, used or expired code. */
  findCliLogin(code: string): Promise<CliLoginRequest> {
    return this.http.send('POST', '/session/cli/lookup', { code });
  }
  /** Requires a console session. A confirmed CLI acts as the caller for 12 hours. */
  async decideCliLogin(code: string, isConfirmed: boolean): Promise<void> {
    await this.http.send('POST', '/session/cli/decision', { code, isConfirmed });
  }
  logInPipeline(login: PipelineLogin): Promise<PipelineSession> {
    return this.http.send('POST', '/session/pipeline', login);
  }
  /** Your sessions, newest first. Root gets those of all users. */
  list(): Promise<readonly ListedSession[]> {
    return this.http.get('/sessions');
  }
  async revoke(id: string): Promise<void> {
    await this.http.send('DELETE', `/sessions/${encodeURIComponent(id)}`, {});
  }
}
