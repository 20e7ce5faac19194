import { etcdserverpb as pb, GrpcStatus, protocolErrorNamed } from '@conclave/protocol';
import { assert } from '../../base/assert.js';
import { UnauthorizedError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { type Clock } from '../../base/runtime.js';
import { type Metadata, TransportError } from '../../base/transport.js';
import { type Link } from '../connection/link.js';
import { type Credentials, type LoginSecret, withoutLineEnding } from './credentials.js';
import { SecretCalls } from './secret-calls.js';

const authenticatePath = '/etcdserverpb.Auth/Authenticate';
const firstHoldMs = 1_000;
const longestHoldMs = 30_000;
/** An older token can have expired before any call has used it, because streams and connecting also log in. */
const justIssuedMs = 1_000;

/** The token and the metadata that authorize a call. Compared by identity. */
export interface Authorization {
  /** Empty when the server needs no token. */
  readonly token: string;
  /** The metadata of a unary call, the token included. */
  readonly metadata: Metadata;
}

export interface TokensOptions {
  /** Undefined: calls carry no token. */
  readonly credentials: Credentials | undefined;
  /** The metadata that every call carries. */
  readonly metadata: Metadata;
  readonly clock: Clock;
  /** Time limit of one login, and of the first call of a credential function. */
  readonly timeoutMs: number;
  readonly warn: (warning: ClientWarning) => void;
  /** Called when a login got no answer, even if no call waits for it any more. */
  readonly unanswered: (link: Link, error: TransportError) => void;
}

interface Refusal {
  readonly secret: LoginSecret;
  readonly error: UnauthorizedError;
  readonly holdMs: number;
  /** A time on the monotonic clock. The same secret is not offered again before it. */
  readonly until: number;
}

/**
 * The token of this client, one for all its calls.
 *
 * Invariants: at most one login is under way (`renewing`); a rejected token is `current` again only after a
 * delay; the token `proven` was accepted by a member since it was issued.
 */
export class Tokens {
  /** The authorization of a request without a token. */
  readonly anonymous: Authorization;
  private current: Authorization | undefined;
  private proven: Authorization | undefined;
  private issuedAt = 0;
  private renewing: Promise<Authorization> | undefined;
  private secretCalls: SecretCalls | undefined;
  private refusal: Refusal | undefined;
  private lastRefusedToken: string | undefined;
  private hasWarned = false;
  private loginRequest: Uint8Array | undefined;

  constructor(private readonly options: TokensOptions) {
    this.anonymous = { token: '', metadata: options.metadata };
    if (options.credentials === undefined) this.current = this.anonymous;
  }

  /** True when the client has credentials. */
  get areUsed(): boolean {
    return this.options.credentials !== undefined;
  }

  get hasPassword(): boolean {
    const { credentials } = this.options;
    return credentials !== undefined && 'username' in credentials;
  }

  /** The time limit of one login, and of the first call of a credential function. */
  get timeoutMs(): number {
    return this.options.timeoutMs;
  }

  /** The request of the last successful login, for an exit that cannot await the password. */
  get lastLogin(): Uint8Array | undefined {
    return this.loginRequest;
  }

  /** Set while a login waits for the application's credential function. */
  get secretProblem(): string | undefined {
    return this.secretCalls?.problem;
  }

  /** Ends a login that waits for the credential function. */
  close(): void {
    this.secretCalls?.stop();
  }

  /** The authorization in force, if there is one. Without credentials there always is. */
  now(): Authorization | undefined {
    return this.current;
  }

  /** The metadata for a request that works with or without a token. */
  get metadata(): Metadata {
    return this.current?.metadata ?? this.options.metadata;
  }

  /**
   * Returns the authorization in force, or logs in over this link. All calls that ask meanwhile share the
   * login.
   *
   * @throws UnauthorizedError (rejects) when the credentials are refused; UnavailableError when their
   * function failed; TransportError, always marked as not sent, when the member did not answer.
   */
  on(link: Link): Promise<Authorization> {
    return this.current === undefined ? this.renewed(link) : Promise.resolve(this.current);
  }

  /**
   * Shows the credentials to a member that the client has just connected to. So a member that lets everybody in can say
   * who will be refused once it does not. Never rejects: the next call tells its caller what is wrong.
   */
  async introduce(link: Link): Promise<void> {
    if (!this.areUsed || (this.current !== undefined && this.current.token !== '')) return;
    await this.renewed(link).catch(() => undefined);
  }

  /** Makes the next request log in, unless this authorization was already replaced. */
  discard(used: Authorization): void {
    if (this.areUsed && used === this.current) this.current = undefined;
  }

  /** Has the same credentials, but its logins and their failures do not affect this client's calls. */
  separate(): Tokens {
    return new Tokens({ ...this.options, unanswered: () => undefined });
  }

  /** Uses the token of a {@link separate} login, unless `used` was already replaced or discarded. */
  takeOver(used: Authorization, separate: Tokens): void {
    if (used !== this.current) return;
    this.current = separate.current;
    this.issuedAt = separate.issuedAt;
    this.loginRequest = separate.loginRequest;
  }

  /** Records that a member accepted this authorization. */
  accepted(used: Authorization): void {
    if (used === this.proven || used !== this.current) return;
    this.proven = used;
    this.refusal = undefined;
  }

  /**
   * Judges a failed call. `renewable`: the server refused the token and did nothing; a new token may help.
   * `refused`: the server refused a token that it had just issued, so a new one would not help. `other`: the
   * call failed for another reason.
   */
  judge(used: Authorization, error: TransportError): 'renewable' | 'refused' | 'other' {
    if (!this.areUsed) return 'other';
    const reason = protocolErrorNamed(error.message);
    if (reason === 'PermissionDenied') this.accepted(used);
    const isRefused = reason === 'InvalidAuthToken' || reason === 'AuthOldRevision' || reason === 'UserEmpty';
    if (!isRefused) return 'other';
    if (used !== this.current) return 'renewable';
    this.current = undefined;
    this.lastRefusedToken = used.token;
    // After a change of users and roles the old token is outdated, although it was valid before. An empty
    // token was not refused either: there was none. In both cases a new login helps.
    if (reason === 'AuthOldRevision' || used.token === '' || used === this.proven) return 'renewable';
    return this.options.clock.monotonic() - this.issuedAt < justIssuedMs ? 'refused' : 'renewable';
  }

  /** Logs in over this link. Calls keep using the current token until that has succeeded. @throws as {@link on} */
  renewed(link: Link): Promise<Authorization> {
    this.renewing ??= this.logIn(link).finally(() => {
      this.renewing = undefined;
    });
    return this.renewing;
  }

  private async logIn(link: Link): Promise<Authorization> {
    const secret = await this.askForSecret();
    const { refusal } = this;
    if (
      refusal !== undefined &&
      isSame(refusal.secret, secret) &&
      this.options.clock.monotonic() < refusal.until
    ) {
      throw refusal.error;
    }
    const token =
      secret.username === undefined ? this.checkGiven(secret) : await this.authenticate(secret, link);
    // Streams belong to an authorization. They go on while members still let everybody in.
    if (token === '' && this.current?.token === '') return this.current;
    const { metadata, clock } = this.options;
    this.issuedAt = clock.monotonic();
    this.current = { token, metadata: token === '' ? metadata : { ...metadata, token } };
    return this.current;
  }

  private async askForSecret(): Promise<LoginSecret> {
    const { credentials, clock, timeoutMs } = this.options;
    assert(credentials !== undefined, 'only a client with credentials logs in');
    if ('username' in credentials && typeof credentials.password === 'string')
      return { username: credentials.username, text: credentials.password };
    this.secretCalls = new SecretCalls(credentials, clock, timeoutMs);
    try {
      return await this.secretCalls.secret;
    } finally {
      this.secretCalls = undefined;
    }
  }

  /**
   * Delays a token that the server has just rejected. Otherwise a function that returns it again would make every
   * call loop. It is sent again after the delay, because the member may have been at fault.
   */
  private checkGiven(secret: LoginSecret): string {
    if (secret.text !== this.lastRefusedToken) return secret.text;
    this.lastRefusedToken = undefined;
    throw this.refuse(
      secret,
      new UnauthorizedError('auth.token returned the token that the server rejected; return a valid one', {
        reason: 'InvalidAuthToken',
      }),
    );
  }

  /** Tries the password without its trailing newline first, then exactly as given, in case the newline is part of it. */
  private async authenticate(
    secret: LoginSecret,
    link: Link,
    password = withoutLineEnding(secret.text),
  ): Promise<string> {
    const name = secret.username ?? '';
    const request = pb.AuthenticateRequest.encode({ name, password }).finish();
    const { metadata, timeoutMs } = this.options;
    try {
      const bytes = await link.unary(authenticatePath, request, { metadata, timeoutMs }, true);
      this.loginRequest = request;
      const { header, token } = pb.AuthenticateResponse.decode(bytes);
      link.noteHeader(header);
      return token;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (password !== secret.text && protocolErrorNamed(error.message) === 'AuthFailed')
        return this.authenticate(secret, link, secret.text);
      return this.notAuthenticated(secret, error, link);
    }
  }

  /**
   * Returns the empty token when the server has no authentication. @throws UnauthorizedError, TransportError
   */
  private notAuthenticated(secret: LoginSecret, error: TransportError, link: Link): string {
    const { endpoint } = link;
    const reason = protocolErrorNamed(error.message);
    if (reason === 'AuthNotEnabled' || error.code === GrpcStatus.Unimplemented) {
      this.warnOnce(endpoint);
      return '';
    }
    if (reason === 'AuthFailed' || reason === 'UserEmpty' || reason === 'PermissionDenied') {
      const message = `${endpoint} rejected the user '${secret.username}': ${error.message}; check auth.username and auth.password, or CONCLAVE_TOKEN or CONCLAVE_URL`;
      throw this.refuse(secret, new UnauthorizedError(message, { cause: error, endpoint, reason }));
    }
    this.options.unanswered(link, error);
    // Only the login failed. The call that needed the token was not sent.
    throw new TransportError(error.code, error.message, false, { cause: error });
  }

  private refuse(secret: LoginSecret, error: UnauthorizedError): UnauthorizedError {
    const { refusal } = this;
    const isAgain = refusal !== undefined && isSame(refusal.secret, secret);
    const holdMs = isAgain ? Math.min(longestHoldMs, refusal.holdMs * 2) : firstHoldMs;
    this.refusal = { secret, error, holdMs, until: this.options.clock.monotonic() + holdMs };
    return error;
  }

  private warnOnce(endpoint: string): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    this.options.warn({
      code: 'auth-not-enabled',
      message: `auth: credentials were given, but authentication is disabled on ${endpoint}; enable authentication there`,
    });
  }
}

function isSame(a: LoginSecret, b: LoginSecret): boolean {
  return a.username === b.username && a.text === b.text;
}
