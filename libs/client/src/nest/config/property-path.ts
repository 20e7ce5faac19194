import { isInstanceOfClass } from './declared-types.js';
import { keysOf } from './property-options.js';
import { secretsOf } from './secrets.js';

/** One step from an instance of a class to a property, or from a list to an item. */
export interface Step {
  /** The prototype of the class. Undefined for a list. */
  readonly owner: object | undefined;
  readonly name: string;
}

/** Leads from a config class to a value in it. */
export type PropertyPath = readonly Step[];

/** @param paths the path in the document of each property of the config class. */
export function documentPath(path: PropertyPath, paths: ReadonlyMap<string, string>): string {
  return path
    .map(({ owner, name }, depth) => {
      if (depth === 0) return paths.get(name) ?? name;
      return owner === undefined ? `[${name}]` : `.${keysOf(owner).get(name)?.path ?? name}`;
    })
    .join('');
}

export function isSecretPath(path: PropertyPath): boolean {
  return path.some(({ owner, name }) => owner !== undefined && secretsOf(owner).has(name));
}

export function isSamePath(a: PropertyPath, b: PropertyPath): boolean {
  return a.length === b.length && a.every(({ name }, depth) => name === b[depth]?.name);
}

/** The items of a list, `Set` or `Map`, each with the step that leads to it. Empty for any other value. */
export function itemsOf(value: unknown): readonly (readonly [Step, unknown])[] {
  if (value instanceof Map)
    return [...value].map(([key, item]) => [{ owner: Map.prototype, name: String(key) }, item]);
  const items: readonly unknown[] = Array.isArray(value) || value instanceof Set ? [...value] : [];
  return items.map((item, index) => [{ owner: undefined, name: String(index) }, item]);
}

export function memberAt(root: unknown, path: PropertyPath): unknown {
  return path.reduce<unknown>((value, { name }) => {
    if (value instanceof Map || value instanceof Set)
      return itemsOf(value).find(([step]) => step.name === name)?.[1];
    return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
  }, root);
}

/** A copy in which the member at an existing path is replaced, or removed if `member` is undefined. */
export function withMember<T extends object>(root: T, [step, ...rest]: PropertyPath, member: unknown): T {
  if (step === undefined) return root;
  const copy = (Array.isArray(root) ? [...root] : { ...root }) as T;
  const value = rest.length === 0 ? member : withMember(Reflect.get(root, step.name) as object, rest, member);
  if (value === undefined) Reflect.deleteProperty(copy, step.name);
  else Reflect.set(copy, step.name, value);
  return copy;
}

/** An instance of a class itself, or those in a list, `Set` or `Map`, each with its path. */
export function instancesAt(
  value: unknown,
  path: PropertyPath,
): readonly (readonly [PropertyPath, object])[] {
  if (isInstanceOfClass(value)) return [[path, value]];
  return itemsOf(value).flatMap(([step, item]) => (isInstanceOfClass(item) ? [[[...path, step], item]] : []));
}
