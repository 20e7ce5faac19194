import {
  type ConfigTree,
  convertScalar,
  isScalar,
  type Scalar,
  type ScalarType,
} from '@conclave/config-model';
import {
  isInstanceOfClass,
  isOwnClass,
  isPlain,
  type PropertyType,
  propertyType,
  scalarTypes,
  validatedType,
} from './declared-types.js';
import { castsToBoolean, transformer } from './nested-classes.js';
import { itemsOf, memberAt, type PropertyPath } from './property-path.js';
import { warnOfUnknownType } from './type-warnings.js';

/** A stored value that its property has received although it does not have the property's type. */
export interface Mismatch {
  readonly path: PropertyPath;
  readonly type: ScalarType | 'bigint';
  readonly value: Scalar;
  /** True if the type may be a union, so that the value may be correct. */
  readonly isInferred: boolean;
}

const decimal = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const integer = /^[+-]?\d+$/;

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
    for (const [name, value] of Object.entries(members)) {
      const path = [...parent, { owner, name }];
      const converted = this.converted(value, owner, name, path);
      if (!Object.is(converted, value)) members[name] = converted;
      if (isInstanceOfClass(converted)) this.convert(converted, path);
      for (const [step, item] of itemsOf(converted))
        if (isInstanceOfClass(item)) this.convert(item, [...path, step]);
    }
  }

  private converted(value: unknown, owner: object, name: string, path: PropertyPath): unknown {
    const declared = propertyType(owner, name);
    if (declared.type === undefined) {
      const isConvertible = [Number, Boolean].some((type) => unambiguous(value, type) !== value);
      warnOfUnknownType(owner, name, value, isConvertible);
    }
    if (isPlain(value) && isOwnClass(declared.type))
      return transformer().plainToInstance(declared.type, value, { exposeDefaultValues: true });
    if (declared.type === BigInt && isScalar(value) && validatedType(owner, name) === undefined)
      return this.asBigInt(value, declared, path);
    const type = scalarTypes.get(declared.type);
    if (type === undefined || !isScalar(value)) return unambiguous(value, declared.type);
    const stored = memberAt(this.plain, path);
    if (declared.source === 'inferred') {
      const result = unambiguous(value, declared.type);
      if (typeof result !== type && result === stored)
        this.mismatches.push({ path, type, value, isInferred: true });
      return result;
    }
    // A number or boolean of another type that was not stored is the class's own choice.
    if (typeof value !== 'string' && typeof value !== type && value !== stored) return value;
    const isMiscast =
      isScalar(stored) && hasLostMeaning(value, stored, type, () => castsToBoolean(owner, name));
    const input = isMiscast ? stored : value;
    const result = convertScalar(input, type);
    // A validator rejects such a value itself, unless the class skips that validator on purpose.
    const isUnchecked = declared.source === 'metadata' || isMiscast;
    if (result === undefined && isUnchecked && stored !== undefined)
      this.mismatches.push({ path, type, value: input, isInferred: false });
    return result ?? unambiguous(value, declared.type);
  }

  private asBigInt(value: Scalar, { source }: PropertyType, path: PropertyPath): unknown {
    const result = Number.isSafeInteger(value) ? BigInt(value) : unambiguous(value, BigInt);
    if (source === 'metadata' && result === memberAt(this.plain, path))
      this.mismatches.push({ path, type: 'bigint', value, isInferred: false });
    return result;
  }
}

/** `@Type(() => Boolean)` turns `'off'` into true, and `@Type(() => Number)` turns `'many'` into NaN. */
function hasLostMeaning(value: Scalar, stored: Scalar, type: ScalarType, isCast: () => boolean): boolean {
  const meant = convertScalar(stored, type);
  if (type === 'number') return Number.isNaN(value) && meant === undefined;
  return type === 'boolean' && value === true && meant !== true && isCast();
}

/** Converts only text that can have no other meaning in a union, unlike `off` or `1` for a boolean. */
function unambiguous(value: unknown, type: unknown): unknown {
  if (typeof value !== 'string') return value;
  const text = value.trim();
  if (type === Number && decimal.test(text)) return Number(text);
  if (type === BigInt && integer.test(text)) return BigInt(text);
  if (type === Boolean && (text === 'true' || text === 'false')) return text === 'true';
  return value;
}
