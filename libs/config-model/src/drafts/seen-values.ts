import { type ParsedDocument } from '../formats/document.js';
import { plainPath } from '../formats/path.js';
import { readValue } from '../read-value.js';
import { type ConfigValue } from '../value.js';
import { isSameOrAbsent } from './path-changes.js';

/** The stored values on which an edit is based, by path. An edited path that is not listed had no value. */
export type SeenValues = Readonly<Record<string, ConfigValue>>;

/** Reads what an edit of a path replaces: a value, a list item or a whole map. A secret is its ciphertext. */
export function storedValueReader(document: ParsedDocument): (path: string) => ConfigValue | undefined {
  const { format, values } = document;
  const leaves = new Map([...values].map(([path, value]) => [plainPath(path), value]));
  return (path) => {
    if (values.has(path)) return values.get(path);
    if (leaves.has(plainPath(path))) return leaves.get(plainPath(path));
    // Properties have no maps, so `mail` is independent of `mail.host`.
    return format === 'properties' ? undefined : readValue(document, path);
  };
}

/**
 * The paths at which an edit would overwrite a value that its author has not seen. A path that already has its new
 * value is not among them, so that an edit can be retried.
 */
export function unseenPaths(
  paths: Iterable<string>,
  seen: SeenValues,
  before: ParsedDocument,
  after: ParsedDocument,
): readonly string[] {
  const expected = new Map(Object.entries(seen).map(([path, value]) => [plainPath(path), value]));
  const [oldValue, newValue] = [storedValueReader(before), storedValueReader(after)];
  return [...paths].filter((path) => {
    const stored = oldValue(path);
    return !isSameOrAbsent(stored, expected.get(plainPath(path))) && !isSameOrAbsent(stored, newValue(path));
  });
}
