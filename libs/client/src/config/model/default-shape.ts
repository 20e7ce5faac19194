import {
  booleanSpellings,
  type ConfigTree,
  type ConfigValue,
  convertScalar,
  type DeclaredKey,
  isScalar,
  isTree,
  mostDepth,
  sameValue,
  type Scalar,
  type ScalarType,
  valueAt,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { isPlainObject } from '../values/object-kinds.js';
import { type ConfigValidation } from './config-class.js';

const expectedScalars: Readonly<Record<ScalarType, string>> = {
  boolean: `a boolean (${booleanSpellings.join(', ')})`,
  number: 'a number',
  string: 'a string',
};

/**
 * Copies default values, each of which declares the type of its key.
 *
 * @param name begins the error message.
 * @throws InvalidArgumentError for a default that declares no type.
 */
export function checkedDefaults(name: string, defaults: unknown): ConfigTree {
  const reject = (problem: string): never => {
    throw new InvalidArgumentError(
      `${name}: ${problem}; use strings, finite numbers, booleans, lists and objects of these, or pass a schema instead, such as one of Zod`,
    );
  };
  const copyOf = (value: unknown, path: string, depth: number): ConfigValue => {
    if (depth > mostDepth) return reject('the defaults are nested too deeply, or contain themselves');
    if (isScalar(value) && (typeof value !== 'number' || Number.isFinite(value))) return value;
    if (Array.isArray(value)) {
      const items = Array.from(value, (item, at) => copyOf(item, `${path}[${at}]`, depth + 1));
      return hasOneType(items) ? items : reject(`the default items of ${path} have different types`);
    }
    if (!hasMembers(value)) return reject(`the default of ${path} declares no type that a release can have`);
    const members = Object.entries(value);
    return Object.fromEntries(
      members.map(([key, member]) => [key, copyOf(member, below(path, key), depth + 1)]),
    );
  };
  if (!hasMembers(defaults)) reject('the second argument must be an object with at least one default value');
  return copyOf(defaults, '', 0) as ConfigTree;
}

function hasMembers(value: unknown): value is object {
  return typeof value === 'object' && value !== null && isPlainObject(value) && Object.keys(value).length > 0;
}

function hasOneType(items: readonly ConfigValue[]): boolean {
  const conversion = new Conversion();
  return sameValue(conversion.ofList(items, items, ''), items) && conversion.violations.length === 0;
}

/** The path of a member in a document. A name with dots is a path itself. */
export function pathOfName(name: string): string {
  return name.replaceAll('\\', '\\\\');
}

function below(parent: string, name: string): string {
  return parent === '' ? pathOfName(name) : `${parent}.${pathOfName(name)}`;
}

/** One key for each leaf. A list is a leaf. */
export function keysOfDefaults(defaults: ConfigTree, parent = ''): readonly DeclaredKey[] {
  return Object.entries(defaults).flatMap(([name, value]) => {
    const path = below(parent, name);
    if (isTree(value)) return keysOfDefaults(value, path);
    return { path, type: Array.isArray(value) ? 'array' : (typeof value as ScalarType), default: value };
  });
}

/**
 * Gives each leaf of the defaults its released value, converted to the leaf's type. Other keys are left out.
 *
 * @param values by the names of the defaults' first level.
 */
export function convertedLike(defaults: ConfigTree, values: ConfigTree): ConfigValidation<ConfigTree> {
  const conversion = new Conversion();
  const members = Object.entries(defaults).map(([name, sample]) => {
    const given = Object.hasOwn(values, name) ? values[name] : undefined;
    return [name, conversion.of(sample, given, pathOfName(name), false)] as const;
  });
  const { violations } = conversion;
  return violations.length > 0 ? { violations } : { value: Object.fromEntries(members) };
}

/** Converts values to the types of samples. Its violations quote no value, because that may be a secret. */
class Conversion {
  readonly violations: string[] = [];

  /** @param isInList a sample from a list gives an item only its type, and no default. */
  of(sample: ConfigValue, given: ConfigValue | undefined, path: string, isInList: boolean): ConfigValue {
    if (given === undefined) return isInList ? this.rejected(path, 'is missing') : sample;
    if (Array.isArray(sample)) return this.ofList(sample as readonly ConfigValue[], given, path);
    if (isTree(sample)) return this.ofObject(sample, given, path, isInList);
    const type = typeof (sample as Scalar) as ScalarType;
    // `.env` files write an unset variable as `PORT=`.
    if (given === '' && type !== 'string' && !isInList) return sample;
    return convertScalar(given, type) ?? this.rejected(path, `must be ${expectedScalars[type]}`);
  }

  ofList([sample]: readonly ConfigValue[], given: ConfigValue, path: string): ConfigValue {
    if (!Array.isArray(given)) return this.rejected(path, 'must be a list');
    const items = given as readonly ConfigValue[];
    return sample === undefined
      ? items
      : items.map((item, at) => this.of(sample, item, `${path}[${at}]`, true));
  }

  private ofObject(sample: ConfigTree, given: ConfigValue, path: string, isInList: boolean): ConfigValue {
    if (!isTree(given)) return this.rejected(path, 'must be an object');
    return Object.fromEntries(
      Object.entries(sample).map(([name, member]) => [
        name,
        this.of(member, valueAt(given, pathOfName(name)), below(path, name), isInList),
      ]),
    );
  }

  private rejected(path: string, problem: string): null {
    this.violations.push(`${path}: ${problem}`);
    return null;
  }
}
