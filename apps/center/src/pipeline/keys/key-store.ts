import { CenterError } from '@conclave/center-api';
import { compare, type Comparison, op, type Revision } from '@conclave/client';
import { decryptSealed, encryptSealed, type NamedKey } from '@conclave/client/internal';
import {
  type AppId,
  dataKeyPrefix,
  decodeKeysRow,
  encodeKeysRow,
  type KeysRow,
  keysRowKey,
  type NamespaceId,
  parseSealed,
  type StoredKey,
  storedKeyPlace,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { checkNotDeleted, notDeleted } from '../../platform/namespace/deleted.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { keyBytes } from './keyring-file.js';
import { MasterKeyring, type OpenKeyring } from './master-keyring.js';

/** An app owns app keys, and a namespace owns data keys. */
export type KeyOwner = AppId | NamespaceId;

export interface StoredKeys extends KeysRow {
  readonly owner: KeyOwner;
  /** 0n, with no keys, before the first one is created. */
  readonly revision: Revision;
}

export interface KeyChange {
  readonly row?: Partial<KeysRow>;
  /** True adds a random key. */
  readonly addsKey?: boolean | NamedKey;
  readonly conditions?: readonly Comparison[];
  readonly operations?: readonly Write[];
}

export function isUnchanged({ owner, revision }: StoredKeys): Comparison {
  return compare.modRevision(keysRowKey(owner)).equals(revision);
}

/** App keys and data keys, stored wrapped by the master key. It does not authorize. */
@Injectable()
export class KeyStore {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly keyring: MasterKeyring,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
  ) {}

  async read(owner: KeyOwner): Promise<StoredKeys> {
    const entry = await this.client.kv.get(keysRowKey(owner));
    if (entry === null) return { owner, revision: 0n, keys: [], readers: [], directReaders: [] };
    return { ...decodeKeysRow(entry.text), owner, revision: entry.modRevision };
  }

  /** Creates the first key if there is none. */
  ensure(owner: KeyOwner): Promise<StoredKeys> {
    return this.writer.retry('the keys', async () => {
      const stored = await this.read(owner);
      return stored.keys.length > 0 ? stored : this.change(stored, { addsKey: true });
    });
  }

  /** Resolves with undefined when the row has changed since it was read, or a condition failed. */
  async change(stored: StoredKeys, change: KeyChange): Promise<StoredKeys | undefined> {
    const { owner } = stored;
    const { keys: kept, readers, directReaders } = { ...stored, ...change.row };
    const { addsKey = false } = change;
    const keyring = addsKey === false ? undefined : await this.keyring.open();
    const given = typeof addsKey === 'boolean' ? undefined : addsKey;
    const idPrefix = 'namespace' in owner ? dataKeyPrefix : 'ak-';
    const keys =
      keyring === undefined ? kept : [...kept, this.newKey(keysRowKey(owner), idPrefix, keyring, given)];
    const row = { keys, readers, directReaders };
    const revision = await this.writer.commit(
      [
        isUnchanged(stored),
        ...notDeleted(owner),
        ...(keyring === undefined ? [] : [keyring.isUnchanged]),
        ...(change.conditions ?? []),
      ],
      [op.put(keysRowKey(owner), encodeKeysRow(row)), ...(change.operations ?? [])],
    );
    if (revision !== undefined) return { ...row, owner, revision };
    await checkNotDeleted(this.client, [owner]);
    return undefined;
  }

  /** Oldest first. @throws CenterError `no-master-key` (rejects). */
  async unwrap({ owner, keys }: StoredKeys): Promise<readonly NamedKey[]> {
    if (keys.length === 0) return [];
    const keyring = await this.keyring.open();
    return keys.map((key) => this.unwrapped(keysRowKey(owner), key, keyring));
  }

  /** The same key, wrapped by the active master key. */
  rewrapped(rowKey: string, key: StoredKey, keyring: OpenKeyring): StoredKey {
    const { id, bytes } = this.unwrapped(rowKey, key, keyring);
    return { ...key, wrapped: encryptSealed(keyring.active, storedKeyPlace(rowKey, id), bytes) };
  }

  unwrapped(rowKey: string, { id, wrapped }: StoredKey, { keys }: OpenKeyring): NamedKey {
    const master = this.keyring.find(keys, parseSealed(wrapped).keyId);
    const bytes = decryptSealed(master.bytes, storedKeyPlace(rowKey, id), wrapped);
    if (bytes !== undefined) return { id, bytes };
    const message = `the key ${id} in ${rowKey} is damaged; nothing was changed; restore that row from a backup`;
    throw new CenterError({ code: 'invalid', message });
  }

  /** A random or given key, wrapped for one row. The commit that stores it must include `keyring.isUnchanged`. */
  newKey(rowKey: string, idPrefix: string, { active }: OpenKeyring, given?: NamedKey): StoredKey {
    const id = given?.id ?? idPrefix + this.random.bytes(8).toString('hex');
    const bytes = given?.bytes ?? this.random.bytes(keyBytes);
    const wrapped = encryptSealed(active, storedKeyPlace(rowKey, id), bytes);
    return { id, wrapped, createdAt: this.clock.wall() };
  }
}
