import { compare, op, type Operation } from '@conclave/client';
import { decryptSealed, encryptSealed, type NamedKey } from '@conclave/client/internal';
import {
  type AppId,
  decodeReaderKey,
  encodeReaderKey,
  type NamespaceId,
  type NamespaceRef,
  parseSealed,
  readerKeyPlace,
  readerKeysPrefix,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { isUnchanged, KeyStore, type StoredKeys } from './key-store.js';

/** Below etcd's default limit of 128 operations per transaction. */
const chunkSize = 100;

export function chunksOf<T>(items: readonly T[]): readonly (readonly T[])[] {
  const count = Math.ceil(items.length / chunkSize);
  return Array.from({ length: count }, (_, at) => items.slice(at * chunkSize, (at + 1) * chunkSize));
}

/** The copies of data keys that apps read, each wrapped by that app's keys. */
@Injectable()
export class KeyCopies {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly keys: KeyStore,
  ) {}

  /**
   * Writes the copies that a namespace's owner and readers lack. Only then does it need the master key.
   *
   * @returns false (resolves) when keys changed in the meantime.
   */
  async complete(id: NamespaceId, stored: StoredKeys): Promise<boolean> {
    const lacking = await this.lacking(id, stored);
    if (lacking.size === 0) return true;
    const dataKeys = await this.keys.unwrap(stored);
    for (const app of lacking) {
      const reader = { env: id.env, app };
      const own = await this.keys.ensure(reader);
      const appKeys = await this.keys.unwrap(own);
      for (const chunk of chunksOf(dataKeys)) {
        const revision = await this.writer.commit(
          [isUnchanged(stored), isUnchanged(own)],
          [...chunk.map((key) => copyOf(reader, id, key, appKeys))],
        );
        if (revision === undefined) return false;
      }
    }
    return true;
  }

  /** Wraps an app's copies with exactly its present keys. It continues after an interruption. */
  async rewrap(reader: AppId, retiring: readonly string[] = []): Promise<void> {
    await this.writer.retry('the keys', async () => {
      const own = await this.keys.read(reader);
      const all = await this.keys.unwrap(own);
      const wanted = all.filter(({ id }) => !retiring.includes(id));
      const prefix = readerKeysPrefix(reader);
      for (const { key, text, modRevision } of (await this.client.kv.range(prefix, { prefix: true }))
        .entries) {
        const { namespace, wrapped } = decodeReaderKey(text);
        if (wrapped.map((one) => parseSealed(one).keyId).join() === wanted.map(({ id }) => id).join())
          continue;
        const id = key.slice(prefix.length);
        const place = readerKeyPlace(reader.env, namespace, id);
        const [bytes] = wrapped.flatMap((one) =>
          all.flatMap((each) => decryptSealed(each.bytes, place, one) ?? []),
        );
        // A copy from before the keys were reset still serves the instances that have the old app key.
        if (bytes === undefined) continue;
        const revision = await this.writer.commit(
          [isUnchanged(own), compare.modRevision(key).equals(modRevision)],
          [copyOf(reader, namespace, { id, bytes }, wanted)],
        );
        if (revision === undefined) return undefined;
      }
      return true;
    });
  }

  /** A copy that remains after an interruption is harmless: its reader has had it before. */
  async delete(stored: StoredKeys, apps: readonly string[], keyIds: readonly string[]): Promise<void> {
    const { env } = stored.owner;
    const rows = apps.flatMap((app) => keyIds.map((keyId) => readerKeysPrefix({ env, app }) + keyId));
    for (const chunk of chunksOf(rows)) {
      const deletions = chunk.map((row) => op.delete(row));
      await this.writer.commit([isUnchanged(stored)], deletions);
    }
  }

  private async lacking({ env, app: owner }: NamespaceId, stored: StoredKeys): Promise<ReadonlySet<string>> {
    const copies = [owner, ...stored.readers].flatMap((app) =>
      stored.keys.map(({ id }) => ({ app, key: readerKeysPrefix({ env, app }) + id })),
    );
    const lacking = new Set<string>();
    for (const chunk of chunksOf(copies)) {
      const { results } = await this.client.kv
        .txn()
        .do(...chunk.map(({ key }) => op.range(key, { keysOnly: true })))
        .commit();
      for (const [at, result] of results.entries()) {
        if (result.kind === 'range' && result.entries.length === 0) lacking.add(chunk[at]!.app);
      }
    }
    return lacking;
  }
}

function copyOf(
  reader: AppId,
  namespace: NamespaceRef,
  key: NamedKey,
  appKeys: readonly NamedKey[],
): Operation {
  const place = readerKeyPlace(reader.env, namespace, key.id);
  const wrapped = appKeys.map((appKey) => encryptSealed(appKey, place, key.bytes));
  return op.put(readerKeysPrefix(reader) + key.id, encodeReaderKey({ namespace, wrapped }));
}
