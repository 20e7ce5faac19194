import { Buffer } from 'node:buffer';
import { type IncomingHttpHeaders } from 'node:http';
import { CenterError, type Login, type Session, userKind } from '@conclave/center-api';
import { type Account, type Accounts } from '../member/accounts.js';
import { clientAddressHeader } from '../member/client-address.js';
import { type IdentityRows } from './identity-rows.js';
import { Principal } from './principal.js';
import { type Principals } from './principals.js';
import { sessionCookie, sessionIdsOf } from './session-cookie.js';
import { type LoggedIn, type Sessions } from './sessions.js';

export interface FollowedLogin {
  readonly principal: Principal;
  readonly refresh: () => Promise<Principal>;
}

/**
 * Finds out who makes a request. The users, their passwords and their roles are those of the store. Without
 * authentication there, everybody may do everything here, too.
 */
export class Access {
  /** @param accounts Undefined for a standalone center without `--login`. */
  constructor(
    private readonly accounts: Accounts | undefined,
    private readonly sessions: Sessions,
    private readonly principals: Principals,
    private readonly rows: IdentityRows,
    /** The file with the link for the first administrator. Undefined when the member also serves a store without users. */
    private readonly administratorLink?: string,
  ) {}

  /**
   * @param changes True when the request changes something. It then needs the latest rights. Others are answered
   * by what the member knows, also while it reaches no majority.
   * @throws CenterError `login-needed` when the store has authentication and the request names no user.
   */
  async principalOf(headers: IncomingHttpHeaders, changes: boolean): Promise<Principal> {
    if (this.accounts === undefined) return Principal.anybody;
    const { accounts } = this;
    // A session takes precedence: the Authorization header of a browser is usually meant for a proxy.
    const principal =
      (changes ? undefined : await this.bySession(accounts, headers, false)) ??
      (await this.bySession(accounts, headers, true)) ??
      (await this.byPassword(accounts, headers));
    if (principal === undefined) throw loginNeeded();
    return principal;
  }

  /**
   * Authenticates a long-lived connection. `refresh` returns its present roles, and rejects once its login has
   * ended. It does not hash a password again.
   */
  async follow(headers: IncomingHttpHeaders): Promise<FollowedLogin> {
    const { accounts } = this;
    const authRevision = (await accounts?.describe('', false))?.authRevision ?? 0n;
    const principal = await this.principalOf(headers, false);
    const { user } = principal;
    const hasSession = (await this.sessionsOf(headers, false)).some(({ login }) => login.user === user);
    if (accounts === undefined || user === undefined || hasSession || basicOf(headers)?.name !== user) {
      const authorization = basicOf(headers) === undefined ? headers.authorization : undefined;
      return { principal, refresh: () => this.principalOf({ cookie: headers.cookie, authorization }, false) };
    }
    const refresh = async (): Promise<Principal> => {
      const current = await this.byLogin(
        accounts,
        { user, authRevision, password: basicOf(headers)?.password },
        false,
      );
      if (current === undefined) throw loginNeeded();
      return current;
    };
    return { principal, refresh };
  }

  /** A user with their present roles, without a login. One who no longer exists, or a person who was removed after `since`, has none. */
  async principalNamed(user: string, since = Infinity): Promise<Principal> {
    const account = await this.accounts?.describe(user, true);
    if (account?.isEnabled !== true) return Principal.anybody;
    const person = userKind(user) === 'person' ? (await this.rows.get('people', user))?.row : undefined;
    const isBlocked = person?.isBlocked === true || (person?.unblockedAt ?? 0) > since;
    const { grants = [] } =
      account.exists && !isBlocked ? await this.principals.of({ user }, account, true) : {};
    return new Principal(user, grants, false);
  }

  /** Who sends a request, and how users sign in. It also works without a login. */
  async sessionOf(headers: IncomingHttpHeaders): Promise<Session> {
    const session = await this.callerOf(headers);
    if (!session.needsLogin) return session;
    // Root must be able to log in and repair the provider's row.
    const provider = await this.rows.get('provider', '', false).catch(() => undefined);
    if (provider === undefined) return session;
    const { label, contact } = provider.row;
    return { ...session, sso: session.user === undefined ? { label } : { label, contact } };
  }

  /** A request without credentials needs no quorum, so the console can show its login page during an outage. */
  private async callerOf(headers: IncomingHttpHeaders): Promise<Session> {
    const loggedOut: Session = { needsLogin: true, grants: [] };
    const isEnabled = (await this.accounts?.describe('', false))?.isEnabled === true;
    if (isEnabled && sessionIdsOf(headers).length === 0 && basicOf(headers) === undefined) return loggedOut;
    try {
      return (await this.principalOf(headers, false)).session;
    } catch (error) {
      if (!(error instanceof CenterError && error.code === 'login-needed')) throw error;
      const hasNoUsers = !isEnabled && this.administratorLink !== undefined;
      return hasNoUsers ? { ...loggedOut, needsFirstAdministrator: true } : loggedOut;
    }
  }

