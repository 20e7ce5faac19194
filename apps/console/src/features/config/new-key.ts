import {
  ConfigModelError,
  type ConfigValue,
  differenceOf,
  type DocumentText,
  editDocument,
  isTree,
  mapsAbove,
  plainPath,
  splitPath,
  valuesOf,
} from '@conclave/config-model';
import { readerOf } from '../unsaved/stored-values.js';

/** The path for a typed key. Undefined if a name in it is empty or padded, or it has an invalid escape. */
export function newPathOf(text: string): string | undefined {
  const path = text.trim();
  try {
    return splitPath(path).every((name) => name !== '' && name === name.trim()) ? path : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

/**
 * The unescaped paths whose values an application would lose with a new key.
 *
 * @param others the paths that the document inherits, or that pending edits set.
 */
export function pathsReplacedBy(
  path: string,
  value: ConfigValue,
  document: DocumentText,
  others: readonly string[],
): readonly string[] {
  const key = plainPath(path);
  const mapsOf = (each: string): readonly string[] =>
    document.format === 'properties' ? [] : mapsAbove(each);
  const hidden = others.filter(
    (other) =>
      plainPath(other) === key ||
      mapsOf(path).includes(plainPath(other)) ||
      (!isTree(value) && mapsOf(other).includes(key)),
  );
  return [...new Set([...ownPathsReplacedBy(path, value, document), ...hidden].map(plainPath))];
}

function ownPathsReplacedBy(path: string, value: ConfigValue, document: DocumentText): readonly string[] {
  if (readerOf(document)(path) === undefined) return [];
  const { format, content } = document;
  try {
    const edited = editDocument(format, content, new Map([[path, value]]));
    return differenceOf(valuesOf(document)!, valuesOf({ format, content: edited })!)
      .filter(({ before }) => before !== undefined && !isTree(before))
      .map((change) => change.path);
  } catch (error) {
    // The center explains why the edit is impossible.
    if (error instanceof ConfigModelError) return [path];
    throw error;
  }
}
