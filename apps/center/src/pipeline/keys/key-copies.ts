import { compare, decryptSealed, encryptSealed, type NamedKey, op, type Operation } from '@conclave/client';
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
import { isUnchanged, KeyStore, retried, type StoredKeys } from './key-store.js';

/** Below etcd's default limit of 128 operations per transaction. */
const operationsMax = 100;

export function chunksOf<T>(items: readonly T[]): readonly (readonly T[])[] {
  const count = Math.ceil(items.length / operationsMax);
  return Array.from({ length: count }, (_, at) => items.slice(at * operationsMax, (at + 1) * operationsMax));
}

/** The copies of data keys that apps read, each wrapped by that app's keys. */
@Injectable()
export class KeyCopies {
  constructor(
    private readonly client: StoreClient,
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
        const { succeeded } = await this.client.kv
          .txn()
          .if(isUnchanged(stored), isUnchanged(own))
          .do(...chunk.map((key) => copyOf(reader, id, key, appKeys)))
          .commit();
        if (!succeeded) return false;
      }
    }
    return true;
  }

  /** Wraps an app's copies with exactly its present keys. It continues after an interruption. */
  async rewrap(reader: AppId, retiring: readonly string[] = []): Promise<void> {
    await retried(async () => {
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
        const { succeeded } = await this.client.kv
          .txn()
          .if(isUnchanged(own), compare.modRevision(key).equals(modRevision))
          .do(copyOf(reader, namespace, { id, bytes }, wanted))
          .commit();
        if (!succeeded) return undefined;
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
      await this.client.kv
        .txn()
        .if(isUnchanged(stored))
        .do(...deletions)
        .commit();
    }
  }

  private async lacking({ env, app: owner }: NamespaceId, stored: StoredKeys): Promise<ReadonlySet<string>> {
    const copies = [owner, ...stored.readers].flatMap((app) =>
      stored.keys.map(({ id }) => ({ app, key: readerKeysPrefix({ env, app }) + id })),
    );
    const lacking = new Set<string>();
    for (const chunk of chunksOf(copies)) {
      const gets = chunk.map(({ key }) => op.range(key, { keysOnly: true }));
      const { results } = await this.client.kv
        .txn()
        .do(...gets)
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
