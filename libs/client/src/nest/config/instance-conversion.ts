import { booleanSpellings, type ConfigTree, isScalar } from '@conclave/config-model';
import { defaultsOf, isInstanceOfClass, isOwnClass, isPlain } from './declared-types.js';
import { defaultOf } from './nested-classes.js';
import { itemsOf, memberAt, type PropertyPath } from './property-path.js';
import { isCollectionType, propertyType, typeOfDefault, type ValueType } from './property-type.js';
import { asScalar, asUnionMember, isScalarType } from './scalar-conversion.js';
import { transformer, transformerDecorators } from './transformer-decorators.js';
import { isCondition, rulesOf } from './validation-rules.js';
import { type Violation } from './violations.js';

type Type = new () => object;

/** A stored value that does not have its declared type. The message omits the value, which may be a secret. */
export interface Mismatch extends Violation {
  readonly type: unknown;
}

const typeNames = new Map<unknown, string>([
  [Boolean, `a boolean (${booleanSpellings.join(', ')})`],
  [Number, 'a number'],
  [BigInt, 'a bigint'],
  [String, 'a string'],
  [Array, 'a list'],
  [Set, 'a list'],
  [Map, 'an object'],
  [Object, 'an object'],
]);

/** Completes the words "must be". */
export function expectedValue(type: unknown): string {
  return typeNames.get(type) ?? `an object of the class ${(type as Type).name}`;
}

/**
 * Converts the members of an instance to the types of their properties, because properties files, environment
 * variables and plain keys contain only text. It runs after class-transformer, so a `@Transform` gets the stored value.
 */
export class InstanceConversion {
  readonly mismatches: Mismatch[] = [];

  /** @param plain the input of class-transformer. */
  constructor(private readonly plain: ConfigTree) {}

  /** Plain objects become instances of the declared class. Members that are instances of classes are converted too. */
  convert(instance: object, parent: PropertyPath = []): void {
    const members = instance as Record<string, unknown>;
    const owner = Object.getPrototypeOf(instance) as object;
    for (const [name, value] of [...this.setterInputs(instance, parent), ...Object.entries(members)]) {
      const path = [...parent, { owner, name }];
      const converted = this.ofProperty(value, owner.constructor as Type, name, path);
      if (!Object.is(converted, value)) members[name] = converted;
      if (isInstanceOfClass(converted)) this.convert(converted, path);
      for (const [step, item] of itemsOf(converted))
        if (isInstanceOfClass(item)) this.convert(item, [...path, step]);
    }
  }

  /** A setter has received the stored value, and gets the converted one next. */
  private setterInputs(instance: object, path: PropertyPath): readonly [string, unknown][] {
    const stored = memberAt(this.plain, path);
    return Object.entries(isPlain(stored) ? stored : {}).filter(
      ([name, value]) =>
        isScalar(value) &&
        hasSetter(instance, name) &&
        !transformerDecorators(instance.constructor as Type, name).hasTransform,
    );
  }

  private ofProperty(value: unknown, owner: Type, name: string, path: PropertyPath): unknown {
    const declared = propertyType(owner, name);
    const stored = memberAt(this.plain, path);
    if (value === undefined || declared === undefined) return value;
    if (value === null) {
      const isOptional = (defaultOf(owner, name) ?? null) === null || rulesOf(owner, name).some(isCondition);
      return isOptional || stored !== null ? value : this.rejected(value, declared, path);
    }
    // The class's own value needs no check. Its text can come from a variable, as in `port = process.env.PORT`.
    if (stored === undefined)
      return isScalar(value) && isScalarType(declared.type) && declared.source === 'annotation'
        ? (asScalar(value, declared.type) ?? value)
        : asUnionMember(value, declared.type);
    const { hasTransform, cast } = transformerDecorators(owner, name);
    if (!hasTransform) return this.converted(withoutCast(value, stored, cast), declared, path);
    const isMiscast = cast === Boolean && value === true && asScalar(stored, Boolean) !== true;
    if (isMiscast && declared.source !== 'union') return this.converted(stored, declared, path);
    // A number, boolean or instance that a transform has created is the class's own choice.
    const isCreated = value !== stored && (typeof value === 'number' || typeof value === 'boolean');
    const isChosen = isInstanceOfClass(value) || (isCreated && !Number.isNaN(value));
    return isChosen ? value : this.converted(value, declared, path);
  }

