import { type ConfigTree, type ConfigValue, merge, sameValue, setMember } from '@conclave/config-model';
import { defaultsOf, isInstanceOfClass, isPlain } from './declared-types.js';
import { type InstanceConversion } from './instance-conversion.js';
import { type PropertyPath } from './property-path.js';
import { propertyType } from './property-type.js';
import { rulesOf } from './validation-rules.js';
import { nestedClassOf } from './nested-classes.js';

type Type = new () => object;

/**
 * Brings plain values into the form that a class declares, on all levels. `pool.max: 5` becomes a member of
 * `pool` if the class has a `pool`. An object is merged over the plain object with which the property is
 * initialized.
 */
export function inDeclaredShape(type: Type, plain: ConfigTree): ConfigTree {
  const shaped: Record<string, ConfigValue> = {};
  for (const [name, value] of Object.entries(withDeclaredObjects(type, plain))) {
    const nested = isPlain(value) && !isMap(type, name) ? nestedClassOf(type, name) : undefined;
    setMember(shaped, name, nested === undefined ? value : inDeclaredShape(nested, value as ConfigTree));
  }
  return overInitializers(type, shaped);
}

/**
 * Merges objects over the plain objects with which the properties are initialized.
 *
 * @param whole the properties that are not merged.
 */
export function overInitializers(type: Type, values: ConfigTree, whole?: ReadonlySet<string>): ConfigTree {
  const initial = defaultsOf(type.prototype as object);
  const partial = Object.entries(values).filter(
    ([name, value]) => whole?.has(name) !== true && isPlain(initial[name]) && isPlain(value),
  );
  if (partial.length === 0) return values;
  const merged = partial.map(([name, value]) => [name, merge(initial[name] as ConfigTree, value)]);
  return { ...values, ...(Object.fromEntries(merged) as ConfigTree) };
}

/** Replaces flat names by objects, where the class has a member of that name. */
function withDeclaredObjects(type: Type, plain: ConfigTree): ConfigTree {
  const names = Object.keys(plain);
  const objects = new Set(
    names.filter((name) => name.includes('.')).map((name) => name.slice(0, name.indexOf('.'))),
  );
  const declared = [...objects].filter((name) => !names.includes(name) && isDeclared(type, name));
  if (declared.length === 0) return plain;
  const kept = names.filter((name) => !declared.some((object) => name.startsWith(`${object}.`)));
  return Object.fromEntries([...kept, ...declared].map((name) => [name, plain[name] ?? null]));
}

function isDeclared(type: Type, name: string): boolean {
  const prototype = type.prototype as object;
  return (
    Reflect.hasMetadata('design:type', prototype, name) ||
    Object.hasOwn(defaultsOf(prototype), name) ||
    rulesOf(type).some(({ propertyName }) => propertyName === name)
  );
}

function isMap(type: Type, name: string): boolean {
  return propertyType(type, name)?.type === Map;
}

/**
 * Keeps the initial values of nested objects (`database = new Database('db.internal')`) where the document
 * has none. The conversion has replaced these objects: by new instances with the initial values of their
 * class, or by plain objects if no class is declared.
 */
export function keepInitializers(
  instance: object,
  initial: object,
  plain: ConfigTree,
  conversion: InstanceConversion,
  parent: PropertyPath = [],
): void {
  const members = instance as Record<string, unknown>;
  for (const [name, first] of Object.entries(initial) as [string, unknown][]) {
    const given = plain[name];
    if (!isInstanceOfClass(first) || !isPlain(given)) continue;
    const made = members[name];
    const path = [...parent, { owner: Object.getPrototypeOf(instance) as object, name }];
    if (isPlain(made)) {
      const merged = merge(first as ConfigTree, made as ConfigTree) as object;
      conversion.convert(merged, path);
      members[name] = merged;
    } else if (isInstanceOfClass(made)) {
      keepUntouched(made, first, given as ConfigTree);
      keepInitializers(made, first, given as ConfigTree, conversion, path);
    }
  }
}

function keepUntouched(made: object, first: object, given: ConfigTree): void {
  const members = made as Record<string, ConfigValue>;
  const begun = defaultsOf(Object.getPrototypeOf(made) as object) as ConfigTree;
  for (const [name, value] of Object.entries(first) as [string, ConfigValue][]) {
    if (!Object.hasOwn(given, name) && sameValue(members[name] ?? null, begun[name] ?? null))
      members[name] = value;
  }
}

const emptyPattern = '(?:)';

/** class-transformer copies a RegExp from a default or from the application's own values as one that matches everything. */
export function keepPatterns(made: object, given: object): void {
  for (const [name, original] of Object.entries(given) as [string, unknown][]) {
    const copy: unknown = Object.getOwnPropertyDescriptor(made, name)?.value;
    if (copy === original || typeof copy !== 'object' || copy === null) continue;
    if (original instanceof RegExp) {
      if (copy instanceof RegExp && copy.source === emptyPattern) Reflect.set(made, name, original);
    } else if (typeof original === 'object' && original !== null) keepPatterns(copy, original);
  }
}
