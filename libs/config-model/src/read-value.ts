import { type ParsedDocument } from './formats/document.js';
import { unflatten } from './formats/flatten.js';
import { plainPath } from './formats/path.js';
import { childOf, PathResolver, type Resolution } from './formats/path-resolver.js';
import { mergeTrees } from './merge.js';
import { type ConfigValue, isTree } from './value.js';

/**
 * Reads a path of a single document. Unlike the merged tree that applications read, a document can spread one
 * map over dotted keys and nested maps; these parts are combined.
 */
export function readValue({ format, values, tree }: ParsedDocument, path: string): ConfigValue | undefined {
  if (format === 'text') return values.get(path);
  const value = resolvedValue(new PathResolver().resolve(tree, path), path);
  return value === undefined ? values.get(path) : value;
}

export function resolvedValue({ matches, continuations }: Resolution, path: string): ConfigValue | undefined {
  const best = matches[0]?.value;
  if (best !== undefined && !isTree(best)) return best;
  const segments = plainPath(path).split('.');
  const dotted = continuations.map(({ parent, keys }) => {
    const prefixLength = segments.slice(parent.depth).join('.').length + 1;
    const pathOf = (key: string): string => key.slice(prefixLength).replaceAll('\\', '\\\\');
    return unflatten(new Map([...keys].map((key) => [pathOf(key), childOf(parent.value, key) ?? null])));
  });
  const parts = [...matches.map(({ value }) => value).filter(isTree), ...dotted];
  return parts.length === 0 ? undefined : parts.reduce((above, below) => mergeTrees(below, above));
}
