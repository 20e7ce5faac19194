import { ConfigModelError, type Position } from './error.js';

/** The maximum size of a document's content. */
export const documentBytesMax = 512 * 1024;
/** The maximum number of paths that one edit sets and removes. */
export const editPathsMax = 20_000;
/** The maximum size of the keys and scalars that all aliases of a YAML document expand to. */
export const aliasedBytesMax = 8 * 1024 * 1024;
/** The maximum total size of a document's paths. Every path repeats the keys of its parents. */
export const pathBytesMax = 16 * 1024 * 1024;

/** A document or an edit exceeds a limit. Unlike a syntax error, this is a reason not to save a draft. */
export class LimitError extends ConfigModelError {
  constructor(message: string, position?: Position) {
    super('invalid-document', message, position);
  }
}

export function editTooLarge(): LimitError {
  return new LimitError(
    `the document would exceed the limit of ${documentBytesMax} bytes; nothing was changed; split it into several namespaces`,
  );
}

/** The size of a string in UTF-8, without allocating its encoding. */
export function byteLength(text: string): number {
  let bytes = text.length;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    const isSurrogate = unit >= 0xd800 && unit <= 0xdfff;
    if (unit >= 0x80) bytes += unit < 0x800 || isSurrogate ? 1 : 2;
  }
  return bytes;
}
