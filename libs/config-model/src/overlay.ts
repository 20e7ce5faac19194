import { ConfigModelError } from './error.js';
import { familyOf, type DocumentFormat, type ParsedDocument } from './formats/document.js';
import { flatten, unflatten } from './formats/flatten.js';
import { valueAt } from './formats/path-resolver.js';
import { plainPath } from './formats/path.js';
import { mergeTrees } from './merge.js';
import { type ConfigTree, type ConfigValue } from './value.js';

/** One document of an overlay, with the origin to record for its values. */
export interface OverlayLayer<O> {
  readonly document: ParsedDocument;
  readonly origin: O;
}

/** The merged document. */
export interface EffectiveDocument<O> {
  readonly format: DocumentFormat;
  readonly values: ReadonlyMap<string, ConfigValue>;
  /** The origin of every path in `values`. */
  readonly origins: ReadonlyMap<string, O>;
  readonly tree: ConfigTree;
  /** The spelling of a path in its original document, if it differs: `retry\\.max` for `retry.max`. */
  readonly written?: ReadonlyMap<string, string>;
}

/**
 * Merges documents; the last one takes precedence. Objects are merged by {@link mergeTrees}, so the result
 * contains no null. Properties are merged key by key; null removes a key, or all keys that begin with it. The
 * format is that of the last document.
 *
 * @throws ConfigModelError `invalid-overlay` without any layer, when one of several documents is plain text,
 * or when the documents are of different families (properties; JSON and YAML).
 */
export function overlay<O>(layers: readonly OverlayLayer<O>[]): EffectiveDocument<O> {
  const top = layers.at(-1);
  if (top === undefined)
    throw new ConfigModelError('invalid-overlay', 'an overlay needs at least one document');
  const { format } = top.document;
  const family = familyOf(format);
  for (const { document } of layers.slice(0, -1)) {
    if (family === 'text' || familyOf(document.format) !== family) {
      throw new ConfigModelError(
        'invalid-overlay',
        `a document of format ${format} cannot extend one of format ${document.format}; properties extend properties, JSON and YAML extend each other`,
      );
    }
  }
  return family === 'tree' ? overlayTrees(format, layers) : overlayFlat(format, layers);
}

function overlayFlat<O>(format: DocumentFormat, layers: readonly OverlayLayer<O>[]): EffectiveDocument<O> {
  const values = new Map<string, ConfigValue>();
  const origins = new Map<string, O>();
  for (const { document, origin } of layers) {
    for (const [path, value] of document.values) {
      if (value === null) {
        const gone = values.has(path) ? [path] : [...values.keys()].filter((at) => at.startsWith(`${path}.`));
        for (const at of gone) {
          values.delete(at);
          origins.delete(at);
        }
      } else {
        values.set(path, value);
        origins.set(path, origin);
      }
    }
  }
  return { format, values, origins, tree: format === 'text' ? {} : unflatten(values) };
}

function overlayTrees<O>(format: DocumentFormat, layers: readonly OverlayLayer<O>[]): EffectiveDocument<O> {
  const tree = layers.reduce<ConfigTree>((below, { document }) => mergeTrees(below, document.tree), {});
  const values = flatten(tree);
  const origins = new Map<string, O>();
  const written = new Map<string, string>();
  const fromTop = [...layers].reverse().map((layer) => ({ ...layer, paths: writtenPaths(layer.document) }));
  for (const path of values.keys()) {
    const plain = plainPath(path);
    const giving =
      fromTop.find(({ paths }) => paths.has(plain)) ??
      // An empty object may be the rest of a larger one, so its path is looked up in the trees.
      fromTop.find(({ document }) => valueAt(document.tree, path) !== undefined);
    if (giving === undefined) continue;
    origins.set(path, giving.origin);
    const there = giving.paths.get(plain) ?? path;
    if (there !== path) written.set(path, there);
  }
  return { format, values, origins, tree, ...(written.size === 0 ? {} : { written }) };
}

/** The spelling of each path in a document, keyed by the path without escapes. */
function writtenPaths({ values }: ParsedDocument): ReadonlyMap<string, string> {
  const paths = new Map<string, string>();
  for (const [path, value] of values) if (value !== null) paths.set(plainPath(path), path);
  return paths;
}
