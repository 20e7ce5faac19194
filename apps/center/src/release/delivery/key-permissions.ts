import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type Principal } from '../../platform/access/principal.js';
import { Accounts } from '../../platform/member/accounts.js';
import { ReadPermissions } from '../../platform/member/read-permissions.js';
import { entriesUpTo } from '../../platform/runtime/cache-limit.js';
import { Member } from '../../platform/runtime/runtime.js';
import { SharedCalls } from './shared-calls.js';

/** Finds the keys that a caller can read in the store. Roles of the config center grant none. */
@Injectable()
export class KeyPermissions {
  private readonly known = new LRUCache<string, { revision: bigint; permissions: ReadPermissions }>(
    entriesUpTo(10_000),
  );
  private readonly calls = new SharedCalls<ReadPermissions>();

  constructor(
    private readonly accounts: Accounts,
    private readonly member: Member,
  ) {}

  of({ user, isAdministrator, details }: Principal): Promise<ReadPermissions> {
    if (user === undefined || isAdministrator) return Promise.resolve(ReadPermissions.all);
    if (details !== undefined) return ReadPermissions.load(this.member, details.roles);
    return this.calls.next(user, () => this.load(user));
  }

  private async load(user: string): Promise<ReadPermissions> {
    const { roles, authRevision: revision } = await this.accounts.describe(user, false);
    const known = this.known.get(user);
    if (known?.revision === revision) return known.permissions;
    const permissions = await ReadPermissions.load(this.member, roles);
    // etcd 3.4 reports no auth revision, so a change there would go unnoticed.
    if (revision !== 0n) this.known.set(user, { revision, permissions });
    return permissions;
  }
}
