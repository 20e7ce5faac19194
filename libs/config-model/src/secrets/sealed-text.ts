import { ConfigModelError } from '../error.js';
import { type NamespaceId } from '../keyspace/keys.js';

/** The parts of a value that was encrypted for one app (AES-256-GCM). */
export interface SealedText {
  /** The name of the app's key that opens the value. */
  readonly keyId: string;
  /** 12 bytes. */
  readonly iv: Uint8Array;
  readonly data: Uint8Array;
  /** 16 bytes. */
  readonly tag: Uint8Array;
}

const version = 1;
const ivBytes = 12;
const tagBytes = 16;
/** Matches every version, so that a value of a newer program is not taken for clear text. */
const sealed = /^enc:v([0-9]{1,9}):/;
const sealedNow = /^enc:v1:([A-Za-z0-9._-]{1,63}):([A-Za-z0-9_-]+)$/;

/** True for text that looks like a sealed value, even if it cannot be parsed. */
export function isSealed(text: string): boolean {
  return sealed.test(text);
}

/** True for a valid name of a key: 1 to 63 characters out of A-Z, a-z, 0-9, '.', '_' and '-'. */
export function isKeyId(name: string): boolean {
  return /^[A-Za-z0-9._-]{1,63}$/.test(name);
}

/**
 * Parses `enc:v1:<key id>:<base64url of iv, data and tag>`.
 *
 * @throws ConfigModelError `newer-format`, or `invalid-secret` when the text is damaged.
 */
export function parseSealed(text: string): SealedText {
  const found = Number(sealed.exec(text)?.[1]);
  if (found > version) {
    throw new ConfigModelError(
      'newer-format',
      `the value is encrypted in format version ${found}, but this client supports version ${version}; upgrade it`,
    );
  }
  const [, keyId, body] = sealedNow.exec(text) ?? [];
  const bytes = body === undefined ? undefined : bytesOf(body);
  if (keyId === undefined || bytes === undefined || bytes.length < ivBytes + tagBytes) {
    throw new ConfigModelError(
      'invalid-secret',
      'the encrypted value is damaged: expected enc:v1:<key id>:<base64url of 28 bytes or more>',
    );
  }
  return {
    keyId,
    iv: bytes.subarray(0, ivBytes),
    data: bytes.subarray(ivBytes, bytes.length - tagBytes),
    tag: bytes.subarray(bytes.length - tagBytes),
  };
}

/**
 * Formats the text that {@link parseSealed} parses. @throws ConfigModelError `invalid-secret` for invalid
 * parts.
 */
export function formatSealed({ keyId, iv, data, tag }: SealedText): string {
  if (!isKeyId(keyId) || iv.length !== ivBytes || tag.length !== tagBytes) {
    throw new ConfigModelError(
      'invalid-secret',
      `an encrypted value needs a key ID of 1 to 63 characters (A-Z, a-z, 0-9, '.', '_', '-'), an IV of ${ivBytes} bytes and a tag of ${tagBytes} bytes`,
    );
  }
  const characters = [iv, data, tag].flatMap((bytes) => [...bytes]).map((byte) => String.fromCharCode(byte));
  const body = btoa(characters.join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return `enc:v${version}:${keyId}:${body}`;
}

/**
 * The location of a sealed value. It is authenticated with the value, so that the value cannot be opened
 * anywhere else. A value in a list has the path of the list.
 */
export function sealedPlace(id: NamespaceId, path: string): readonly string[] {
  return [id.env, id.app, id.namespace, path];
}

/** Decodes base64url; undefined when it is malformed. */
function bytesOf(body: string): Uint8Array | undefined {
  try {
    return Uint8Array.from(atob(body.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
  } catch {
    return undefined;
  }
}
