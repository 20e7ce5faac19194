import { type ConfigTree, type ConfigValue, isCollection, isTree, setMember } from '../value.js';
import { beginningsOf, splitPath } from './path.js';

/** A value and its location in a tree. */
export interface Slot {
  /** The map or list that contains the value; undefined for the root. */
  readonly parent: Slot | undefined;
  /** The key as it is written, or the list index. */
  readonly key: string;
  readonly value: ConfigValue;
  /** The number of path segments that lead here. A dotted key counts for several. */
  readonly depth: number;
}

/** Everything in a tree that a path refers to. */
export interface Resolution {
  /** The values at the path, best match first. A map can be split over several spellings of its path. */
  readonly matches: readonly Slot[];
  /** The dotted keys that continue the path, such as `retry.max` for `retry`, with their maps. */
  readonly continuations: readonly { readonly parent: Slot; readonly keys: ReadonlySet<string> }[];
  /** The values at all prefixes of the path, starting with the root. */
  readonly ancestors: readonly Slot[];
}

type KeysByPrefix = Map<string, Set<string>>;

/**
 * Resolves paths for reads and edits. A dot inside a key is equivalent to a dot between keys, and a number
 * selects a list item.
 *
 * Dotted keys are indexed once per map, so a tree may only change through {@link set} and {@link delete}.
 */
export class PathResolver {
  private readonly indexes = new WeakMap<ConfigTree, KeysByPrefix>();

  resolve(tree: ConfigTree, path: string): Resolution {
    const names = splitPath(path);
    const segments = path.includes('\\') ? names.join('.').split('.') : names;
    const matches: Slot[] = [];
    const ancestors: Slot[] = [];
    const continuations: Resolution['continuations'][number][] = [];
    const visit = (parent: Slot): void => {
      (parent.depth === segments.length ? matches : ancestors).push(parent);
      let key = '';
      for (let depth = parent.depth + 1; depth <= segments.length; depth += 1) {
        key += segments[depth - 1];
        const value = childOf(parent.value, key);
        if (value !== undefined) visit({ parent, key, value, depth });
        const keys = this.keysBelow(parent.value, key);
        if (keys === undefined) return;
        if (depth === segments.length) continuations.push({ parent, keys });
        key += '.';
      }
    };
    visit({ parent: undefined, key: '', value: tree, depth: 0 });
    matches.sort((a, b) => rankOf(a, names) - rankOf(b, names));
    return { matches, continuations, ancestors };
  }

  /** The keys of a map that start with the prefix and a dot; undefined if there are none. */
  keysBelow(map: ConfigValue, prefix: string): ReadonlySet<string> | undefined {
    if (!isTree(map)) return undefined;
    let index = this.indexes.get(map);
    if (index === undefined) {
      this.indexes.set(map, (index = new Map()));
      for (const key of Object.keys(map)) addKey(index, key);
    }
    const keys = index.get(prefix);
    return keys?.size === 0 ? undefined : keys;
  }

  set(collection: ConfigValue, key: string, value: ConfigValue): void {
    setMember(collection as Record<string, ConfigValue>, key, value);
    const index = this.indexes.get(collection as ConfigTree);
    if (index !== undefined) addKey(index, key);
  }

  delete(map: ConfigTree, key: string): void {
    delete (map as Record<string, ConfigValue>)[key];
    for (const prefix of beginningsOf(key)) this.indexes.get(map)?.get(prefix)?.delete(key);
  }
}

function addKey(index: KeysByPrefix, key: string): void {
  for (const prefix of beginningsOf(key))
    index.set(prefix, (index.get(prefix) ?? new Set<string>()).add(key));
}

/** A key takes precedence over a list item with the same path, then the exact spelling over others. */
function rankOf(match: Slot, names: readonly string[]): number {
  let lists = 0;
  let isExact = true;
  for (let slot = match, at = names.length - 1; slot.parent !== undefined; slot = slot.parent, at -= 1) {
    if (!isTree(slot.parent.value)) lists += 1;
    if (slot.key !== names[at]) isExact = false;
  }
  return 2 * lists + (isExact ? 0 : 1);
}

export function isListIndex(key: string): boolean {
  return /^(?:0|[1-9]\d{0,8})$/.test(key);
}

/** A member of a map or an item of a list. Properties such as `constructor` and `length` are neither. */
export function childOf(parent: ConfigValue, key: string): ConfigValue | undefined {
  if (!isCollection(parent) || !Object.hasOwn(parent, key)) return undefined;
  return isTree(parent) || isListIndex(key) ? ((parent as ConfigTree)[key] ?? null) : undefined;
}

const reader = new PathResolver();

/** Returns the value, list item or subtree at a path, or undefined. The tree must be immutable. */
export function valueAt(tree: ConfigTree, path: string): ConfigValue | undefined {
  const [match] = reader.resolve(tree, path).matches;
  // Older releases can have a key with more levels than the index covers.
  return match === undefined ? childOf(tree, splitPath(path).join('.')) : match.value;
}
