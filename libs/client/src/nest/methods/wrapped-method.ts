import { InvalidArgumentError } from '../../base/errors.js';
import { isEventStream } from './event-stream.js';
import { type MarkedParameters, markedParameters } from './marked-parameters.js';
import { rejectStandardDecorator } from '../module/option-checks.js';

/** The type of method that the asynchronous decorators accept. */
export type AsyncMethod = (...args: never[]) => Promise<unknown>;

/** A type check for methods that may be skipped: they must allow undefined as the result. */
export type Skippable<M> = M extends (...args: never) => Promise<infer R>
  ? undefined extends R
    ? unknown
    : { readonly 'it may be skipped: declare Promise<… | undefined>, or throw instead of skipping': never }
  : unknown;

/** One call of a wrapped method. */
export interface MethodCall {
  /** The `this` of the call. An empty object when the method was called without its object. */
  readonly instance: object;
  readonly args: readonly unknown[];
  /** Calls the original method, with values for the marked parameters. */
  proceed(parameters?: MarkedParameters): Promise<unknown>;
}

/** The decorated method. */
export interface MethodSite {
  /** `Class.method`, for messages. */
  readonly title: string;
  readonly parameters: readonly (readonly [index: number, mark: keyof MarkedParameters])[];
  /** True for an `@Sse` route. That decorator may be applied later than ours. */
  isEventStream(): boolean;
  /** The function that the class has after all its decorators. */
  outermost(): object;
}

const wrappedKey = Symbol.for('@conclave/client/nest/wrapped');

type AnyMethod = (...args: unknown[]) => unknown;

const originals = new WeakMap<object, AnyMethod>();

/**
 * Replaces a method by a wrapper that decides whether and how the original is called. This happens when the
 * decorator runs, because other decorators, and frameworks that read their metadata, keep the function that
 * they find. So the wrapper gets all metadata of the original, its name, and its length without trailing marked
 * parameters.
 *
 * @throws InvalidArgumentError when it is no method, or is declared to return something other than a promise.
 */
export function wrapMethod(
  decorator: string,
  target: object,
  key: string | symbol,
  descriptor: PropertyDescriptor | undefined,
  around: (call: MethodCall, site: MethodSite) => Promise<unknown>,
): AnyMethod {
  rejectStandardDecorator(decorator, key);
  const original = descriptor?.value as AnyMethod | undefined;
  const title = titleOf(target, key);
  if (typeof original !== 'function' || descriptor === undefined)
    throw new InvalidArgumentError(`${decorator} on ${title}: it belongs on a method`);
  refuseSync(decorator, title, original, Reflect.getMetadata('design:returntype', target, key));
  const site: MethodSite = {
    title,
    parameters: markedParameters(target, key),
    isEventStream: () => isEventStream(site.outermost()),
    // Reading an accessor on the prototype could bind the method to the prototype.
    outermost: () => (Reflect.getOwnPropertyDescriptor(target, key)?.value as object | undefined) ?? wrapper,
  };
  // The wrapper is async, so that every failure before the method becomes a rejection.
  const wrapper = async function (this: unknown, ...args: unknown[]): Promise<unknown> {
    const proceed = async (values?: MarkedParameters): Promise<unknown> =>
      original.apply(this, values === undefined ? args : filled(args, site, values));
    return around({ instance: Object(this) as object, args, proceed }, site);
  };
  copyIdentity(original, wrapper, site);
  descriptor.value = wrapper;
  originals.set(wrapper, original);
  Reflect.defineMetadata(wrappedKey, true, target);
  return asMethodOf(target, key, wrapper);
}

/** True for the prototype of a class that has or inherits a method of {@link wrapMethod}. */
export function hasWrappedMethod(prototype: unknown): boolean {
  return typeof prototype === 'object' && prototype !== null && Reflect.hasMetadata(wrappedKey, prototype);
}

/** The SDK's wrappers from this function downward, until the first function that is not one of them. */
export function ownWrappersOf(method: object): ReadonlySet<object> {
  const original = originals.get(method);
  return new Set(original === undefined ? [] : [method, ...ownWrappersOf(original)]);
}

/** True when a parameter of the method gets one of these values. */
export function hasMark({ parameters }: MethodSite, ...marks: readonly (keyof MarkedParameters)[]): boolean {
  return parameters.some(([, mark]) => marks.includes(mark));
}

/** `Class.method`. */
export function titleOf(target: object, key: string | symbol): string {
  return `${typeof target === 'function' ? target.name : target.constructor.name}.${String(key)}`;
}

/**
 * Refuses methods that are declared to return something other than a promise. A method without a declared
 * result cannot be checked and is accepted.
 */
function refuseSync(decorator: string, title: string, original: AnyMethod, declared: unknown): void {
  if (typeof declared !== 'function' || declared === Promise || declared === Object) return;
  if (Object.prototype.toString.call(original) === '[object AsyncFunction]') return;
  throw new InvalidArgumentError(
    `${decorator} on ${title}: it returns ${declared.name}, and the caller would get a promise of it: make the method async`,
  );
}

function filled(args: readonly unknown[], site: MethodSite, values: MarkedParameters): unknown[] {
  const all = [...args];
  for (const [index, mark] of site.parameters) {
    if (mark in values) all[index] = merged(all[index], values[mark]);
  }
  return all;
}

/** A signal from the caller, or from another decorator, is combined with the new one. */
function merged(given: unknown, value: unknown): unknown {
  if (!(given instanceof AbortSignal) || !(value instanceof AbortSignal)) return value;
  return AbortSignal.any([given, value]);
}

function copyIdentity(from: AnyMethod, to: object, { parameters }: MethodSite): void {
  // Libraries such as Bull choose their calling convention by the length, and pass no marked parameter.
  const marked = new Set(parameters.map(([index]) => index));
  let { length } = from;
  while (marked.has(length - 1)) length -= 1;
  Object.defineProperty(to, 'name', { value: from.name, configurable: true });
  Object.defineProperty(to, 'length', { value: length, configurable: true });
  copyMetadata(from, to);
}

/** Copies the metadata that `to` lacks. */
export function copyMetadata(
  from: object,
  to: object,
  keys: readonly unknown[] = Reflect.getMetadataKeys(from),
): void {
  for (const key of keys)
    if (!Reflect.hasMetadata(key, to)) Reflect.defineMetadata(key, Reflect.getMetadata(key, from), to);
}

const declarations = new WeakMap<object, readonly [target: object, name: string | symbol]>();

/**
 * Records the class and the name of a function, so that its registrations survive a decorator that replaces it.
 * {@link wrapMethod} does this for its result.
 */
export function asMethodOf<M extends object>(target: object, name: string | symbol, method: M): M {
  declarations.set(method, [target, name]);
  return method;
}

/** Sets the value that the explorer finds for the method under this key. */
export function setOnMethod(key: symbol, value: unknown, method: object): void {
  updateMetadata(key, method, () => value);
}

/** Adds an item to the list that the explorer finds for the method under this key. */
export function addToMethod<T>(key: symbol, item: T, method: object): void {
  updateMetadata(key, method, (known = []) => [...(known as readonly T[]), item]);
}

function updateMetadata(key: symbol, method: object, update: (known: unknown) => unknown): void {
  Reflect.defineMetadata(key, update(Reflect.getMetadata(key, method)), method);
  const declaration = declarations.get(method);
  if (declaration !== undefined)
    Reflect.defineMetadata(key, update(Reflect.getOwnMetadata(key, ...declaration)), ...declaration);
}
