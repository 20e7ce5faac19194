import { logger } from '../module/logger.js';
import { keysOf } from './property-options.js';
import { secretsOf } from './secrets.js';
import { rulesOf } from './validation-rules.js';

/** The function `plainToInstance` of class-transformer. */
export type PlainToInstance = (
  type: new () => object,
  plain: object,
  options: { readonly exposeDefaultValues: boolean },
) => object;

const number = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const integer = /^[+-]?\d+$/;

/**
 * Converts texts to the declared types of the properties, because properties files, environment variables and
 * plain keys contain only text. A text that does not fit stays as it is, and the validators report it. Plain
 * objects become instances of the declared class. Members that are instances of classes are converted too.
 *
 * The types come from the metadata that TypeScript emits for decorated properties (`emitDecoratorMetadata`),
 * and from initializers, defaults and validators.
 */
export function convertByDeclaration(instance: object, plainToInstance: PlainToInstance): void {
  const members = instance as Record<string, unknown>;
  const prototype = Object.getPrototypeOf(instance) as object;
  for (const [name, value] of Object.entries(members)) {
    const declared = declaredType(prototype, name);
    if (declared === undefined) warnOfUnknownType(prototype, name, value);
    const converted = convertedTo(declared, value, plainToInstance);
    if (converted !== value) members[name] = converted;
    for (const part of Array.isArray(converted) ? (converted as unknown[]) : [converted]) {
      if (isInstanceOfClass(part)) convertByDeclaration(part, plainToInstance);
    }
  }
}

/** TypeScript emits no type for `port = 80`, and esbuild, which tsx uses, emits none at all. */
function declaredType(prototype: object, name: string): unknown {
  const declared: unknown = Reflect.getMetadata('design:type', prototype, name);
  if (declared !== undefined && declared !== Object) return declared;
  const [initial, given] = [defaultsOf(prototype)[name], keysOf(prototype).get(name)?.default];
  const sample = [initial, given].find((each) => each !== undefined && typeof each !== 'object');
  if (sample !== undefined) return Object(sample).constructor;
  return (
    validatedType(prototype, name) ?? declared ?? (isInstanceOfClass(given) ? given.constructor : undefined)
  );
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

function validatedType(prototype: object, name: string): unknown {
  const rules = rulesOf(prototype.constructor).filter(
    ({ propertyName, each }) => propertyName === name && each !== true,
  );
  return rules.map((rule) => typesOfRules.get(rule.name)).find((type) => type !== undefined);
}

const warned = new WeakMap<object, ReadonlySet<string>>();

/** Only for a value that metadata could have changed. It cannot be an error, because the property may be a string. */
function warnOfUnknownType(prototype: object, name: string, value: unknown): void {
  if (defaultsOf(prototype)[name] !== undefined || warned.get(prototype)?.has(name) === true) return;
  const rules = rulesOf(prototype.constructor).filter(({ propertyName }) => propertyName === name);
  const isNested = isPlain(value) && rules.some(({ type }) => type === 'nestedValidation');
  const isDecorated = (rules.length > 0 || keysOf(prototype).has(name)) && !secretsOf(prototype).has(name);
  const isConvertible =
    typeof value === 'string' && (number.test(value.trim()) || /^\s*(true|false)\s*$/.test(value));
  if (!isNested && !(isDecorated && isConvertible)) return;
  warned.set(prototype, new Set([...(warned.get(prototype) ?? []), name]));
  const effect = isNested
    ? 'is neither converted nor validated; add @Type(() => ItsClass)'
    : 'stays a string; add a default, or @IsBoolean(), @IsNumber() or @IsString()';
  logger.warn(
    `${prototype.constructor.name}.${name} was compiled without decorator metadata, as by tsx or esbuild, so its value ${effect} (type-unknown)`,
  );
}

const defaults = new WeakMap<object, Readonly<Record<string, unknown>>>();

/** The initial values of the properties. */
export function defaultsOf(prototype: object): Readonly<Record<string, unknown>> {
  let found = defaults.get(prototype);
  if (found === undefined) {
    found = new (prototype.constructor as new () => Record<string, unknown>)();
    defaults.set(prototype, found);
  }
  return found;
}

function convertedTo(declared: unknown, value: unknown, plainToInstance: PlainToInstance): unknown {
  if (typeof value === 'string') {
    const text = value.trim();
    if (declared === Number && number.test(text)) return Number(text);
    if (declared === BigInt && integer.test(text)) return BigInt(text);
    if (declared === Boolean && (text === 'true' || text === 'false')) return text === 'true';
    return value;
  }
  if (isPlain(value) && isOwnClass(declared)) {
    return plainToInstance(declared, value, { exposeDefaultValues: true });
  }
  return value;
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