  /** Only a console session can begin another one, so no session renews itself. @throws CenterError `forbidden` */
  async consoleLogin({ user }: Principal, headers: IncomingHttpHeaders): Promise<LoggedIn> {
    const accounts = await this.checkEnabled();
    for (const { login } of await this.sessionsOf(headers, true)) {
      const isConsole = login.user === user && (login.terms?.kind ?? 'console') === 'console';
      if (isConsole && (await this.byLogin(accounts, login, true)) !== undefined) return login;
    }
    const message =
      'only a console session can confirm a login; nothing was changed; type the code in the console';
    throw new CenterError({ code: 'forbidden', message });
  }

  /** @throws CenterError (rejects) unless this center has logins. */
  async checkEnabled(): Promise<Accounts> {
    if ((await this.accounts?.describe('', true))?.isEnabled === true) return this.accounts!;
    if (this.administratorLink !== undefined) throw noUsersYet(this.administratorLink);
    throw new CenterError({ code: 'invalid', message: 'authentication is disabled, so no login is needed' });
  }

  /** With authentication disabled, this finds a principal without a session. */
  private async bySession(
    accounts: Accounts,
    headers: IncomingHttpHeaders,
    isLatest: boolean,
  ): Promise<Principal | undefined> {
    const found = await this.sessionsOf(headers, isLatest);
    if (found.length === 0) return this.principalFor(await accounts.describe('', isLatest), undefined);
    for (const { login } of found) {
      const principal = await this.byLogin(accounts, login, isLatest);
      if (principal !== undefined) return principal;
    }
    return undefined;
  }

  /** Undefined once the user was removed or the password has changed. */
  private async byLogin(
    accounts: Accounts,
    login: LoggedIn,
    isLatest: boolean,
  ): Promise<Principal | undefined> {
    const principal = await this.principalFor(await accounts.describe(login.user, isLatest), login, isLatest);
    // The sessions of people and pipelines have no password, and are bound to rows instead.
    if (login.terms?.boundTo !== undefined) return principal;
    const isCurrent =
      principal !== undefined && (await accounts.isCurrentPassword(login.user, login.password));
    return isCurrent ? principal : undefined;
  }

  private async byPassword(accounts: Accounts, headers: IncomingHttpHeaders): Promise<Principal | undefined> {
    const basic = basicOf(headers);
    if (basic === undefined) return undefined;
    const { name: user, password } = basic;
    const { isEnabled, authRevision } = await accounts.describe(user, true);
    const isValid = isEnabled && (await accounts.isRightPassword(user, password, addressOf(headers)));
    return this.principalFor(
      await accounts.describe(user, true),
      isValid ? { user, authRevision } : undefined,
    );
  }

  private async principalFor(
    account: Account,
    login: LoggedIn | undefined,
    isLatest = true,
  ): Promise<Principal | undefined> {
    if (!account.isEnabled) {
      if (this.administratorLink !== undefined) throw noUsersYet(this.administratorLink);
      return Principal.anybody;
    }
    if (login === undefined || !account.exists || account.since > login.authRevision) return undefined;
    return this.principals.of(login, account, isLatest);
  }

  /** Checks a password. Returns the cookie of the new session. @throws CenterError */
  async logIn({ name, password }: Login, headers: IncomingHttpHeaders): Promise<string> {
    const accounts = await this.checkEnabled();
    const { authRevision } = await accounts.describe(name, true);
    if (
      userKind(name) !== 'password' ||
      !(await accounts.isRightPassword(name, password, addressOf(headers)))
    ) {
      const message = 'invalid username or password';
      throw new CenterError({ code: 'login-needed', message, field: 'password' });
    }
    return this.replaceSession(
      { user: name, authRevision, password: accounts.needsPassword ? password : undefined },
      headers,
    );
  }

  /** Returns the cookie of a new session. One from another port of this cluster would compete with it, so it ends. */
  async replaceSession(login: LoggedIn, headers: IncomingHttpHeaders): Promise<string> {
    await this.endSessions(headers);
    return sessionCookie(await this.sessions.begin(login), headers);
  }

  /** Ends the sessions of a request in the store. */
  async endSessions(headers: IncomingHttpHeaders): Promise<void> {
    for (const { id } of await this.sessionsOf(headers, true)) await this.sessions.end(id);
  }

  /** The sessions of a request that belong to this cluster. */
  private async sessionsOf(
    headers: IncomingHttpHeaders,
    isLatest: boolean,
  ): Promise<{ readonly id: string; readonly login: LoggedIn }[]> {
    const ids = sessionIdsOf(headers);
    const logins = await Promise.all(ids.map((id) => this.sessions.find(id, isLatest)));
    return ids.flatMap((id, at) => (logins[at] === undefined ? [] : [{ id, login: logins[at] }]));
  }
}

function loginNeeded(): CenterError {
  const message = 'authentication required: credentials are missing or invalid';
  return new CenterError({ code: 'login-needed', message });
}

function noUsersYet(file: string): CenterError {
  const message = `no users exist yet; open the link in this member's file ${file} to create the first administrator`;
  return new CenterError({ code: 'login-needed', message });
}

export function addressOf(headers: IncomingHttpHeaders): string {
  return String(headers[clientAddressHeader] ?? '');
}

function basicOf({ authorization = '' }: IncomingHttpHeaders): Login | undefined {
  const encoded = /^Basic +([A-Za-z0-9+/=]+)$/i.exec(authorization)?.[1];
  if (encoded === undefined) return undefined;
  const text = Buffer.from(encoded, 'base64').toString('utf8');
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : { name: text.slice(0, colon), password: text.slice(colon + 1) };
}
