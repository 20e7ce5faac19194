import { type KeyRight } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type AppPlace } from '../../identity/token/app-rights.js';
import { placeOf } from '../../identity/token/token-names.js';
import { Accounts } from '../../platform/member/accounts.js';
import { StoreUsers } from '../../platform/member/store-users.js';

/** The number of roles that are read at once. */
const batchSize = 32;

export interface TokenRights {
  readonly token: string;
  readonly place: AppPlace;
  readonly rights: readonly KeyRight[];
}

/**
 * The current permissions of all app tokens. Every change of a user or role raises the store's auth revision, also one
 * by another center or by `etcdctl`, so roles are read again only when that revision has changed.
 */
@Injectable()
export class TokenPermissions {
  private known = { version: '', byEnv: new Map<string, readonly TokenRights[]>() };

  constructor(
    private readonly accounts: Accounts,
    private readonly users: StoreUsers,
  ) {}

  async of(env: string): Promise<readonly TokenRights[]> {
    // The revision is read first, so a change during the other reads invalidates their result.
    const { authRevision } = await this.accounts.describe('', true);
    const names = await this.users.users();
    // etcd 3.4 does not report its auth revision.
    if (authRevision === 0n) return this.read(env, names);
    // A restore lowers the revision, and the tokens that are created next can raise it to the known one.
    const version = `${authRevision} ${names.join()}`;
    if (version !== this.known.version) this.known = { version, byEnv: new Map() };
    const { byEnv } = this.known;
    const tokens = byEnv.get(env) ?? (await this.read(env, names));
    byEnv.set(env, tokens);
    return tokens;
  }

  private async read(env: string, names: readonly string[]): Promise<readonly TokenRights[]> {
    const tokens = names.flatMap((token) => {
      const place = placeOf(token);
      return place?.env === env ? { token, place } : [];
    });
    const found: TokenRights[] = [];
    for (let at = 0; at < tokens.length; at += batchSize) {
      const batch = tokens
        .slice(at, at + batchSize)
        .map(async (each) => ({ ...each, rights: await this.users.rights(each.token) }));
      found.push(...(await Promise.all(batch)));
    }
    return found;
  }
}
