import { withFlatNamesReachable } from './flat-names.js';
import { beginningsOf, builtDepthMax } from './formats/path.js';
import { tooDeep } from './limits.js';
import { type ConfigTree, type ConfigValue, setMember } from './value.js';

/**
 * Merges one value over another. Objects are merged member by member, other values are replaced as a whole,
 * and `null` removes the value below (RFC 7396). All sources of configuration are merged by this function.
 *
 * @param below may be a value of the application, even an instance of a class. The result is then an instance
 * as well.
 */
export function merge(
  below: ConfigValue | undefined,
  above: ConfigValue | undefined,
): ConfigValue | undefined {
  if (above === undefined) return below;
  return hasMembers(below) && hasMembers(above) ? mergeTrees(below, above) : above;
}

/**
 * Merges two objects like {@link merge}. The result contains no null, and shares no object with the
 * arguments.
 *
 * One argument may have a flat name where the other has a nested object (`retry.max: 5`,
 * `retry: { max: 5 }`). Both mean the same member. If either of them has an object, the flat names move into
 * it; otherwise they stay flat.
 *
 * @throws LimitError for objects that are far deeper than any document.
 */
export function mergeTrees(below: ConfigTree, above: ConfigTree): ConfigTree {
  return mergeAt(below, above, 0);
}

function mergeAt(below: ConfigTree, above: ConfigTree, depth: number): ConfigTree {
  if (depth > builtDepthMax) throw tooDeep('the value to merge');
  const isReplaced = (name: string): boolean =>
    isObjectIn(above, name) || (above[name] === null && !isMember(below, name));
  const under = divided(below, isReplaced);
  const over = divided(
    above,
    (name) => isObjectIn(above, name) || (!isMember(above, name) && isObjectIn(under.members, name)),
  );
  const result = Object.create(Object.getPrototypeOf(below) as object | null) as Record<string, ConfigValue>;
  for (const [name, value] of Object.entries(under.members)) setMember(result, name, value);
  for (const [name, inside] of under.moved) {
    const own = result[name];
    setMember(result, name, hasMembers(own) ? mergeAt(inside, own, depth + 1) : inside);
  }
  // New documents cannot have a path both flat and nested. In older ones the nested value takes precedence.
  for (const [name, inside] of over.moved) layMember(result, name, inside, depth + 1);
  for (const name of Object.keys(over.members)) layMember(result, name, over.members[name]!, depth + 1);
  return withFlatNamesReachable(result);
}

function layMember(
  result: Record<string, ConfigValue>,
  name: string,
  value: ConfigValue,
  depth: number,
): void {
  if (value === null) {
    delete result[name];
  } else if (hasMembers(value)) {
    const own = isMember(result, name) ? result[name] : undefined;
    setMember(result, name, mergeAt(hasMembers(own) ? own : {}, value, depth));
  } else {
    setMember(result, name, value);
  }
}

interface Divided {
  readonly members: ConfigTree;
  /** The flat members to move, by the name of the object that they belong to. */
  readonly moved: ReadonlyMap<string, ConfigTree>;
}

/** Separates the flat names that begin with the name of an object, and removes that beginning from them. */
function divided(tree: ConfigTree, isObject: (name: string) => boolean): Divided {
  const moved = new Map<string, Record<string, ConfigValue>>();
  const names = Object.keys(tree);
  if (!names.some((name) => name.includes('.'))) return { members: tree, moved };
  const members: Record<string, ConfigValue> = {};
  for (const name of names) {
    const value = tree[name] ?? null;
    const object = beginningsOf(name).find(isObject);
    if (object === undefined) {
      setMember(members, name, value);
      continue;
    }
    const inside = moved.get(object) ?? {};
    moved.set(object, inside);
    setMember(inside, name.slice(object.length + 1), value);
  }
  return { members, moved };
}

/** False for members that {@link withFlatNamesReachable} has added. */
function isMember(tree: ConfigTree, name: string): boolean {
  return Object.prototype.propertyIsEnumerable.call(tree, name);
}

function isObjectIn(tree: ConfigTree, name: string): boolean {
  return isMember(tree, name) && hasMembers(tree[name]);
}

/** True for plain objects and instances of classes; false for lists, dates, maps and functions. */
function hasMembers(value: unknown): value is ConfigTree {
  return (
    typeof value === 'object' && value !== null && Object.prototype.toString.call(value) === '[object Object]'
  );
}
