import { pathSegment } from './formats/path.js';
import { type ConfigValue, sameValue } from './value.js';

/** The change of one path. At least one of the two values is defined. */
export interface ValueChange {
  readonly path: string;
  /** The old value; undefined when the path is new. */
  readonly before: ConfigValue | undefined;
  /** The new value; undefined when the path was removed. */
  readonly after: ConfigValue | undefined;
}

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * Returns the paths whose values differ: first in the order of `after`, then the removed ones in the order of
 * `before`.
 */
export function differenceOf(before: Values, after: Values): readonly ValueChange[] {
  const changes: ValueChange[] = [];
  for (const [path, value] of after) {
    const former = before.get(path);
    if (former === undefined || !sameValue(former, value))
      changes.push({ path, before: former, after: value });
  }
  for (const [path, value] of before) {
    if (!after.has(path)) changes.push({ path, before: value, after: undefined });
  }
  return changes;
}

/** Splits the change of a list into the changes of its items' leaves, with paths such as `replicas.0.host`. */
export function leafChanges(change: ValueChange): readonly ValueChange[] {
  const { path, before, after } = change;
  if (!Array.isArray(before) && !Array.isArray(after)) return [change];
  const [from, to] = [leavesOf(path, before), leavesOf(path, after)];
  // The items say everything about a list that gains its first one or loses its last one.
  if (Array.isArray(before) && Array.isArray(after)) for (const leaves of [from, to]) leaves.delete(path);
  const changes = differenceOf(from, to);
  return changes.length === 0 ? [change] : changes;
}

function leavesOf(
  path: string,
  value: ConfigValue | undefined,
  leaves = new Map<string, ConfigValue>(),
): Map<string, ConfigValue> {
  if (value === undefined) return leaves;
  const members = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  if (members.length === 0) return leaves.set(path, value);
  for (const [name, member] of members)
    leavesOf(`${path}.${pathSegment(name)}`, member as ConfigValue, leaves);
  return leaves;
}
