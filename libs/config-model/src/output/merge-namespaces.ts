import { mergeTrees } from '../merge.js';
import { type ConfigTree } from '../value.js';

/** Merges the effective trees of several namespaces. The first one takes precedence. */
export function mergeNamespaces(trees: readonly ConfigTree[]): ConfigTree {
  return trees.reduceRight<ConfigTree>((below, tree) => mergeTrees(below, tree), {});
}
