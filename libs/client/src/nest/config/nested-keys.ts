import { isDeepStrictEqual } from 'node:util';
import {
  type ConfigTree,
  type ConfigValue,
  merge,
  mergeTrees,
  plainPath,
  valueAt,
} from '@conclave/config-model';
import { defaultsOf, isInstanceOfClass, isPlain } from './declared-types.js';
import { type PropertySources } from './empty-text.js';
import { defaultOf, nestedClassOf, propertiesOf } from './nested-classes.js';
import { keysOf } from './property-options.js';
import { itemsOf, memberAt, type PropertyPath, withMember } from './property-path.js';
import { propertyType } from './property-type.js';
import { transformerDecorators } from './transformer-decorators.js';
import { type Violation } from './violations.js';

type Type = new () => object;

/** A value of a property, or one object of a nested class. */
interface Place<T> {
  readonly path: PropertyPath;
  /** From all sources. */
  readonly value: T;
  /** The part of the value that comes from the document. */
  readonly stored: unknown;
  /** What the initializers have put there. */
  readonly initial: unknown;
}

/** An object of a nested class, with its path from the value of the property. */
interface NestedObject {
  readonly type: Type;
  readonly steps: PropertyPath;
  readonly values: ConfigTree;
}

/**
 * Applies each `@ConfigKey` of the nested classes. The result has their values and defaults under the names of the
 * properties.
 *
 * @param sources without them, all values count as the document's.
 */
export function withNestedKeys(
  type: Type,
  values: ConfigTree,
  sources: PropertySources | undefined,
): { readonly values: ConfigTree; readonly violations: readonly Violation[] } {
  const owner = type.prototype as object;
  const violations: Violation[] = [];
  let result = values;
  for (const name of propertiesOf(type)) {
    const value = values[name];
    const stored = sources === undefined ? value : sources.stored(name);
    const place = { path: [{ owner, name }], value, stored, initial: defaultsOf(owner)[name] };
    const renamed = renamedProperty(type, name, place, violations);
    if (renamed !== undefined && renamed !== value) result = { ...result, [name]: renamed };
  }
  return { values: result, violations };
}

/** The objects in a property's value that belong to its nested class. A parser or a transform gets them unchanged. */
export function nestedObjectsOf(owner: Type, name: string, value: unknown): readonly NestedObject[] {
  if (typeof value !== 'object' || value === null) return [];
  const isParsed = keysOf(owner.prototype as object).get(name)?.parse !== undefined;
  const type = nestedClassOf(owner, name);
  if (type === undefined || isParsed || transformerDecorators(owner, name).hasTransform) return [];
  const isRecord =
    propertyType(owner, name)?.type === Map ||
    (isPlain(defaultOf(owner, name)) && Object.values(value).every(isPlain));
  if (!isRecord && !Array.isArray(value))
    return isPlain(value) || isInstanceOfClass(value)
      ? [{ type, steps: [], values: value as ConfigTree }]
      : [];
  return itemsOf(Array.isArray(value) ? value : new Map(Object.entries(value))).flatMap(([step, item]) =>
    isPlain(item) ? { type, steps: [step], values: item as ConfigTree } : [],
  );
}

/** Returns the same value if nothing changes. */
function renamedProperty(
  owner: Type,
  name: string,
  place: Place<ConfigValue | undefined>,
  violations: Violation[],
): ConfigValue | undefined {
  // An initialized object that no source has still gets the defaults of its keys.
  const given = place.value === undefined && isInstanceOfClass(place.initial) ? {} : place.value;
  let result = place.value;
  for (const { type, steps, values } of nestedObjectsOf(owner, name, given)) {
    const path = [...place.path, ...steps];
    const initial = steps.length === 0 ? place.initial : undefined;
    const inner = { path, value: values, stored: memberAt(place.stored, steps), initial };
    const renamed = renamedObject(type, inner, violations);
    if (renamed === values) continue;
    result = steps.length === 0 ? renamed : withMember(result as ConfigTree, steps, renamed);
  }
  return result;
}

/** Returns the same object if nothing changes. */
function renamedObject(type: Type, place: Place<ConfigTree>, violations: Violation[]): ConfigTree {
  const owner = type.prototype as object;
  const { value: values } = place;
  const keys = keysOf(owner);
  const paths = new Map([...propertiesOf(type)].map((name) => [name, keys.get(name)?.path ?? name]));
  const isRead = (member: string): boolean =>
    paths.values().some((path) => reads(path, member, values[member]));
  const entries = [...paths].map(([name, key]) => {
    const step = { owner, name };
    const path = [...place.path, step];
    const stored = isPlain(place.stored) ? valueAt(place.stored as ConfigTree, key) : undefined;
    if (stored === undefined && !isRead(name) && memberAt(place.stored, [step]) !== undefined)
      violations.push({
        path,
        message: `is missing, but the document has '${name}', which ${type.name}.${name} does not read; rename that key, or remove the @ConfigKey`,
      });
    // The default of the outer property, and the application's own value, can use the name of the property.
    const given = merge(isRead(name) ? undefined : values[name], valueAt(values, key));
    const initial = memberAt(place.initial ?? defaultsOf(owner), [step]);
    const isSetByOwner = !isDeepStrictEqual(initial, defaultsOf(owner)[name]);
    const value = isSetByOwner ? given : merge(keys.get(name)?.default as ConfigValue | undefined, given);
    return [name, renamedProperty(type, name, { path, value, stored, initial }, violations)] as const;
  });
  if (entries.every(([name, value]) => value === values[name])) return values;
  // A value must not also stay under its key, where `@Secret()` would not redact it.
  const others = Object.entries(values).filter(([member]) => !paths.has(member) && !isRead(member));
  const renamed = Object.fromEntries([...others, ...entries.filter(([, value]) => value !== undefined)]);
  // The merge makes the remaining flat names reachable as objects again.
  return mergeTrees(renamed as ConfigTree, {});
}

/** True if the member is at the path, is a flat name below it, or leads to it. */
function reads(path: string, member: string, value: unknown): boolean {
  const read = plainPath(path);
  return (
    read === member ||
    member.startsWith(`${read}.`) ||
    (read.startsWith(`${member}.`) && typeof value === 'object')
  );
}