  /** Converts one value, and records its mismatches. */
  converted(value: unknown, declared: ValueType | undefined, path: PropertyPath): unknown {
    if (declared === undefined) return value;
    const { type, source, mayBeList } = declared;
    if (mayBeList === true && Array.isArray(value))
      return this.asCollection(value, { type: Array, source, items: { type, source } }, path);
    if (isScalarType(type)) return this.asScalar(value, declared, path);
    if (isCollectionType(type)) return this.asCollection(value, declared, path);
    if (type === Object) return this.asObject(value, declared, path);
    if (isPlain(value) && isOwnClass(type)) return asInstance(value, type, source);
    const isValid =
      value instanceof Date
        ? type === Date && !Number.isNaN(value.getTime())
        : value instanceof (type as Type) || (isOwnClass(type) && isInstanceOfClass(value));
    return isValid ? value : this.rejected(value, declared, path);
  }

  private asScalar(value: unknown, declared: ValueType, path: PropertyPath): unknown {
    const { type, source } = declared;
    if (source === 'union') return asUnionMember(value, type);
    const stored = memberAt(this.plain, path);
    const result = asScalar(value, type);
    // `@Type(() => Number)` and a `@Transform` that calls `Number` turn `'many'` into NaN.
    const isLost = Number.isNaN(result) && !Number.isNaN(stored);
    return result === undefined || isLost ? this.rejected(value, declared, path) : result;
  }

  private asCollection(value: unknown, declared: ValueType, path: PropertyPath): unknown {
    const { type, items } = declared;
    const entries = type === Map ? this.mapEntries(value, path) : listEntries(value);
    if (entries === undefined) return this.rejected(value, declared, path);
    const owner = type === Map ? Map.prototype : undefined;
    const converted = entries.map(
      ([key, item]) => [key, this.converted(item, items, [...path, { owner, name: String(key) }])] as const,
    );
    if (type === Map) return new Map(converted);
    const list = converted.map(([, item]) => item);
    return type === Set ? new Set(list) : list;
  }

  /**
   * class-transformer empties a `Map` that it copies. Without an annotation, it also takes the whole object for one item
   * of the class in `@Type`.
   */
  private mapEntries(value: unknown, path: PropertyPath): readonly [unknown, unknown][] | undefined {
    const stored = memberAt(this.plain, path);
    const isCopy = stored instanceof Map && value instanceof Map && value.values().every(isUndefined);
    const source = isCopy || (isPlain(stored) && isInstanceOfClass(value)) ? stored : value;
    return source instanceof Map ? [...source] : isPlain(source) ? Object.entries(source) : undefined;
  }

  private asObject(value: unknown, declared: ValueType, path: PropertyPath): unknown {
    if (!isPlain(value)) return isInstanceOfClass(value) ? value : this.rejected(value, declared, path);
    const { members } = declared;
    if (members === undefined) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, member]: [string, unknown]) => {
        const initial: unknown = Object.hasOwn(members, name) ? Reflect.get(members, name) : undefined;
        const below = [...path, { owner: Object.prototype, name }];
        return [name, member === initial ? member : this.converted(member, typeOfDefault(initial), below)];
      }),
    );
  }

  /** Records a mismatch, unless the class allows other types, and returns the value. */
  private rejected(value: unknown, { type, source }: ValueType, path: PropertyPath): unknown {
    if (source === 'union' || source === 'conditional') return value;
    const remedy = typeNames.has(type) ? '' : ', or be converted to one by parse or @Transform';
    const hint = source === 'default' ? ' like its default; declare a union with @IsIn or @ValidateIf' : '';
    this.mismatches.push({ path, type, message: `must be ${expectedValue(type)}${remedy}${hint}` });
    return value;
  }
}

/**
 * `@Type(() => Boolean)` turns `'off'` into true, and `@Type(() => String)` turns an object into text. The stored value
 * is converted instead.
 */
function withoutCast(value: unknown, stored: unknown, cast: unknown): unknown {
  if (Array.isArray(stored)) return cast === Boolean || cast === String || cast === Number ? stored : value;
  if (cast === Boolean) return stored === '' ? value : stored;
  return (cast === String || cast === Number) && !isScalar(stored) ? stored : value;
}

/** An initializer whose constructor needs arguments cannot be created again, so the caller merges the value over it. */
function asInstance(value: object, type: Type, source: ValueType['source']): object {
  if (source !== 'annotation' && !isInstanceOfClass(defaultsOf(type.prototype as object))) return value;
  return transformer().plainToInstance(type, value, { exposeDefaultValues: true });
}

function listEntries(value: unknown): readonly [unknown, unknown][] | undefined {
  return Array.isArray(value) || value instanceof Set
    ? [...[...(value as Iterable<unknown>)].entries()]
    : undefined;
}

function isUndefined(value: unknown): boolean {
  return value === undefined;
}

function hasSetter(object: object | null, name: string): boolean {
  if (object === null) return false;
  const descriptor = Object.getOwnPropertyDescriptor(object, name);
  return descriptor === undefined
    ? hasSetter(Object.getPrototypeOf(object) as object | null, name)
    : descriptor.set !== undefined;
}
