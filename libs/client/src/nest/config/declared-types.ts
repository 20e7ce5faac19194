import { type ScalarType } from '@conclave/config-model';
import { keysOf } from './property-options.js';
import { rulesOf } from './validation-rules.js';

/** The function `plainToInstance` of class-transformer. */
export type PlainToInstance = (
  type: new () => object,
  plain: object,
  options: { readonly exposeDefaultValues: boolean },
) => object;

export interface PropertyType {
  /** A constructor such as `Number`. Undefined without decorator metadata and any other evidence. */
  readonly type: unknown;
  /** An `inferred` type may be only one member of a union. */
  readonly source: 'metadata' | 'validator' | 'inferred';
}

export const scalarTypes: ReadonlyMap<unknown, ScalarType> = new Map<unknown, ScalarType>([
  [Boolean, 'boolean'],
  [Number, 'number'],
  [String, 'string'],
]);

/**
 * Finds a property's type in the metadata that TypeScript emits (`emitDecoratorMetadata`), its validators or its
 * default. TypeScript emits `Object` for `port = 80` and for a union, and esbuild, which tsx uses, emits nothing.
 */
export function propertyType(prototype: object, name: string): PropertyType {
  const designed: unknown = Reflect.getMetadata('design:type', prototype, name);
  const validated = validatedType(prototype, name);
  if (designed !== undefined && designed !== Object) {
    // The validator would reject what a conversion to the other type returns.
    const isContradicted = validated !== undefined && validated !== designed;
    return { type: designed, source: isContradicted ? 'inferred' : 'metadata' };
  }
  const [initial, given] = [defaultsOf(prototype)[name], keysOf(prototype).get(name)?.default];
  const sample = [initial, given].find((each) => each !== undefined && typeof each !== 'object');
  const sampled: unknown = sample === undefined ? undefined : Object(sample).constructor;
  // `@ValidateIf` is how a class allows a union, such as a string or a number.
  const mayBeUnion =
    isConditional(prototype, name) && (validated === String || (sampled ?? validated) !== validated);
  if (validated !== undefined && !mayBeUnion) return { type: validated, source: 'validator' };
  const type = sampled ?? validated ?? designed ?? (isInstanceOfClass(given) ? given.constructor : undefined);
  return { type, source: 'inferred' };
}

const typesOfRules: ReadonlyMap<string | undefined, unknown> = new Map<string, unknown>([
  ['isBoolean', Boolean],
  ...['isInt', 'isNumber', 'min', 'max', 'isPositive', 'isNegative', 'isDivisibleBy'].map(
    (rule) => [rule, Number] as const,
  ),
  ...['isString', 'isPort', 'isNumberString', 'isBooleanString', 'matches', 'minLength'].map(
    (rule) => [rule, String] as const,
  ),
]);

/** The type that a property's validators require, if any. */
export function validatedType(prototype: object, name: string): unknown {
  const rules = rulesOf(prototype.constructor).filter(
    ({ propertyName, each }) => propertyName === name && each !== true,
  );
  return rules.map((rule) => typesOfRules.get(rule.name)).find((type) => type !== undefined);
}

function isConditional(prototype: object, name: string): boolean {
  return rulesOf(prototype.constructor).some(
    (rule) =>
      rule.propertyName === name && rule.type === 'conditionalValidation' && rule.name !== 'isOptional',
  );
}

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
  return Object.prototype.toString.call(value) === '[object Object]';
}
