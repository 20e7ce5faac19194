import { ConfigModelError, quoted } from '../error.js';
import { isExact } from '../formats/json.js';
import { mostDepth, plainPath } from '../formats/path.js';
import { byteLength, documentBytesMax, editPathsMax, editTooLarge, LimitError, tooDeep } from '../limits.js';
import { type ConfigValue, isCollection, isTree } from '../value.js';

/** The new values by path; undefined removes the path. */
export type ValueEdits = ReadonlyMap<string, ConfigValue | undefined>;

/**
 * Validates the paths and values of an edit without a document.
 *
 * @throws LimitError when the edit exceeds a limit; ConfigModelError `invalid-document` for a malformed path
 * or a number that cannot be stored.
 */
export function checkEdits(edits: ValueEdits): void {
  if (edits.size > editPathsMax) {
    throw new LimitError(
      `the edit has ${edits.size} paths, and the limit is ${editPathsMax}; nothing was changed; split it into smaller edits`,
    );
  }
  // A lower bound of what the values need in any format.
  let bytes = 0;
  const check = (path: string, value: ConfigValue | undefined, depth: number): void => {
    if (depth > mostDepth) throw tooDeep(quoted(path));
    bytes += typeof value === 'string' ? byteLength(value) : 1;
    if (bytes > documentBytesMax) throw editTooLarge();
    if (typeof value === 'number' && !isExact(value, String(value))) {
      throw editRejected(path, `the number ${value} cannot be stored exactly`, 'pass it as a string');
    }
    if (value === undefined || !isCollection(value)) return;
    if (isTree(value)) {
      for (const key of Object.keys(value)) {
        bytes += byteLength(key);
        check(path, value[key], depth + levelsOf(key));
      }
    } else {
      bytes += value.length;
      for (const item of value) check(path, item, depth + 1);
    }
  };
  for (const [path, value] of edits) check(path, value, levelsOf(plainPath(path)));
}

function levelsOf(key: string): number {
  return key.split('.', mostDepth + 1).length;
}

export function editRejected(path: string, reason: string, remedy: string): ConfigModelError {
  return new ConfigModelError(
    'invalid-document',
    `cannot change ${quoted(path)}: ${reason}; nothing was changed; ${remedy}`,
  );
}
