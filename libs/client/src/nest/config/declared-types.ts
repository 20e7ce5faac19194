import { type ScalarType } from '@conclave/config-model';

/** The function `plainToInstance` of class-transformer. */
export type PlainToInstance = (
  type: new () => object,
  plain: object,
  options: { readonly exposeDefaultValues: boolean },
) => object;

export const scalarTypes: ReadonlyMap<unknown, ScalarType> = new Map<unknown, ScalarType>([
  [Boolean, 'boolean'],
  [Number, 'number'],
  [String, 'string'],
]);

const defaults = new WeakMap<object, Readonly<Record<string, unknown>>>();

/** The initial values of the properties. */
export function defaultsOf(prototype: object): Readonly<Record<string, unknown>> {
  let found = defaults.get(prototype);
  if (found === undefined) {
    found = initialMembers(prototype.constructor as new () => Record<string, unknown>);
    defaults.set(prototype, found);
  }
  return found;
}

/** A property can have a class whose constructor needs arguments, such as URL. */
function initialMembers(type: new () => Record<string, unknown>): Readonly<Record<string, unknown>> {
  try {
    return new type();
  } catch {
    return {};
  }
}

export function isOwnClass(declared: unknown): declared is new () => object {
  return typeof declared === 'function' && !builtIn.has(declared);
}

const builtIn = new Set<unknown>([
  Object,
  Array,
  String,
  Number,
  Boolean,
  BigInt,
  Symbol,
  Date,
  Map,
  Set,
  Promise,
  Function,
]);

export function isPlain(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** True for instances of the application's classes, and false for built-in objects. */
export function isInstanceOfClass(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || isPlain(value)) return false;
  const hasClass = typeof Reflect.get(value, 'constructor') === 'function';
  return hasClass && Object.prototype.toString.call(value) === '[object Object]';
}
