import {
  ConfigModelError,
  dataKeyIdOf,
  formatSealed,
  isKeyId,
  type NamespaceId,
  parseSealed,
  readerKeyPlace,
  type ReaderKeyRow,
  sealedPlace,
} from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from '../../base/errors.js';
import { decrypted, encrypted } from '../../cache/aes-gcm.js';

/** The location of a sealed value. It is authenticated together with the value. */
export interface SecretLocation {
  readonly id: NamespaceId;
  /** A value in a list has the path of the list. */
  readonly path: string;
}

/** An AES-256 key with its ID. */
export interface NamedKey {
  readonly id: string;
  /** 32 bytes. */
  readonly bytes: Uint8Array;
}

const keyBytes = 32;

/** The keys that open the sealed values of an app: those it was given, and the data keys that its app keys unwrap. */
export class SecretKeys {
  private readonly keys: Map<string, Uint8Array>;
  private readonly appKeys: readonly NamedKey[];
  /** The IDs of the configured keys, which the instance reports. */
  readonly ids: readonly string[];

  /**
   * @param appKeys the value of `CONCLAVE_SECRET_KEY`.
   * @param app the reading app, for messages.
   * @throws InvalidArgumentError that lists every malformed key.
   */
  constructor(
    keys: Readonly<Record<string, Uint8Array>>,
    appKeys = '',
    private readonly app = 'APP',
  ) {
    const wrong: string[] = [];
    for (const [id, key] of Object.entries(keys)) {
      if (!isKeyId(id)) wrong.push(`'${id}' is not a valid key id (1 to 63 of A-Z, a-z, 0-9, '.', '_', '-')`);
      if (!(key instanceof Uint8Array) || key.length !== keyBytes)
        wrong.push(`'${id}' is not a Uint8Array of ${keyBytes} bytes`);
    }
    if (wrong.length > 0) throw new InvalidArgumentError(`config.secretKeys: ${wrong.join('; ')}`);
    this.keys = new Map(Object.entries(keys));
    this.appKeys = appKeys.match(/[^\s,]+/g)?.map(parseAppKey) ?? [];
    this.ids = [...this.appKeys.map(({ id }) => id), ...this.keys.keys()];
  }

  get hasAppKey(): boolean {
    return this.appKeys.length > 0;
  }

  has(keyId: string): boolean {
    return this.keys.has(keyId);
  }

  /** Unwraps a data key and keeps it. False when none of the app keys fits. */
  unwrap(env: string, keyId: string, { namespace, wrapped }: ReaderKeyRow): boolean {
    const place = readerKeyPlace(env, namespace, keyId);
    const key = wrapped
      .flatMap((text) => this.appKeys.map(({ bytes }) => decryptSealed(bytes, place, text)))
      .find((bytes) => bytes?.length === keyBytes);
    if (key !== undefined) this.keys.set(keyId, key);
    return key !== undefined;
  }

  /**
   * Decrypts a sealed value.
   *
   * @throws ConfigModelError `invalid-secret` or `newer-format` with the reason, which reveals nothing of the
   * content.
   */
  open(text: string, { id, path }: SecretLocation): string {
    const { keyId } = parseSealed(text);
    const key = this.keys.get(keyId);
    if (key === undefined) {
      const reason =
        dataKeyIdOf(text) === undefined ? 'which is missing from config.secretKeys' : this.remedy(id);
      throw new ConfigModelError('invalid-secret', `it is encrypted with the key '${keyId}', ${reason}`);
    }
    const opened = decryptSealed(key, sealedPlace(id, path), text);
    if (opened === undefined) {
      throw new ConfigModelError(
        'invalid-secret',
        `the key '${keyId}' does not decrypt it: it was encrypted with another key of this id or for another path, or it was modified; encrypt it again for this path`,
      );
    }
    return Buffer.from(opened).toString('utf8');
  }

  private remedy({ env, app, namespace }: NamespaceId): string {
    const command = `\`conclave config keys show ${this.app} --env ${env}\``;
    if (!this.hasAppKey) return `and CONCLAVE_SECRET_KEY is not set; get its value with ${command}`;
    const ids = this.appKeys.map(({ id }) => id).join(', ');
    return `which CONCLAVE_SECRET_KEY (${ids}) does not unlock; compare it with ${command}, and check that this app is a reader of ${app}/${namespace}`;
  }
}

/** The message must not contain the text, which may be most of a key. */
function parseAppKey(text: string): NamedKey {
  const [, id, key] = /^([A-Za-z0-9._-]{1,63}):([A-Za-z0-9_-]{43})$/.exec(text) ?? [];
  if (id !== undefined && key !== undefined) return { id, bytes: Buffer.from(key, 'base64url') };
  throw new InvalidArgumentError(
    'CONCLAVE_SECRET_KEY (config.appKey) is malformed; use the output of `conclave config keys show APP`, without quotes',
  );
}

/**
 * Encrypts bytes in the `enc:v1` format, with AES-256-GCM.
 *
 * @param place authenticated with the bytes. For a value: environment, app, namespace and path.
 */
export function encryptSealed(key: NamedKey, place: readonly string[], bytes: Uint8Array): string {
  return formatSealed({ keyId: key.id, ...encrypted(key.bytes, place, bytes) });
}

/** Reverses {@link encryptSealed}. Undefined when the key or `place` differs, or the text is damaged. */
export function decryptSealed(
  key: Uint8Array,
  place: readonly string[],
  text: string,
): Uint8Array | undefined {
  try {
    return decrypted(key, place, parseSealed(text));
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

/**
 * Seals a text for one location, as the center does. @throws ConfigModelError `invalid-secret` for a
 * malformed key id.
 */
export function sealSecret(
  keyId: string,
  key: Uint8Array,
  { id, path }: SecretLocation,
  text: string,
): string {
  return encryptSealed({ id: keyId, bytes: key }, sealedPlace(id, path), Buffer.from(text, 'utf8'));
}
