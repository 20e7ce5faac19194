import { ConfigModelError, decodeText } from '@conclave/config-model';
import { DocumentRejection } from './archived-document.js';
import { invalidSource } from './source-files.js';

export interface FileText {
  readonly text: string;
  /** Present when the text was converted. */
  readonly notice?: string;
}

export interface EncodingOptions {
  /** The encoding of files that are not UTF-8. */
  readonly encoding?: string | undefined;
  /** Also applies `encoding` to files that are valid UTF-8, unless they have a byte order mark. */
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

/**
 * Decodes a file. The encoding is chosen for each file, because one source often has both kinds.
 *
 * @throws DocumentRejection
 */
export function fileText(bytes: Uint8Array, options: EncodingOptions): FileText {
  const { encoding } = options;
  let problem: string;
  try {
    const text = decodeText(bytes);
    if (hasByteOrderMark(bytes)) return { text };
    // ASCII in UTF-16 without a byte order mark is also valid UTF-8.
    if (!text.includes('\0') || !/^utf-?16/i.test(encoding ?? '')) return chosenText(bytes, text, options);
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

/** Reads bytes that are valid UTF-8. @throws DocumentRejection if they have another meaning in the given encoding. */
function chosenText(
  bytes: Uint8Array,
  utf8: string,
  { encoding, forceEncoding = false }: EncodingOptions,
): FileText {
  if (encoding === undefined) return { text: utf8 };
  const other = decoded(bytes, encoding);
  if (other === utf8) return { text: utf8 };
  if (forceEncoding) {
    if (other !== undefined) return { text: other, notice: `converted from ${encoding} to UTF-8` };
    throw new DocumentRejection(`it is UTF-8, not ${encoding}; import it without --force-encoding`);
  }
  // Almost any bytes are valid UTF-16.
  if (other === undefined || /^utf-?16/i.test(encoding) || !/\P{ASCII}/u.test(utf8)) return { text: utf8 };
  throw new DocumentRejection(
    `it is valid both as UTF-8 and as ${encoding}; if it is UTF-8, import it without --encoding; otherwise add --force-encoding`,
  );
}

/** The bytes must be valid Unicode text, in which 0xFE and 0xFF can only begin the mark of UTF-16. */
function hasByteOrderMark([first = 0, second, third]: Uint8Array): boolean {
  return first >= 0xfe || (first === 0xef && second === 0xbb && third === 0xbf);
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
