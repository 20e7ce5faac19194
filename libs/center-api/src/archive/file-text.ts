import { ConfigModelError, decodeText } from '@conclave/config-model';
import { DocumentRejection } from './archived-document.js';
import { invalidSource } from './source-files.js';

export interface FileText {
  readonly text: string;
  /** Present when the fallback encoding was used. */
  readonly notice?: string;
}

const encodingRemedy = 'save it as UTF-8, or name its encoding (--encoding), such as gbk or windows-1252';

/** @throws CenterError `invalid` for a name that is not a label of the WHATWG Encoding Standard. */
export function checkEncoding(encoding: string | undefined): void {
  try {
    new TextDecoder(encoding);
  } catch {
    throw invalidSource(
      `unknown encoding '${encoding}'`,
      'use a name such as gbk, shift_jis or windows-1252',
    );
  }
}

/**
 * Decodes a file. `encoding` applies only to files that are not Unicode, because one source often has both kinds.
 *
 * @throws DocumentRejection
 */
export function fileText(bytes: Uint8Array, encoding: string | undefined): FileText {
  let problem: string;
  try {
    const text = decodeText(bytes);
    // ASCII in UTF-16 without a byte order mark is also valid UTF-8.
    if (!text.includes('\0') || !/^utf-?16/i.test(encoding ?? '')) return { text };
    problem = 'it contains NUL characters';
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    problem = error.message;
  }
  if (encoding === undefined) throw new DocumentRejection(`${problem}; ${encodingRemedy}`);
  const text = decoded(bytes, encoding);
  if (text === undefined) throw new DocumentRejection(`${problem}, nor ${encoding}; ${encodingRemedy}`);
  return { text, notice: `converted from ${encoding} to UTF-8` };
}

/** Returns undefined when the bytes are invalid in this encoding. */
export function decoded(bytes: Uint8Array, encoding: string): string | undefined {
  try {
    const decoder = new TextDecoder(encoding, { fatal: true });
    // Without `stream`, some Node.js versions decode windows-1252 as ISO 8859-1 and lose the euro sign.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    return undefined;
  }
}
