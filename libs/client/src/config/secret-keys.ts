import {
  ConfigModelError,
  formatSealed,
  isKeyId,
  type NamespaceId,
  parseSealed,
  sealedPlace,
} from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from '../base/errors.js';
import { decrypted, encrypted } from '../cache/aes-gcm.js';

/** The location of a sealed value. It is authenticated together with the value. */
export interface SecretLocation {
  readonly id: NamespaceId;
  /** A value in a list has the path of the list. */
  readonly path: string;
}

const keyBytes = 32;

/** The keys that open the sealed values of an app. */
export class SecretKeys {
  private readonly keys: ReadonlyMap<string, Uint8Array>;

  /** @throws InvalidArgumentError that lists every malformed key. */
  constructor(keys: Readonly<Record<string, Uint8Array>>) {
    const wrong: string[] = [];
    for (const [id, key] of Object.entries(keys)) {
      if (!isKeyId(id)) wrong.push(`'${id}' is not a valid key id (1 to 63 of A-Z, a-z, 0-9, '.', '_', '-')`);
      if (!(key instanceof Uint8Array) || key.length !== keyBytes)
        wrong.push(`'${id}' is not a Uint8Array of ${keyBytes} bytes`);
    }
    if (wrong.length > 0) throw new InvalidArgumentError(`config.secretKeys: ${wrong.join('; ')}`);
    this.keys = new Map(Object.entries(keys));
  }

  /**
   * Decrypts a sealed value.
   *
   * @throws ConfigModelError `invalid-secret` or `newer-format` with the reason, which reveals nothing of the
   * content.
   */
  open(text: string, { id, path }: SecretLocation): string {
    const sealed = parseSealed(text);
    const key = this.keys.get(sealed.keyId);
    if (key === undefined) {
      throw new ConfigModelError(
        'invalid-secret',
        `it is encrypted with the key '${sealed.keyId}', which is missing from config.secretKeys`,
      );
    }
    const opened = decrypted(key, sealedPlace(id, path), sealed);
    if (opened === undefined) {
      throw new ConfigModelError(
        'invalid-secret',
        `the key '${sealed.keyId}' does not decrypt it: it was encrypted with another key of this id or for another path, or it was modified; encrypt it again for this path`,
      );
    }
    return opened.toString('utf8');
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
  return formatSealed({ keyId, ...encrypted(key, sealedPlace(id, path), Buffer.from(text, 'utf8')) });
}
