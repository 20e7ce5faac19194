import { compare, op } from '@conclave/client';
import { decryptSealed, encryptSealed, type NamedKey } from '@conclave/client/internal';
import { dataKeyPrefix, decodeKeysRow, encodeKeysRow, keysRoot } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { KeyStore } from './key-store.js';
import { MasterKeyring } from './master-keyring.js';

/**
 * It has the prefix and format of all key rows, so that a rewrap covers it too. The name is
 * part of the stored format.
 */
const keyRow = `${keysRoot}_webhooks`;

/** Encrypts the center's own credentials with one data key, which the master key wraps. */
@Injectable()
export class SettingsCipher {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly keyring: MasterKeyring,
    private readonly keys: KeyStore,
  ) {}

  /**
   * @param place is authenticated with the text, so that the result cannot be moved to another setting.
   * @throws CenterError `no-master-key` (rejects).
   */
  async encrypt(place: readonly string[], text: string): Promise<string> {
    const key = await this.writer.retry('the keys', async () => (await this.readKey()) ?? this.createKey());
    return encryptSealed(key, place, new TextEncoder().encode(text));
  }

  /** Resolves with undefined for a damaged value. @throws CenterError `no-master-key` (rejects). */
  async decrypt(place: readonly string[], encrypted: string): Promise<string | undefined> {
    const key = await this.readKey();
    const bytes = key && decryptSealed(key.bytes, place, encrypted);
    return bytes && new TextDecoder().decode(bytes);
  }

  private async readKey(): Promise<NamedKey | undefined> {
    const entry = await this.client.kv.get(keyRow);
    if (entry === null) return undefined;
    return this.keys.unwrapped(keyRow, decodeKeysRow(entry.text).keys[0], await this.keyring.open());
  }

  private async createKey(): Promise<NamedKey | undefined> {
    const keyring = await this.keyring.open();
    const keys = [this.keys.newKey(keyRow, dataKeyPrefix, keyring)];
    const put = op.put(keyRow, encodeKeysRow({ keys, readers: [], directReaders: [] }));
    await this.writer.commit([compare.missing(keyRow), keyring.isUnchanged], [put]);
    return this.readKey();
  }
}
