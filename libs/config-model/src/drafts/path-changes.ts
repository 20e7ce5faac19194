import { differenceOf, type ValueChange } from '../difference.js';
import { type ValueEdits } from '../editing/value-edits.js';
import { plainPath, splitPath } from '../formats/path.js';
import { type ConfigValue, sameValue } from '../value.js';

type Values = ReadonlyMap<string, ConfigValue>;

/** The changes by unescaped path. Rewriting a dotted key as nested keys does not change its value. */
export function changesByPath(before: Values, after: Values): ReadonlyMap<string, ValueChange> {
  const changes = new Map<string, ValueChange>();
  for (const change of differenceOf(before, after)) {
    const path = plainPath(change.path);
    // Removals come last, so this is the same path in its new spelling.
    const respelled = changes.get(path);
    if (respelled?.after === undefined || change.before === undefined) changes.set(path, change);
    else if (sameValue(change.before, respelled.after)) changes.delete(path);
    else changes.set(path, { ...respelled, before: change.before });
  }
  return changes;
}

export function editsFor(changes: readonly ValueChange[]): ValueEdits {
  return new Map(changes.map(({ path, after }) => [path, after]));
}

/** The unescaped paths of the nested maps that contain a value. */
export function mapsAbove(path: string): readonly string[] {
  const maps: string[] = [];
  for (const name of splitPath(path).slice(0, -1))
    maps.push(maps.length === 0 ? name : `${maps.at(-1)}.${name}`);
  return maps;
}

export function isSameOrAbsent(a: ConfigValue | undefined, b: ConfigValue | undefined): boolean {
  return a === undefined || b === undefined ? a === b : sameValue(a, b);
}
