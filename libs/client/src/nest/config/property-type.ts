import { isScalar } from '@conclave/config-model';
import { isPlain } from './declared-types.js';
import { defaultOf, nestedClassOf } from './nested-classes.js';
import { itemsOf } from './property-path.js';
import { transformerDecorators } from './transformer-decorators.js';
import { isValidateIf, rulesOf, type ValidationRule } from './validation-rules.js';

type Type = new () => object;

/** The type of a property, or of a member or item of its value. */
export interface ValueType {
  /** A constructor such as `Number`, `Set` or a nested class. `Object` means a plain object. */
  readonly type: unknown;
  /**
   * What declares the type. A `conditional` type comes from a validator that the class can skip. A `union` has this type
   * as only one of its members. Neither rejects a value.
   */
  readonly source: 'annotation' | 'validator' | 'default' | 'conditional' | 'union';
  /** The type of the items of a list, `Set` or `Map`. */
  readonly items?: ValueType | undefined;
  /** The default of a plain object, which shows the types of its members. */
  readonly members?: object;
  /** Only `@Type` declares the type, which does not show whether the property has one value or a list. */
  readonly mayBeList?: boolean;
}

const typesOfRules: ReadonlyMap<string | undefined, unknown> = new Map<string, unknown>([
  ['isBoolean', Boolean],
  ['isArray', Array],
  ...['isInt', 'isNumber', 'min', 'max', 'isPositive', 'isNegative', 'isDivisibleBy'].map(
    (rule) => [rule, Number] as const,
  ),
  ...['isString', 'isPort', 'isNumberString', 'isBooleanString', 'matches', 'minLength'].map(
    (rule) => [rule, String] as const,
  ),
]);

/** These rules list the allowed values, which can have several types. */
const listingRules: readonly (string | undefined)[] = ['isIn', 'isEnum'];

export function isCollectionType(type: unknown): boolean {
  return type === Array || type === Set || type === Map;
}

/**
 * Finds a property's type in the annotation that TypeScript emits (`emitDecoratorMetadata`), else in its validators and
 * `@Type`, else in its default. TypeScript emits `Object` for `port = 80` and for a union, and esbuild, which tsx uses,
 * emits nothing.
 */
export function propertyType(owner: Type, name: string): ValueType | undefined {
  const rules = rulesOf(owner, name);
  const ofItems = rules.filter(({ each }) => each === true);
  const ofWhole = rules.filter(({ each }) => each !== true);
  const { hasTransform, cast } = transformerDecorators(owner, name);
  const isConditional = rules.some(isValidateIf);
  const isUnion = hasTransform || isConditional || ofWhole.some(isListing);
  const byDefault = typeOfDefault(defaultOf(owner, name), isUnion);
  const byCast = cast === Object || cast === undefined ? undefined : validatorType(cast, isUnion);
  const mayBeList = byDefault === undefined || isUnion;
  const whole =
    typeOfAnnotation(owner, name) ??
    typeOfRules(ofWhole, byDefault, isConditional) ??
    (ofItems.length > 0 ? typeOfEach(byDefault, isConditional) : undefined) ??
    (byCast === undefined || isCollectionType(byDefault?.type) ? byDefault : { ...byCast, mayBeList });
  if (whole === undefined || !isCollectionType(whole.type)) return whole;
  const nested = nestedClassOf(owner, name);
  const items =
    typeOfRules(ofItems, byDefault?.items, isConditional) ??
    (nested === undefined ? undefined : validatorType(nested, isUnion)) ??
    (isCollectionType(cast) ? undefined : byCast) ??
    (ofItems.some(isListing) ? undefined : byDefault?.items);
  return { ...whole, items };
}

/** `null` and `undefined` declare nothing. */
export function typeOfDefault(value: unknown, isUnion = false): ValueType | undefined {
  if (value === undefined || value === null) return undefined;
  const type: unknown = isPlain(value) ? Object : (Object(value) as object).constructor;
  if (isUnion) return { type, source: 'union' };
  if (type === Object) return { type, source: 'default', members: value };
  const items = itemsOf(value).map(([, item]) => item);
  return { type, source: 'default', items: typeOfDefault(commonSample(items)) };
}

/** A value with the type that all of these have. For plain objects, that applies to each member. */
function commonSample(values: readonly unknown[]): unknown {
  const [first] = values;
  if (first === undefined) return undefined;
  if (values.every(Array.isArray)) return values.flat();
  if (!values.every(isPlain))
    return values.every((each) => isScalar(each) && typeof each === typeof first) ? first : undefined;
  const members = Map.groupBy(values.flatMap(Object.entries), ([name]: [string, unknown]) => name);
  return Object.fromEntries(
    [...members].map(([name, entries]) => [name, commonSample(entries.map(([, member]) => member))]),
  );
}

function typeOfAnnotation(owner: Type, name: string): ValueType | undefined {
  const type: unknown = Reflect.getMetadata('design:type', owner.prototype as object, name);
  return typeof type === 'function' && type !== Object ? { type, source: 'annotation' } : undefined;
}

function typeOfRules(
  rules: readonly ValidationRule[],
  byDefault: ValueType | undefined,
  isConditional: boolean,
): ValueType | undefined {
  const type = rules.map(({ name }) => typesOfRules.get(name)).find((each) => each !== undefined);
  if (type === undefined) return undefined;
  if (!isConditional) return { type, source: 'validator' };
  // `@ValidateIf` is how a class allows a union, such as a string or a number.
  const sampled = byDefault?.type ?? type;
  return type === String || sampled !== type
    ? { type: sampled, source: 'union' }
    : { type, source: 'conditional' };
}

/** A rule for each item declares a list, unless the default shows another collection, or a single value. */
function typeOfEach(byDefault: ValueType | undefined, isConditional: boolean): ValueType {
  const type = byDefault?.type ?? Array;
  if (isCollectionType(type) || type === Object) return validatorType(type, isConditional);
  return { type, source: 'union' };
}

function validatorType(type: unknown, isConditional: boolean): ValueType {
  return { type, source: isConditional ? 'conditional' : 'validator' };
}

function isListing({ name }: ValidationRule): boolean {
  return listingRules.includes(name);
}
