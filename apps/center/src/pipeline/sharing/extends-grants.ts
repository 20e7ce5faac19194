import { type KeyRight } from '@conclave/center-api';
import {
  type Actor,
  formatRef,
  type NamespaceId,
  namespacePrefix,
  type NamespaceRef,
  refText,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type AppPlace, foreignRights, readsPrefix } from '../../identity/token/app-rights.js';
import { type GrantRecord, GrantRecords } from '../../identity/token/grant-records.js';
import { includesRight } from '../../identity/token/used-rights.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { append, LinkGraph } from '../../platform/namespace/link-graph.js';
import { isSharedWith } from '../../platform/namespace/sharing.js';
import { Member, StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { ReadSet } from '../publishing/read-set.js';
import { TokenPermissions } from './token-permissions.js';

/** A document with the namespaces that it extends. All documents of a release are of one environment. */
export interface ExtendingDocument {
  readonly id: NamespaceId;
  readonly extends: readonly NamespaceRef[];
}

/** Gives app tokens read access to what their namespaces extend. `GrantRevoker` removes it again. */
@Injectable()
export class ExtendsGrants {
  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly users: StoreUsers,
    private readonly rows: LiveRows,
    private readonly records: GrantRecords,
    private readonly writer: StoreWriter,
    private readonly tokens: TokenPermissions,
  ) {}

  /**
   * Lets every token that reads these documents also read their bases, as far as those are shared with its app. It must
   * precede the release, because instances reject a configuration that they cannot read completely.
   *
   * It also runs when no link changes, which completes an interrupted grant and covers permissions that root has added.
   */
  async letReadExtended(documents: readonly ExtendingDocument[], by: Actor): Promise<void> {
    const extending = documents.filter((document) => document.extends.length > 0);
    const env = extending[0]?.id.env;
    if (!this.member.isPresent || env === undefined) return;
    const rows = await this.rows.read('config');
    const graph = new LinkGraph([...ofKind(rows, 'current'), ...ofKind(rows, 'gray')], env);
    const reads = new ReadSet(this.client);
    // Records are read before permissions, as in `grant`.
    const records = new Map<string, GrantRecord[]>();
    for (const record of await this.records.list()) append(records, record.token, record);
    for (const { token, place, rights } of await this.tokens.of(env)) {
      const reached = new Set<string>();
      const isRead = ({ id }: ExtendingDocument): boolean =>
        reached.has(formatRef(id)) || mayRead(rights, namespacePrefix(id));
      // A base in the same release brings its own new bases, so this repeats until nothing is added.
      for (let before = -1; before !== reached.size;) {
        before = reached.size;
        const direct = extending.filter(isRead).flatMap((document) => document.extends);
        const bases = await graph.withBasesWhere(direct, (base) =>
          isSharedWith(reads, { ...base, env }, place.app),
        );
        for (const base of bases.filter((each) => !reached.has(formatRef(each)))) {
          reached.add(formatRef(base));
          const record = recordOf(records.get(token) ?? [], base);
          if (!isGranted(record, missingRights(place, base, rights)))
            await this.grant(token, place, base, by);
        }
      }
    }
  }

  /** The record is written first, so that a crash never leaves a permission of unknown origin. */
  private async grant(token: string, place: AppPlace, base: NamespaceRef, by: Actor): Promise<void> {
    await this.writer.retry("an app token's permissions", async () => {
      const record = recordOf(await this.records.list(token), base);
      // Read after the record: a revocation in between changes the record, and the write below notices that.
      const missing = missingRights(place, base, await this.users.rights(token));
      if (isGranted(record, missing)) return true;
      const prefixes = [...new Set([...(record?.state.prefixes ?? []), ...missing.map(({ key }) => key)])];
      const event = { action: 'grant-added', ...place, subject: token, detail: refText(base) } as const;
      const written = await this.records.replace(
        record ?? { token, base, revision: 0n },
        { ...record?.state, prefixes, unusedSince: undefined },
        { operations: record === undefined ? [audited(by, event)] : [] },
      );
      if (written === undefined) return undefined;
      for (const right of missing) await this.users.grantRight(token, right);
      return true;
    });
  }
}

function recordOf(records: readonly GrantRecord[], base: NamespaceRef): GrantRecord | undefined {
  return records.find((each) => formatRef(each.base) === formatRef(base));
}

function missingRights(
  place: AppPlace,
  base: NamespaceRef,
  rights: readonly KeyRight[],
): readonly KeyRight[] {
  return foreignRights(place, [base]).filter(({ key }) => !mayRead(rights, key));
}

/** A grant that is marked as unused must be renewed, or it would be revoked. */
function isGranted(record: GrantRecord | undefined, missing: readonly KeyRight[]): boolean {
  return missing.length === 0 && record?.state.unusedSince === undefined;
}

/** True when one of the permissions allows reading all keys with this prefix. */
export function mayRead(rights: readonly KeyRight[], prefix: string): boolean {
  return rights.some((right) => includesRight(right, readsPrefix(prefix)));
}
