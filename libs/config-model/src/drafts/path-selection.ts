import { beginningsOf, plainPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * The values that some paths name in any of the documents. In each document, a path names everything at and below
 * it. Only where a document has a value at `logger` itself is its dotted key `logger.db` a separate setting.
 */
export class PathSelection {
  private readonly selected = new Set<string>();
  /** The given paths that name nothing, without escapes. */
  readonly unknown: readonly string[];

  constructor(paths: Iterable<string>, documents: readonly Values[]) {
    const named = new Set([...paths].map(plainPath));
    const unused = new Set(named);
    for (const values of documents) {
      const leaves = new Set(
        [...values].flatMap(([path, value]) => (isTree(value) ? [] : [plainPath(path)])),
      );
      for (const key of [...values.keys()].map(plainPath)) {
        const maps = beginningsOf(key).filter((prefix) => !leaves.has(prefix));
        for (const path of [key, ...maps].filter((each) => named.has(each))) {
          this.selected.add(key);
          unused.delete(path);
        }
      }
    }
    this.unknown = [...unused];
  }

  /** @param path the path of a value, in any spelling. */
  has(path: string): boolean {
    return this.selected.has(plainPath(path));
  }
}
