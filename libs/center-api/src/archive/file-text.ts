import { decodeText } from '@conclave/config-model';
import { DocumentRejection } from './archived-document.js';
import { invalidSource } from './source-files.js';

export interface FileText {
  readonly text: string;
  /** Present when the text was converted. */
  readonly notice?: string;
}

export interface EncodingOptions {
  /** The encoding of files that have no byte order mark. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** Applies `encoding` even to a file that has another meaning in UTF-8. */
  readonly forceEncoding?: boolean | undefined;
}

const encodingRemedy = 'save it as UTF-8, or specify the encoding (--encoding), such as gbk or windows-1252';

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

/** Decodes a file by its byte order mark, or else in the given encoding or UTF-8. @throws DocumentRejection */
export function fileText(bytes: Uint8Array, { encoding, forceEncoding = false }: EncodingOptions): FileText {
  const asUtf8 = decoded(bytes);
  const text = encoding === undefined ? asUtf8 : decoded(bytes, encoding);
  if (text === undefined) {
    const remedy = asUtf8 === undefined ? encodingRemedy : 'import it as UTF-8, without --encoding';
    throw new DocumentRejection(`it is not ${encoding ?? 'UTF-8'} text; ${remedy}`);
  }
  if (text === asUtf8) return { text };
  // ASCII in UTF-16 is valid UTF-8, but no document has its NUL characters.
  if (asUtf8 !== undefined && !asUtf8.includes('\0') && !forceEncoding) {
    throw new DocumentRejection(
      `it is valid both as UTF-8 and as ${encoding}; if it is UTF-8, import it without --encoding; otherwise add --force-encoding`,
    );
  }
  return { text, notice: `converted from ${encoding} to UTF-8` };
}

/** Returns undefined when the bytes are invalid in this encoding. */
export function decoded(bytes: Uint8Array, encoding?: string): string | undefined {
  try {
    return decodeText(bytes, encoding);
  } catch {
    return undefined;
  }
}
