import { CenterError } from '@conclave/center-api';
import { compare, type Comparison, type NamedKey, op, type Revision } from '@conclave/client';
import { decodeMasterRow, encodeMasterRow, type MasterRow, masterRowKey } from '@conclave/config-model';
import { Inject, Injectable } from '@nestjs/common';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { KeyringReader, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { createKeyringFile, readKeyringFile, secretsDisabled } from './keyring-file.js';

export interface OpenKeyring {
  readonly keys: readonly NamedKey[];
  readonly active: NamedKey;
  readonly row: MasterRow;
  /** Every write of a wrapped key must include it, so that a rewrap misses none. */
  readonly isUnchanged: Comparison;
}

/**
 * The master keys. The file is read for each operation, so adding a key needs no restart. The store names the
 * active key, so a key that only some centers have yet is not used.
 */
@Injectable()
export class MasterKeyring {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly reader: KeyringReader,
    @Inject(centerOptionsToken) private readonly options: CenterOptions,
  ) {}

  get file(): string | undefined {
    return this.options.keyring?.file;
  }

  async stored(): Promise<{ readonly row: MasterRow; readonly revision: Revision } | undefined> {
    const entry = await this.client.kv.get(masterRowKey);
    return entry === null ? undefined : { row: decodeMasterRow(entry.text), revision: entry.modRevision };
  }

  /** The first call chooses the active key. @throws CenterError `no-master-key` (rejects). */
  async open(): Promise<OpenKeyring> {
    const stored = await this.stored();
    if (stored === undefined && (await this.mayGenerate())) await createKeyringFile(this.file!);
    const keys = await this.keys(stored?.row);
    if (stored === undefined) {
      const row = encodeMasterRow({ active: keys.at(-1)!.id, previous: [] });
      await this.writer.commit([compare.missing(masterRowKey)], [op.put(masterRowKey, row)]);
      return this.open();
    }
    const { row, revision } = stored;
    const isUnchanged = compare.modRevision(masterRowKey).equals(revision);
    return { keys, active: this.find(keys, row.active), row, isUnchanged };
  }

  /** True when {@link open} would succeed. It creates nothing. */
  async isUsable(): Promise<boolean> {
    const row = (await this.stored())?.row;
    try {
      if (row === undefined && (await this.mayGenerate())) return true;
      const keys = await this.keys(row);
      return row === undefined || keys.some(({ id }) => id === row.active);
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
      return false;
    }
  }

  /** @throws CenterError `no-master-key` (rejects). */
  async keys(row: MasterRow | undefined): Promise<readonly NamedKey[]> {
    const keys = this.file === undefined ? undefined : await readKeyringFile(this.file, this.reader);
    if (keys !== undefined) return keys;
    const place = this.file === undefined ? 'has no keyring' : `has no keyring at ${this.file}`;
    const source =
      row === undefined
        ? 'create one with `openssl rand -base64 32`, copy it to every center'
        : `copy the file with the master key ${row.active} from another center or from its backup`;
    const flag = '--center-keyring (--keyring for `conclave center`)';
    throw secretsDisabled(`this config center ${place}; ${source}, and name it with ${flag}`);
  }

  find(keys: readonly NamedKey[], id: string): NamedKey {
    const key = keys.find((each) => each.id === id);
    if (key !== undefined) return key;
    const has = keys.map((each) => each.id).join(', ');
    throw secretsDisabled(
      `the stored keys need the master key ${id}, but the keyring ${this.file} has only ${has}; copy the keyring from another center or from its backup`,
    );
  }

  /** Members of a cluster would each generate a different key. */
  async mayGenerate(): Promise<boolean> {
    const { keyring } = this.options;
    if (keyring?.isDefault !== true || (await readKeyringFile(keyring.file, this.reader)) !== undefined)
      return false;
    return (await this.client.cluster.members()).length === 1;
  }
}

export function isSecretsDisabled(error: unknown): error is CenterError {
  return error instanceof CenterError && error.reason === 'no-master-key';
}
