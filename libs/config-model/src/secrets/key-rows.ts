import { type NamespaceId } from '../keyspace/keys.js';
import { encodeSegment } from '../keyspace/names.js';
import { formatRef, type NamespaceRef, parseRef } from '../keyspace/namespace-ref.js';
import { RowReader, rowVersion } from '../rows/row-reader.js';
import { type ConfigValue, isTree } from '../value.js';

// Keys are encrypted ("wrapped") in the same format as values. The master key wraps app keys and data keys, an app
// key wraps the data keys that the app can read, and a data key encrypts the values of one namespace.

/** An app in one environment. */
export type AppId = Pick<NamespaceId, 'env' | 'app'>;

export const keysRoot = '/conclave/meta/keys/';
export const masterRowKey = `${keysRoot}_master`;

/** The master keys that stored keys are wrapped by. It contains no key material. */
export interface MasterRow {
  readonly active: string;
  /** Keys that an unfinished rewrap has not replaced everywhere. */
  readonly previous: readonly string[];
}

export interface StoredKey {
  readonly id: string;
  /** Wrapped by a master key. */
  readonly wrapped: string;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
}

/** The keys of an app or the data keys of a namespace. */
export interface KeysRow {
  /** Oldest first. The last one is active. */
  readonly keys: readonly StoredKey[];
  /** For a namespace: the other apps that have received its data keys. */
  readonly readers: readonly string[];
  /** The readers that use the namespace without extending it. */
  readonly directReaders: readonly string[];
}

/** A data key as one app receives it. */
export interface ReaderKeyRow {
  readonly namespace: NamespaceRef;
  /** Wrapped once by each of the app's keys. */
  readonly wrapped: readonly string[];
}

export function keysRowKey(owner: AppId | NamespaceId): string {
  const name = 'namespace' in owner ? `${encodeSegment(owner.namespace, 'namespace')}/keys` : '_app';
  return `${keysRoot}${appPath(owner)}${name}`;
}

/** The prefix of an app's {@link ReaderKeyRow}s, which its tokens can read. A data key's ID follows it. */
export function readerKeysPrefix(reader: AppId): string {
  return `/conclave/config/${appPath(reader)}_center/keys/`;
}

/** Authenticated with a wrapped key, so that it cannot be moved to another row. */
export function storedKeyPlace(rowKey: string, keyId: string): readonly string[] {
  return ['stored-key', rowKey, keyId];
}

export function readerKeyPlace(env: string, namespace: NamespaceRef, keyId: string): readonly string[] {
  return ['data-key', env, namespace.app, namespace.namespace, keyId];
}

export function encodeMasterRow(row: MasterRow): string {
  return JSON.stringify({ version: rowVersion, ...row });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeMasterRow(text: string): MasterRow {
  const row = RowReader.open(text, 'the master key record');
  return { active: row.string('active'), previous: row.strings('previous') };
}

export function encodeKeysRow(row: KeysRow): string {
  return JSON.stringify({ version: rowVersion, ...row });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeKeysRow(text: string): KeysRow {
  const row = RowReader.open(text, 'the stored keys');
  const keys = row.raw('keys');
  if (!Array.isArray(keys) || keys.length === 0) throw row.wrong('keys', 'a list of keys');
  const keyOf = (key: ConfigValue): StoredKey => {
    const { id, wrapped, createdAt } = isTree(key) ? key : {};
    if (typeof id !== 'string' || typeof wrapped !== 'string' || typeof createdAt !== 'number')
      throw row.wrong('keys', 'a list of keys');
    return { id, wrapped, createdAt };
  };
  return {
    keys: keys.map(keyOf),
    readers: row.strings('readers'),
    directReaders: row.strings('directReaders'),
  };
}

export function encodeReaderKey({ namespace, wrapped }: ReaderKeyRow): string {
  return JSON.stringify({ version: rowVersion, namespace: formatRef(namespace), wrapped });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`, `invalid-name`. */
export function decodeReaderKey(text: string): ReaderKeyRow {
  const row = RowReader.open(text, 'the wrapped data key');
  return { namespace: parseRef(row.string('namespace')), wrapped: row.strings('wrapped') };
}

function appPath({ env, app }: AppId): string {
  return `${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/`;
}
