import { quoted } from '../error.js';
import { beginningsOf, plainPath, splitPath } from '../formats/path.js';
import { childOf, isListIndex, PathResolver, type Resolution, type Slot } from '../formats/path-resolver.js';
import { documentBytesMax, editTooLarge } from '../limits.js';
import { resolvedValue } from '../read-value.js';
import { type ConfigTree, type ConfigValue, isCollection, isTree, sameValue } from '../value.js';
import { editRejected, type ValueEdits } from './value-edits.js';

/**
 * The values that a JSON or YAML document has after an edit, independent of its text.
 *
 * Keys are removed first, then values are set, parents before children. List items are removed last, so every
 * index refers to the list as it was before the edit.
 */
export class EditedTree {
  readonly root: ConfigTree;
  private readonly resolver = new PathResolver();
  /** The original of every map and list that was copied from the document. */
  private readonly originals = new Map<ConfigValue, ConfigValue>();
  private readonly assigned = new Map<ConfigValue, Set<string>>();
  private readonly removedItems = new Map<ConfigValue, Set<string>>();
  private readonly shrunkMaps = new Map<ConfigValue, Slot>();
  private readonly emptiedMaps = new Set<ConfigValue | undefined>();
  private readonly appended: { readonly list: Slot; readonly index: number; readonly path: string }[] = [];
  /** A lower bound of the size that the new keys have in the text. */
  private addedBytes = 0;

  /** @throws ConfigModelError `invalid-document` when a path does not fit the document. */
  constructor(before: ConfigTree, edits: ValueEdits) {
    this.root = this.copy(before) as ConfigTree;
    // Removing `logger` changes what `logger` refers to, so all removals are resolved before the first is made.
    const removals = [...edits].flatMap(([path, value]) =>
      value === undefined ? slotsToRemove(this.resolver.resolve(this.root, path)) : [],
    );
    for (const slot of removals) this.remove(slot);
    for (const [path, value] of parentsFirst(edits)) this.set(path, value);
    for (const { list, index, path } of this.appended) {
      if (index > 0 && childOf(list.value, String(index - 1)) === undefined) throw this.badIndex(path, list);
    }
    for (const slot of this.shrunkMaps.values()) this.prune(slot);
    for (const [list, removed] of this.removedItems) {
      const items = list as ConfigValue[];
      for (const [at, item] of items.splice(0).entries()) if (!removed.has(String(at))) items.push(item);
    }
  }

  /** True for a collection of the result that comes from the document, rather than from a new value. */
  isRetained(collection: ConfigValue): boolean {
    return this.originals.has(collection);
  }

  isAssigned(collection: ConfigValue, key: string): boolean {
    return this.assigned.get(collection)?.has(key) === true;
  }

  isRemovedItem(list: ConfigValue, index: string): boolean {
    return this.removedItems.get(list)?.has(index) === true;
  }

  /** True for a map of the original document that was removed only because it lost its last key. */
  isEmptied(original: ConfigValue): boolean {
    return this.emptiedMaps.has(original);
  }

  /** Aliases share objects. In the copy, each path has its own. */
  private copy(value: ConfigValue): ConfigValue {
    if (!isCollection(value)) return value;
    const copy = isTree(value)
      ? Object.fromEntries(Object.entries(value).map(([key, member]) => [key, this.copy(member)]))
      : value.map((item) => this.copy(item));
    this.originals.set(copy, value);
    return copy;
  }

  private remove({ parent, key }: Location): void {
    if (parent === undefined) return;
    if (!isTree(parent.value)) return addTo(this.removedItems, parent.value, key);
    this.resolver.delete(parent.value, key);
    this.shrunkMaps.set(parent.value, parent);
  }

  /** An emptied list item stays, because removing it would change the paths of the following items. */
  private prune({ parent, key, value }: Slot): void {
    if (parent === undefined || !isTree(parent.value) || childOf(parent.value, key) !== value) return;
    if (Object.keys(value as ConfigTree).length > 0) return;
    this.emptiedMaps.add(this.originals.get(value));
    // Queues the parent again, after its other children, so that its keys are not counted for each of them.
    this.shrunkMaps.delete(parent.value);
    this.remove({ parent, key });
  }

  private set(path: string, value: ConfigValue): void {
    const resolution = this.resolver.resolve(this.root, path);
    const [match] = resolution.matches;
    if (isTree(value) || (match !== undefined && isTree(match.value))) {
      const others = partsOfMap(resolution).filter((part) => part !== match);
      if (others.length > 0 && sameValue(resolvedValue(resolution, path) ?? null, value)) return;
      for (const part of others) this.remove(part);
    }
    if (match?.parent === undefined) this.add(path, value, resolution.ancestors);
    else this.assign(path, match.parent, [match.key], value);
  }

