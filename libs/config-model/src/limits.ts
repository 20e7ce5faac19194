import { ConfigModelError, type Position } from './error.js';
import { mostDepth } from './formats/path.js';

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

/**
 * Checks the depth of a value that no parser of this library has read, such as the result of `JSON.parse`. It
 * does not recurse, and stops at the first level over the limit, so it also rejects a value that contains itself.
 *
 * @param what names the value in the message.
 * @param levelsMax the levels that may be nested in the value.
 * @throws LimitError
 */
export function checkDepth(value: unknown, what = 'the value', levelsMax = mostDepth): void {
  // A set, so that shared objects are visited once per level.
  let level = new Set<object>(typeof value === 'object' && value !== null ? [value] : []);
  for (let depth = 1; level.size > 0; depth += 1) {
    const next = new Set<object>();
    for (const parent of level) {
      for (const member of Object.values(parent) as unknown[]) {
        if (depth > levelsMax) throw tooDeep(what);
        if (typeof member === 'object' && member !== null) next.add(member);
      }
    }
    level = next;
  }
}

export function tooDeep(what: string): LimitError {
  return new LimitError(
    `${what} is nested deeper than the limit of ${mostDepth} levels; nothing was changed; use a flatter structure`,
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
