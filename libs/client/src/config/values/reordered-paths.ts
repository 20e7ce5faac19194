import { type ConfigTree, type ConfigValue, isTree, sameValue } from '@conclave/config-model';

/**
 * The maps whose members have changed places, and the lists that differ only in such maps. The paths have no escapes.
 * A comparison of leaves finds neither. The document itself is not among the results.
 */
export function reorderedPaths(before: ConfigTree, after: ConfigTree, prefix = ''): readonly string[] {
  // The objects that flat names stand for are not enumerable.
  return Object.getOwnPropertyNames(after).flatMap((name) => {
    const [was = null, is = null] = [Object.hasOwn(before, name) ? before[name] : null, after[name]];
    if (typeof is !== 'object' || was === is) return [];
    const path = prefix + name;
    if (!isTree(was) || !isTree(is)) return isReorderedList(was, is) ? path : [];
    return hasSameOrder(was, is) ? reorderedPaths(was, is, `${path}.`) : path;
  });
}

function isReorderedList(a: ConfigValue, b: ConfigValue): boolean {
  return sameValue(a, b) && JSON.stringify(a) !== JSON.stringify(b);
}

function hasSameOrder(a: ConfigTree, b: ConfigTree): boolean {
  const [before, after] = [new Set(Object.keys(a)), new Set(Object.keys(b))];
  const kept = [...before].filter((name) => after.has(name));
  return [...after].filter((name) => before.has(name)).every((name, at) => kept[at] === name);
}
