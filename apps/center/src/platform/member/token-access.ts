import { type AppId, encodeSegment, type NamespaceId, namespacePrefix } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Member } from '../runtime/runtime.js';
import { Accounts } from './accounts.js';
import { StoreUsers } from './store-users.js';

/** The names of an app's tokens begin with this. */
export function tokenPrefix({ env, app }: AppId): string {
  return `${encodeSegment(app, 'app')}@${encodeSegment(env, 'env')}/`;
}

/** What the store itself lets apps read, whatever the owners have shared. */
@Injectable()
export class TokenAccess {
  constructor(
    private readonly member: Member,
    private readonly accounts: Accounts,
    private readonly users: StoreUsers,
  ) {}

  /** Those of the apps that have tokens, of which none can read the namespace. Root has set up the login of any other. */
  async denied(id: NamespaceId, apps: readonly string[]): Promise<readonly string[]> {
    if (apps.length === 0 || !this.member.isPresent) return [];
    if (!(await this.accounts.describe('', false)).isEnabled) return [];
    const users = await this.users.users();
    const denied: string[] = [];
    for (const app of apps) {
      const tokens = users.filter((name) => name.startsWith(tokenPrefix({ env: id.env, app })));
      const canRead = await Promise.all(tokens.map((token) => this.canRead(token, namespacePrefix(id))));
      if (tokens.length > 0 && !canRead.includes(true)) denied.push(app);
    }
    return denied;
  }

  private async canRead(token: string, prefix: string): Promise<boolean> {
    const rights = await this.users.rights(token);
    return rights.some(
      ({ key, isPrefix, access }) => isPrefix && access !== 'write' && prefix.startsWith(key),
    );
  }
}
