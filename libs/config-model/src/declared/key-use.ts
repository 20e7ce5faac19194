import { variableNaming, type VariableOptions } from '../output/variables.js';
import { type DeclaredNamespace, declaredLimits } from './declared-row.js';
import { PathPatterns } from './path-patterns.js';

type Openness = Pick<DeclaredNamespace, 'isOpen' | 'variables'>;

/** Returns a test of whether any of these readers can get the value of a path. */
export function keyUse({ keys, isOpen, variables }: DeclaredNamespace): (path: string) => boolean {
  if (isOpen && variables === undefined) return () => true;
  const patterns = new PathPatterns(keys.map(({ path }) => [path, true] as const));
  const namings = (variables ?? []).map(variableNaming);
  // A text document has the empty path, and no keys.
  return (path) =>
    path === '' ||
    patterns.match(path).relation !== 'outside' ||
    namings.some(({ nameOf, permits }) => permits(nameOf(path)) || permits(path));
}

/** What several readers may read in addition to their keys. */
export function combinedOpenness(readers: readonly Openness[]): Openness {
  const open = readers.filter(({ isOpen }) => isOpen);
  const rules = new Map<string, VariableOptions>();
  for (const rule of open.flatMap(({ variables = [] }) => variables))
    rules.set(JSON.stringify([rule.prefix, rule.only, rule.keepsNames === true]), rule);
  const isLimited =
    rules.size > 0 && rules.size <= declaredLimits.variables && open.every(({ variables }) => variables);
  return { isOpen: open.length > 0, ...(isLimited && { variables: [...rules.values()] }) };
}
