import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { ConfigModelError } from '../error.js';

/**
 * Decodes a file that a user has written. Its byte order mark takes precedence over `encoding`.
 *
 * @throws ConfigModelError `invalid-document` for invalid bytes.
 */
export function decodeText(bytes: Uint8Array, encoding = 'UTF-8'): string {
  const chosen = getBOMEncoding(bytes)?.toUpperCase() ?? encoding;
  try {
    return new TextDecoder(chosen, { fatal: true }).decode(bytes);
  } catch {
    throw new ConfigModelError('invalid-document', `it is not ${chosen} text`);
  }
}

/** Like `decodeText`, but replaces invalid bytes, so that a comment in a legacy encoding does not disable a file. */
export function decodeTextLeniently(bytes: Uint8Array): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'UTF-8').decode(bytes);
}
