/** A value in a document. 64-bit integers do not fit into `number`, so documents contain them as strings. */
export type ConfigValue =
  | string
  | number
  | boolean
  | null
  | readonly ConfigValue[]
  | { readonly [name: string]: ConfigValue };

/** The nested values of a structured document, by name. */
export type ConfigTree = { readonly [name: string]: ConfigValue };

export function isTree(value: ConfigValue): value is ConfigTree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function isList(value: ConfigValue): value is readonly ConfigValue[] {
  return Array.isArray(value);
}

export function isCollection(value: ConfigValue): value is ConfigTree | readonly ConfigValue[] {
  return typeof value === 'object' && value !== null;
}

/** Sets an own member, even if its name is `__proto__`. */
export function setMember(object: Record<string, ConfigValue>, name: string, value: ConfigValue): void {
  if (name === '__proto__') {
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
  } else {
    object[name] = value;
  }
}

/** True when two values are equal. The order of members does not matter. */
export function sameValue(a: ConfigValue, b: ConfigValue): boolean {
  if (Object.is(a, b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return (
      a.length === b.length &&
      a.every((item, index) => sameValue(item as ConfigValue, b[index] as ConfigValue))
    );
  }
  if (!isTree(a) || !isTree(b)) return false;
  const names = Object.keys(a);
  if (names.length !== Object.keys(b).length) return false;
  return names.every((name) => Object.hasOwn(b, name) && sameValue(a[name] ?? null, b[name] ?? null));
}
