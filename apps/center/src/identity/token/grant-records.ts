import { compare, type Comparison, op, type Revision } from '@conclave/client';
import { formatRef, type NamespaceRef, parseRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';

const root = '/conclave/sharing/grants/';

/** Times are Unix milliseconds. */
export interface GrantState {
  /** The prefixes that the center granted. Those that the token already had are not listed, and stay. */
  readonly prefixes: readonly string[];
  /** When a center first found that nothing needs the grant. */
  readonly unusedSince?: number | undefined;
  /** When an instance was last seen reading the namespace directly, to the nearest day. */
  readonly readAt?: number | undefined;
  /** Set before the permissions are revoked, so they may be missing. */
  readonly isRevoking?: boolean | undefined;
}

/** A token's read access to another app's namespace, granted because of `extends`. */
export interface GrantRecord {
  readonly token: string;
  readonly base: NamespaceRef;
  readonly state: GrantState;
  /** 0n for a record that is not stored yet. */
  readonly revision: Revision;
}

/** Records the origin of permissions, which the store's roles cannot hold. */
@Injectable()
export class GrantRecords {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
  ) {}

  /** An unreadable record is skipped, so its permissions stay. @param token default: all tokens. */
  async list(token?: string): Promise<readonly GrantRecord[]> {
    const { entries } = await this.client.kv.range(token === undefined ? root : prefixOf(token), {
      prefix: true,
    });
    return entries.flatMap(({ key, text, modRevision: revision }) => {
      try {
        const [name = '', ...ref] = key.slice(root.length).split('/');
        const state = JSON.parse(text) as GrantState;
        if (!Array.isArray(state.prefixes)) return [];
        return [{ token: decodeURIComponent(name), base: parseRef(ref.join('/')), state, revision }];
      } catch {
        return [];
      }
    });
  }

  /**
   * Replaces a record, or deletes it if `state` is undefined.
   *
   * @returns the new revision (resolves); undefined when the record has changed or a condition failed.
   */
  async replace(
    { token, base, revision: seen }: Omit<GrantRecord, 'state'>,
    state: GrantState | undefined,
    also: { readonly conditions?: readonly Comparison[]; readonly operations?: readonly Write[] } = {},
  ): Promise<Revision | undefined> {
    const key = prefixOf(token) + formatRef(base);
    return this.writer.commit(
      [compare.modRevision(key).equals(seen), ...(also.conditions ?? [])],
      [state === undefined ? op.delete(key) : op.put(key, JSON.stringify(state)), ...(also.operations ?? [])],
    );
  }
}

function prefixOf(token: string): string {
  return `${root}${encodeURIComponent(token)}/`;
}
