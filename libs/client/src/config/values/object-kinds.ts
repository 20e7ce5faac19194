import { Buffer } from 'node:buffer';
import { types } from 'node:util';

/** Recognizes objects of other realms too, such as those of a Jest test. */
export function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** What a built-in object holds outside of its properties, in order. Undefined for other objects. */
export function builtInContent(value: object): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value as unknown[];
  if (types.isSet(value)) return [...value];
  if (types.isMap(value)) return [...value].flat();
  if (types.isDate(value)) return [value.getTime()];
  if (types.isRegExp(value) || value instanceof URL || value instanceof URLSearchParams)
    return [value.toString()];
  if (ArrayBuffer.isView(value))
    return [Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1')];
  return undefined;
}

/** The classes of {@link builtInContent}. */
const builtInNames = /^(\w*Array|Buffer|DataView|Set|Map|Date|RegExp|URL|URLSearchParams)$/;
/** For older targets, compilers turn a private field into a call that takes `this`, as a WeakMap does. */
const privateState =
  /\.#|\[native code\]|(?<!assign|freeze|bind|call|apply|publicField\d*|define_?[pP]roperty)\(this[,)]/;
const hidingClasses = new WeakMap<object, boolean>();

/**
 * True if an object can have state that neither its properties nor {@link builtInContent} show. The language offers no
 * way to list private fields, so this reads the source of its classes. When in doubt, it returns true.
 */
export function hidesContent(value: object): boolean {
  if (typeof value === 'function') return true;
  if (isPlainObject(value)) return false;
  const isBuiltIn = builtInContent(value) !== undefined;
  const prototype = Object.getPrototypeOf(value) as object;
  const hides = hidingClasses.get(prototype) ?? classHides(prototype, isBuiltIn);
  hidingClasses.set(prototype, hides);
  return hides;
}

function classHides(prototype: object, isBuiltIn: boolean): boolean {
  const parent = Object.getPrototypeOf(prototype) as object | null;
  const type: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value;
  if (parent === null) return false;
  if (typeof type !== 'function') return true;
  if (isBuiltIn && builtInNames.test(type.name)) return false;
  return privateState.test(Function.prototype.toString.call(type)) || classHides(parent, isBuiltIn);
}