  /** Adds a path to the deepest collection that exists for it. */
  private add(path: string, value: ConfigValue, ancestors: readonly Slot[]): void {
    const names = splitPath(path);
    // A name with escaped dots is never split, so only these depths can take the new key.
    const depths = [0];
    for (const name of names) depths.push(depths.at(-1)! + name.split('.').length);
    const parent = ancestors
      .filter((slot) => depths.includes(slot.depth) && (isCollection(slot.value) || this.isPlaceholder(slot)))
      .reduce((best, slot) => (slot.depth > best.depth ? slot : best));
    const rest = names.slice(depths.indexOf(parent.depth));
    const first = rest[0]!;
    const isBlocked = ancestors.some((slot) => slot.depth > parent.depth && !isTree(slot.value));
    if (Array.isArray(parent.value)) {
      if (!isListIndex(first)) throw this.badIndex(path, parent);
      if (isBlocked) throw editRejected(path, `item ${first} is not a map`, 'set the whole item');
      this.appended.push({ list: parent, index: Number(first), path });
    }
    // A nested map would replace `logger: info`, or absorb dotted keys with the same prefix.
    const isDotted = isBlocked || this.resolver.keysBelow(parent.value, first) !== undefined;
    const keys = isDotted ? [rest.join('.')] : rest;
    // Each key needs at least a colon and a space. A list index is not written.
    for (const key of keys.slice(Array.isArray(parent.value) ? 1 : 0)) this.addedBytes += key.length + 2;
    if (this.addedBytes > documentBytesMax) throw editTooLarge();
    if (parent.value === null) this.assign(path, parent.parent!, [parent.key, ...keys], value);
    else this.assign(path, parent, keys, value);
  }

  /** A key without a value, such as `db:`, can become a map. */
  private isPlaceholder({ parent, key, value }: Slot): boolean {
    if (value !== null || parent === undefined || this.isAssigned(parent.value, key)) return false;
    return this.resolver.keysBelow(parent.value, key) === undefined;
  }

  private assign(path: string, parent: Slot, keys: readonly string[], value: ConfigValue): void {
    for (let at: Location = { parent, key: keys[0]! }; at.parent !== undefined; at = at.parent) {
      if (this.isRemovedItem(at.parent.value, at.key)) {
        throw editRejected(path, `the same edit removes item ${at.key}`, 'set or remove the item, not both');
      }
    }
    let collection = parent.value;
    for (const key of keys.slice(0, -1)) {
      const map = {};
      this.resolver.set(collection, key, map);
      collection = map;
    }
    // Later paths of the edit can write into this value, which belongs to the caller.
    this.resolver.set(collection, keys.at(-1)!, JSON.parse(JSON.stringify(value)) as ConfigValue);
    addTo(this.assigned, collection, keys.at(-1)!);
  }

  private badIndex(path: string, list: Slot): Error {
    let length = 0;
    while (childOf(list.value, String(length)) !== undefined) length += 1;
    const name = quoted(plainPath(path).split('.', list.depth).join('.'));
    const remedy = `use the index of an item, counted from 0, or ${length} to append one`;
    return editRejected(path, `${name} is a list of length ${length}`, remedy);
  }
}

type Location = Pick<Slot, 'parent' | 'key'>;

/** What removing a path removes: its value, or every part of its map. */
export function slotsToRemove(resolution: Resolution): readonly Location[] {
  const [match] = resolution.matches;
  return match === undefined || isTree(match.value) ? partsOfMap(resolution) : [match];
}

function partsOfMap({ matches, continuations }: Resolution): readonly Location[] {
  return [
    ...matches.filter(({ value }) => isTree(value)),
    ...continuations.flatMap(({ parent, keys }) => [...keys].map((key) => ({ parent, key }))),
  ];
}

/** The values to set, in their order, except that `a` comes before `a.b`. */
function* parentsFirst(edits: ValueEdits): Generator<readonly [string, ConfigValue]> {
  const pending = new Map<string, readonly [string, ConfigValue]>();
  for (const [path, value] of edits) {
    if (value === undefined) continue;
    const other = pending.get(plainPath(path));
    if (other !== undefined && !sameValue(other[1], value)) {
      throw editRejected(path, `the same edit also sets it as ${quoted(other[0])}`, 'set it once');
    }
    pending.set(plainPath(path), [path, value]);
  }
  for (const path of pending.keys()) {
    for (const prefix of [...beginningsOf(path), path]) {
      const edit = pending.get(prefix);
      if (edit === undefined) continue;
      pending.delete(prefix);
      yield edit;
    }
  }
}

function addTo(sets: Map<ConfigValue, Set<string>>, collection: ConfigValue, key: string): void {
  sets.set(collection, (sets.get(collection) ?? new Set<string>()).add(key));
}
