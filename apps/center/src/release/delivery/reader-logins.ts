import { Buffer } from 'node:buffer';
import { hash, randomBytes } from 'node:crypto';
import { type IncomingHttpHeaders } from 'node:http';
import { CenterError } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { Access, addressOf, type FollowedLogin } from '../../platform/access/access.js';
import { type Principal } from '../../platform/access/principal.js';
import { clientAddressHeader } from '../../platform/member/client-address.js';
import { entriesUpTo } from '../../platform/runtime/cache-limit.js';
import { SharedCalls } from './shared-calls.js';

/**
 * Authenticates clients that repeat their credentials with every request. A full login is a write to the store's
 * log, so it happens once per address. Later requests only check that the login still holds.
 */
@Injectable()
export class ReaderLogins {
  private readonly salt = randomBytes(32).toString('base64');
  private readonly logins = new LRUCache<string, FollowedLogin>(entriesUpTo(10_000));
  /** Credentials by address. Without the address, a throttled client could test its guesses against the cache. */
  private readonly admitted = new LRUCache<string, true>(entriesUpTo(50_000));
  private readonly fullLogins = new SharedCalls<Principal>();
  private readonly checks = new SharedCalls<Principal>();

  constructor(private readonly access: Access) {}

  /** @throws CenterError `login-needed` (rejects), and so does `refresh`. */
  async follow(received: IncomingHttpHeaders): Promise<FollowedLogin> {
    const headers = credentialsOf(received);
    const digest = hash(
      'sha256',
      JSON.stringify([this.salt, headers.authorization, headers.cookie]),
      'base64',
    );
    const client = `${digest} ${addressOf(headers)}`;
    const logIn = (): Promise<Principal> =>
      this.fullLogins.join(client, async () => {
        const login = await this.access.follow(headers);
        this.logins.set(digest, login);
        this.admitted.set(client, true);
        return login.principal;
      });
    // Credentials can outlast their login: authentication was enabled, or the same password was set again.
    const refresh = (): Promise<Principal> =>
      this.checks.next(digest, async () => (await this.recheck(digest)) ?? logIn());
    const isKnown = this.admitted.get(client) === true && this.logins.has(digest);
    return { principal: await (isKnown ? refresh() : logIn()), refresh };
  }

  private async recheck(digest: string): Promise<Principal | undefined> {
    try {
      return await this.logins.get(digest)?.refresh();
    } catch (error) {
      if (!(error instanceof CenterError && error.code === 'login-needed')) throw error;
      this.logins.delete(digest);
      return undefined;
    }
  }
}

/** An app token is `name:password`, so a bearer token with a colon is Basic credentials without the encoding. */
function credentialsOf(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const { authorization, cookie } = headers;
  const token = /^Bearer +([^ :][^:]*:.*)$/i.exec(authorization ?? '')?.[1];
  return {
    authorization:
      token === undefined ? authorization : `Basic ${Buffer.from(token, 'latin1').toString('base64')}`,
    cookie,
    [clientAddressHeader]: addressOf(headers),
  };
}
