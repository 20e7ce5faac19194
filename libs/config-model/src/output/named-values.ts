import { flatten } from '../formats/flatten.js';
import { type ConfigTree, type ConfigValue } from '../value.js';
import { type OutputProblem } from './unrepresentable.js';

/** A value under the name that a flat format gives to its path. */
export interface NamedValue {
  readonly name: string;
  readonly path: string;
  readonly value: ConfigValue;
  /** A string as it is; everything else as JSON. */
  readonly text: string;
}

/** Lists the leaves of a tree under their flat names. */
export function namedValues(tree: ConfigTree, nameOf: (path: string) => string): NamedValue[] {
  return [...flatten(tree)].map(([path, value]) => ({
    name: nameOf(path),
    path,
    value,
    text: typeof value === 'string' ? value : JSON.stringify(value),
  }));
}

/** One problem for each name that several paths share. */
export function collisionsOf(values: readonly NamedValue[]): OutputProblem[] {
  const pathsByName = new Map<string, string[]>();
  for (const { name, path } of values) {
    const paths = pathsByName.get(name);
    if (paths === undefined) pathsByName.set(name, [path]);
    else paths.push(path);
  }
  return [...pathsByName]
    .filter(([, paths]) => paths.length > 1)
    .map(([name, paths]) => ({ paths, reason: `have the same name ${JSON.stringify(name)}` }));
}
