import { tooDeep } from '../limits.js';
import { type ConfigTree, type ConfigValue, isTree, setMember } from '../value.js';
import { builtDepthMax, mostDepth, pathSegment, splitPath } from './path.js';

/** Returns the leaves of a tree by path. Lists are leaves, and so are objects without members. @throws LimitError */
export function flatten(tree: ConfigTree): Map<string, ConfigValue> {
  const values = new Map<string, ConfigValue>();
  const walk = (object: ConfigTree, prefix: string, depth: number): void => {
    if (depth > builtDepthMax) throw tooDeep('the value');
    for (const name of Object.keys(object)) {
      const value = object[name]!;
      const path = prefix + pathSegment(name);
      if (isTree(value) && Object.keys(value).length > 0) walk(value, `${path}.`, depth + 1);
      else values.set(path, value);
    }
  };
  walk(tree, '', 0);
  return values;
}

/**
 * Builds the tree from its leaves. In properties a path can be a leaf and the beginning of another path
 * (`a=1`, `a.b=2`). Then the longer path stays in one name: `{ a: '1', 'a.b': '2' }`. So does a path with
 * more levels than a document may have.
 */
export function unflatten(values: ReadonlyMap<string, ConfigValue>): ConfigTree {
  const root: Record<string, ConfigValue> = {};
  for (const [path, value] of values) {
    const names = splitPath(path);
    const steps = names.length > mostDepth ? 0 : stepsOf(names, values);
    let object = root;
    for (const name of names.slice(0, steps)) object = childOf(object, name);
    setMember(object, names.slice(steps).join('.'), value);
  }
  return root;
}

/**
 * The number of names in a path that lead through objects. It ends before the first name that is a leaf
 * itself, and never includes the last one.
 */
function stepsOf(names: readonly string[], values: ReadonlyMap<string, ConfigValue>): number {
  let path = '';
  for (const [index, name] of names.slice(0, -1).entries()) {
    path = index === 0 ? pathSegment(name) : `${path}.${pathSegment(name)}`;
    if (values.has(path)) return index;
  }
  return names.length - 1;
}

function childOf(object: Record<string, ConfigValue>, name: string): Record<string, ConfigValue> {
  const found = Object.hasOwn(object, name) ? object[name] : undefined;
  if (found !== undefined && isTree(found)) return found as Record<string, ConfigValue>;
  const made: Record<string, ConfigValue> = {};
  setMember(object, name, made);
  return made;
}
