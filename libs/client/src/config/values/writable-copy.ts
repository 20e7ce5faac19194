import { types } from 'node:util';
import { hidesContent, isPlainObject } from './object-kinds.js';

type Copies = Map<object, object>;

/**
 * Copies the data in a value, because drivers such as mysql2 and pg write to their options. Instances that a parser
 * has built and that are not frozen, such as an HTTP agent, are shared.
 */
export function writableCopy<T>(value: T): T {
  return typeof value === 'object' ? (copyOf(value, new Map()) as T) : value;
}

function copyOf(value: unknown, copies: Copies): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  const copy = emptyLike(value);
  if (copy === undefined) return value;
  copies.set(value, copy);
  if (copy instanceof Set) for (const item of value as Set<unknown>) copy.add(copyOf(item, copies));
  else if (copy instanceof Map)
    for (const [key, item] of value as Map<unknown, unknown>) copy.set(key, copyOf(item, copies));
  else copyProperties(value, copy, copies);
  return copy;
}

/** Undefined for an object that is shared. */
function emptyLike(value: object): object | undefined {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Set.prototype) return new Set();
  if (prototype === Map.prototype) return new Map();
  if (types.isDate(value) && value.constructor.name === 'Date')
    return Reflect.construct(value.constructor, [value.getTime()]) as object;
  if (prototype === URL.prototype) return new URL((value as URL).href);
  if (Array.isArray(value))
    return hidesContent(value) ? undefined : (Object.setPrototypeOf([], prototype) as object);
  const isOrdinary = Object.prototype.toString.call(value) === '[object Object]';
  if (!isOrdinary || !(isPlainObject(value) || Object.isFrozen(value))) return undefined;
  return Object.create(hidesContent(value) ? delegateTo(value) : prototype) as object;
}

/** Private fields cannot be copied, so the methods and getters of a copy run on the original. */
function delegateTo(original: object): object {
  return new Proxy(Object.create(Object.getPrototypeOf(original) as object) as object, {
    get: (_, key): unknown => {
      const member: unknown = Reflect.get(original, key);
      if (typeof member !== 'function') return writableCopy(member);
      return (key in Object.prototype && member === Reflect.get(Object.prototype, key)) ||
        key === 'constructor'
        ? member
        : member.bind(original);
    },
  });
}

function copyProperties(from: object, to: object, copies: Copies): void {
  for (const key of Reflect.ownKeys(from)) {
    // The length of an array.
    if (Object.hasOwn(to, key)) continue;
    const property = Object.getOwnPropertyDescriptor(from, key)!;
    const data = 'value' in property && { value: copyOf(property.value, copies), writable: true };
    Object.defineProperty(to, key, { ...property, ...data, configurable: true });
  }
}
