import {
  type CatalogueObject,
  decodeKeysRow,
  decodeReaderKey,
  decodeSegment,
  isWithin,
  keysRoot,
  type NamespaceId,
  readerKeysPrefix,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { KeyReaders } from '../../pipeline/keys/key-readers.js';
import { KeyStore } from '../../pipeline/keys/key-store.js';
import { isSecretsDisabled } from '../../pipeline/keys/master-keyring.js';
import { isDeletedError } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { entriesUnder } from '../secret/entries-under.js';
import { below, type KeyRange, keysIn, only } from './object-keys.js';
import { readable } from './usages.js';

/** What a purge must remove from the encryption keys that are stored outside its object. */
@Injectable()
export class SharedKeys {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly keys: KeyStore,
    private readonly readers: KeyReaders,
  ) {}

  /** The copies of an object's data keys. A former reader can have some, so it checks every app that has a key. */
  async copiesOf(object: CatalogueObject): Promise<readonly KeyRange[]> {
    // The copies of an environment are all stored in it.
    if (object.kind === 'env') return [];
    const copies: KeyRange[] = [];
    for (const row of await keysIn(this.client, below(keysRoot.slice(0, -1)))) {
      const [env = '', app = '', name] = row.slice(keysRoot.length).split('/');
      if (name !== '_app') continue;
      const prefix = readerKeysPrefix({ env: decodeSegment(env), app: decodeSegment(app) });
      for await (const { key, text } of entriesUnder(this.client, prefix))
        if (isWithin(object, readable(() => decodeReaderKey(text).namespace) ?? {})) copies.push(only(key));
    }
    return copies;
  }

  /** The namespaces of other apps that record this app as a reader of their data keys. */
  async namespacesReadBy(reader: string): Promise<readonly NamespaceId[]> {
    const ids: NamespaceId[] = [];
    for await (const { key, text } of entriesUnder(this.client, keysRoot)) {
      const [env = '', app = '', namespace = '', name] = key.slice(keysRoot.length).split('/');
      const row = name === 'keys' ? readable(() => decodeKeysRow(text)) : undefined;
      if (row?.readers.includes(reader) !== true && row?.directReaders.includes(reader) !== true) continue;
      ids.push({ env: decodeSegment(env), app: decodeSegment(app), namespace: decodeSegment(namespace) });
    }
    return ids;
  }

  /**
   * Keeps later releases from creating keys for a purged app, which the next owner of its name would get. This adds a
   * data key, which is impossible without the keyring and in a deleted namespace. Neither case may block the purge.
   */
  async removeReader(id: NamespaceId, app: string): Promise<void> {
    try {
      await this.writer.retry('the keys', async () => {
        const stored = await this.keys.read(id);
        if (!stored.readers.includes(app) && !stored.directReaders.includes(app)) return stored;
        return this.readers.remove(stored, [app], (await this.readers.users(id)).revision);
      });
      await this.readers.distribute(id);
    } catch (error) {
      if (!isSecretsDisabled(error) && !isDeletedError(error)) throw error;
    }
  }
}
