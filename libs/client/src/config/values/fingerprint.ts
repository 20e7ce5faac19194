import { inspect } from 'node:util';
import { builtInContent, hidesContent, isPlainObject } from './object-kinds.js';

/** A primitive, an object that stands for its identity, or a list of fingerprints. */
export type Fingerprint = unknown;

/** What represents content that cannot be read, such as a private field or a closure. */
export interface Origin {
  /** The fingerprint of the values from which such an object was converted. */
  readonly inputs: (hidden: object) => Fingerprint;
  /** The results of `parse` functions, whose inputs are known exactly. */
  readonly parsed?: ReadonlyMap<unknown, Origin>;
}

/** A deeper graph belongs to a client or a pool, and is no data. */
const depthMax = 200;
const cycle = Symbol('cycle');

/** An object keeps its first fingerprint, so what the application later does to it never looks like a release. */
const known = new WeakMap<object, Fingerprint>();

/** Describes a value by its content and order. Without an origin, hidden content is compared by identity. */
export function fingerprintOf(value: unknown, origin?: Origin): Fingerprint {
  return describe(value, origin, []);
}

export function setFingerprint(value: object, fingerprint: Fingerprint): void {
  known.set(value, fingerprint);
}

export function isSameFingerprint(a: Fingerprint, b: Fingerprint): boolean {
  if (Object.is(a, b)) return true;
  if (!Array.isArray(a) || !Array.isArray(b)) return false;
  return a.length === b.length && a.every((part, at) => isSameFingerprint(part, b[at]));
}

/** @param path tells apart two hidden objects that come from the same inputs. */
function describe(value: unknown, outer: Origin | undefined, path: PropertyKey[]): Fingerprint {
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return value;
  if (known.has(value)) return known.get(value);
  const origin = outer?.parsed?.get(value) ?? outer;
  const members = path.length < depthMax ? membersOf(value) : undefined;
  known.set(value, cycle);
  const content = members?.flatMap(([key, member]) => {
    path.push(key);
    const part = describe(member, origin, path);
    path.pop();
    return [key, part];
  });
  const fingerprint = [typeOf(value), content ?? (origin ? [[...path], origin.inputs(value)] : value)];
  known.set(value, fingerprint);
  return fingerprint;
}

function typeOf(value: object): unknown {
  if (typeof value === 'function') return 'function';
  return Array.isArray(value) ? 'array' : isPlainObject(value) ? 'object' : Object.getPrototypeOf(value);
}

/** Undefined if some of the content is hidden. */
function membersOf(value: object): readonly (readonly [PropertyKey, unknown])[] | undefined {
  try {
    if (hidesContent(value)) return undefined;
    const items = [...(builtInContent(value)?.entries() ?? [])];
    if (Array.isArray(value) || ArrayBuffer.isView(value)) return items;
    const keys = Reflect.ownKeys(value).filter((key) => !isRedaction(value, key));
    return [...items, ...keys.map((key) => [key, Reflect.get(value, key)] as const)];
  } catch {
    // A getter of the application has thrown.
    return undefined;
  }
}

/** `@Secret()` adds these two functions to every instance. */
function isRedaction(value: object, key: PropertyKey): boolean {
  return (
    (key === 'toJSON' || key === inspect.custom) && !Object.prototype.propertyIsEnumerable.call(value, key)
  );
}
