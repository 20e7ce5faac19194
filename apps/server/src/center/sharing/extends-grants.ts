import { type KeyRight } from '@conclave/center-api';
import { type NamespaceId, namespacePrefix, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreUsers } from '../member/store-users.js';
import { publicOnly } from '../namespace/sharing.js';
import { Member, StoreClient } from '../runtime/runtime.js';
import { foreignRights } from '../token/app-rights.js';
import { placeOf } from '../token/token-names.js';
import { includesRight } from '../token/used-rights.js';

/** A document with the namespaces that it extends. All documents of a release are of one environment. */
export interface ExtendingDocument {
  readonly id: NamespaceId;
  readonly extends: readonly NamespaceRef[];
}

/** Keeps the permissions of app tokens in step with what their namespaces extend. */
@Injectable()
export class ExtendsGrants {
  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly users: StoreUsers,
  ) {}

  /**
   * Lets everybody who reads these documents also read the public namespaces that they extend. It must be done before the
   * documents are in force, because instances that may not read a part of their configuration refuse it.
   */
  async letReadExtended(documents: readonly ExtendingDocument[]): Promise<void> {
    if (!this.member.isPresent) return;
    const shared = await Promise.all(
      documents.map(async ({ id, extends: bases }) => ({
        id,
        extends: await publicOnly(this.client.kv, bases),
      })),
    );
    const extending = shared.filter((document) => document.extends.length > 0);
    if (extending.length === 0) return;
    for (const name of await this.users.users()) {
      const place = placeOf(name);
      if (place === undefined || place.env !== extending[0]?.id.env) continue;
      const rights = await this.users.rights(name);
      const refs = extending
        .filter(({ id }) => mayRead(rights, namespacePrefix(id)))
        .flatMap((document) => document.extends);
      const missing = foreignRights(place, refs).filter(({ key }) => !mayRead(rights, key));
      for (const right of missing) await this.users.grantRight(name, right);
    }
  }
}

/** True when one of the rights allows to read all keys with this prefix. */
function mayRead(rights: readonly KeyRight[], prefix: string): boolean {
  return rights.some((right) => includesRight(right, { key: prefix, isPrefix: true, access: 'read' }));
}
