import {
  type Fingerprint,
  fingerprintOf,
  isSameFingerprint,
  type Origin,
  setFingerprint,
} from './fingerprint.js';
import { builtInContent, hidesContent } from './object-kinds.js';
import { membersOf, objectsIn } from './objects-in.js';

/** What went into the value of a config class. */
export interface Conversion {
  /** Identifies the class. */
  readonly owner: object;
  /** By property, before `parse` and validation. */
  readonly inputs: ReadonlyMap<string, Fingerprint>;
  /** The property of each result of a `parse` function. */
  readonly parsed: ReadonlyMap<unknown, string>;
}

/** Names the inputs from which a property was converted. Undefined if any of them may count. */
export type InputsOf = (property: string) => readonly string[] | undefined;

const conversions = new WeakMap<object, Conversion>();
const dependencies = new WeakMap<object, InputsOf>();

/**
 * For validators that know what each property depends on. Otherwise hidden content changes with every input of its
 * class, because a needless rebuild is harmless, and a pool that keeps an old password is not.
 */
export function declareInputs(value: object, inputsOf: InputsOf): void {
  dependencies.set(value, inputsOf);
}

/** Fingerprints the value of a config class. Call it before the application gets the value. */
export function recordConversion(value: object, conversion: Conversion): void {
  const { owner, inputs } = conversion;
  const originOf = (property: string, inputsOf?: InputsOf): Origin => {
    let found: Fingerprint;
    const names = (): readonly string[] => inputsOf?.(property) ?? [...inputs.keys()];
    return { inputs: () => (found ??= [owner, property, names().map((name) => [name, inputs.get(name)])]) };
  };
  const parsed = new Map(
    [...conversion.parsed].map(([result, property]) => [result, originOf(property, () => [property])]),
  );
  const members = Object.entries(value).map(([property, member]) => [
    property,
    fingerprintOf(member, { ...originOf(property, dependencies.get(value)), parsed }),
  ]);
  const hasMore = hidesContent(value) || builtInContent(value) !== undefined;
  setFingerprint(value, [Object.getPrototypeOf(value), members, hasMore && originOf('').inputs(value)]);
  conversions.set(value, conversion);
}

/** Whether two values of a class differ for a reader of these properties. Default: all, and their order. */
export function valuesDiffer<C extends object>(a: C, b: C, keys?: readonly (keyof C)[]): boolean {
  if (keys === undefined) return !isSameFingerprint(fingerprintOf(a), fingerprintOf(b));
  return keys.some((key) => !isSameFingerprint(propertyOf(a, key), propertyOf(b, key)));
}

/** The properties whose values differ. If only their order does, the result has those that have moved. */
export function keysThatDiffer<C extends object>(a: C, b: C): (keyof C)[] {
  const [before, after] = [Object.keys(a), Object.keys(b)];
  const keys = [...new Set([...before, ...after, ...changedInputs(a, b)])] as (keyof C)[];
  const changed = keys.filter((key) => valuesDiffer(a, b, [key]));
  return changed.length > 0 ? changed : (after.filter((key, at) => before[at] !== key) as (keyof C)[]);
}

/** The properties whose values differed before their conversion. */
export function changedInputs(a: object, b: object): readonly string[] {
  const [before, after] = [conversions.get(a)?.inputs, conversions.get(b)?.inputs];
  const names = new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])]);
  return [...names].filter((name) => !isSameFingerprint(before?.get(name), after?.get(name)));
}

/**
 * The fingerprint of what `pick` has returned. If that has hidden content, `pick` runs again. An object that both runs
 * return, such as a function from a table, is compared by identity. One that `pick` creates is compared by its inputs.
 */
export function fingerprintOfPart<C extends object>(
  value: C,
  part: unknown,
  pick: (value: C) => unknown,
): Fingerprint {
  let again: { readonly existing: ReadonlySet<unknown>; readonly inputs: Fingerprint } | undefined;
  const inputs = (hidden: object): Fingerprint => {
    if (again === undefined) {
      const { result, keys } = repeated(pick, value);
      const members = objectsIn(result)
        .keys()
        .flatMap(membersOf)
        .map(([, member]) => member);
      again = {
        existing: new Set([result, ...members]),
        inputs: keys?.map((key) => fingerprintOf(Reflect.get(value, key))) ?? fingerprintOf(value),
      };
    }
    return again.existing.has(hidden) ? hidden : again.inputs;
  };
  return fingerprintOf(part, { inputs });
}

/** The keys of the value that `pick` reads. Undefined if they are unknown. */
export function keysReadBy<C extends object>(
  pick: (value: C) => unknown,
  value: C,
): readonly PropertyKey[] | undefined {
  return repeated(pick, value).keys;
}

/** The property can be a getter of the class. */
function propertyOf<C extends object>(value: C, key: keyof C): Fingerprint {
  try {
    return fingerprintOfPart(value, value[key], (each) => each[key]);
  } catch {
    return fingerprintOf(value);
  }
}

/**
 * Runs `pick` again, and records the keys that it reads. They are undefined if they are unknown: a closure can read later,
 * and private fields cannot be read through a proxy.
 */
function repeated<C extends object>(
  pick: (value: C) => unknown,
  value: C,
): { readonly result: unknown; readonly keys: readonly PropertyKey[] | undefined } {
  const keys = new Set<PropertyKey>();
  const get = (target: C, key: PropertyKey, receiver: unknown): unknown => {
    if (Object.hasOwn(target, key)) keys.add(key);
    return Reflect.get(target, key, receiver);
  };
  try {
    const result = pick(new Proxy(value, { get }));
    return { result, keys: typeof result === 'function' || keys.size === 0 ? undefined : [...keys] };
  } catch {
    return { result: pick(value), keys: undefined };
  }
}
