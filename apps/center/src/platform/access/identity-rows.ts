import { createHash } from 'node:crypto';
import {
  CenterError,
  type PipelineRule,
  type Profile,
  type Provider,
  type SignInRestriction,
} from '@conclave/center-api';
import { compare, type Comparison, type Entry, op, type Operation, type Revision } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../runtime/runtime.js';

/** The rows under `/conclave/identity/KIND/NAME`. A session ends when a row that it is bound to is written again. */
interface Rows {
  /** One row without a name. `clientSecret` is encrypted. */
  readonly provider: Omit<Provider, 'hasClientSecret' | keyof SignInRestriction> & {
    readonly clientSecret?: string | undefined;
  };
  /** At most one row without a name. */
  readonly restriction: SignInRestriction;
  /** One row without a name, to which sessions are bound, so that they survive other changes of the provider. */
  readonly issuer: { readonly issuer: string };
  /** By {@link subjectId}. */
  readonly subjects: { readonly user: string };
  /** By username. It is never deleted, so a name never passes to another person. */
  readonly people: {
    readonly issuer: string;
    readonly subject: string;
    readonly isBlocked?: true;
    /** Earlier approvals stay void, because the account may have been stolen. */
    readonly unblockedAt?: number;
  };
  /** By username. Every sign-in writes it. */
  readonly profiles: Profile & { readonly signedInAt: number };
  readonly rules: PipelineRule;
  /** By the linked account. */
  readonly links: { readonly person: string };
}

type Kind = keyof Rows;
export type IdentityRow<K extends Kind> = Rows[K];

export interface Stored<K extends Kind> {
  readonly key: string;
  readonly name: string;
  readonly row: Rows[K];
  readonly revision: Revision;
}

export function identityKey(kind: Kind, name = ''): string {
  return `/conclave/identity/${kind}/${name}`;
}

export function subjectId({ issuer, subject }: Rows['people']): string {
  return createHash('sha256')
    .update(JSON.stringify([issuer, subject]))
    .digest('hex');
}

export function putRow<K extends Kind>(kind: K, name: string, row: Rows[K]): Operation {
  return op.put(identityKey(kind, name), JSON.stringify({ version: 1, ...row }));
}

export function isUnchanged({ key, revision }: Pick<Stored<Kind>, 'key' | 'revision'>): Comparison {
  return compare.modRevision(key).equals(revision);
}

/** Reads the rows about people, pipelines and their providers. It does not authorize. */
@Injectable()
export class IdentityRows {
  constructor(private readonly client: StoreClient) {}

  /** @param isLatest false reads the member's own copy, which needs no quorum. */
  async get<K extends Kind>(kind: K, name = '', isLatest = true): Promise<Stored<K> | undefined> {
    const entry = await this.client.kv.get(identityKey(kind, name), { serializable: !isLatest });
    return entry === null ? undefined : decoded(kind, entry);
  }

  async list<K extends Kind>(kind: K): Promise<readonly Stored<K>[]> {
    const { entries } = await this.client.kv.range(identityKey(kind), { prefix: true });
    return entries.map((entry) => decoded(kind, entry));
  }
}

/** An unreadable row is an error, because skipping it would lift a block or a link. */
function decoded<K extends Kind>(kind: K, { key, text, modRevision: revision }: Entry): Stored<K> {
  const { version, ...row } = parsed(text);
  if (version === 1) return { key, name: key.slice(identityKey(kind).length), row: row as Rows[K], revision };
  const message = `the row ${key} is damaged or has a newer format; upgrade this config center, or restore the row`;
  throw new CenterError({ code: 'invalid', message });
}

function parsed(text: string): { readonly version?: unknown } {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
}
