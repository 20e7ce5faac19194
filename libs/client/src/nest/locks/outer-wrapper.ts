import { inMicrotask } from '../../base/runtime.js';
import { type DeclaredMethod, declaredMethods, metadataOf } from '../methods/declared-methods.js';
import { addToMethod, copyMetadata, ownWrappersOf } from '../methods/wrapped-method.js';
import { shared } from '../module/application-registry.js';
import { type LockSite, OuterCall } from './outer-call.js';

type Method = (...args: unknown[]) => unknown;

const key = Symbol.for('@conclave/client/nest/lock-sites');

/** The functions and getters that this file has installed. */
const installed = shared('outer-wrappers', new WeakSet<object>());

/**
 * Wraps the method once all its decorators have been applied. A class is defined synchronously, and Nest creates
 * instances asynchronously, so a microtask comes between the two, also for a lazy module.
 *
 * @param wrapper the function of `@WithLock`, which is also its {@link LockSite}.
 */
export function wrapWhenDecorated(owner: object, name: string | symbol, wrapper: object): void {
  addToMethod<LockSite>(key, wrapper, wrapper);
  inMicrotask(() => wrapOutermost({ owner, name }));
}

/** Also covers the methods that a mixin has copied, or that a subclass has decorated again. */
export function wrapLockedMethods(prototypes: Iterable<object>): void {
  for (const prototype of prototypes) for (const method of declaredMethods(prototype)) wrapOutermost(method);
}

function wrapOutermost(method: DeclaredMethod<string | symbol>): void {
  const sites = metadataOf(key, method) as readonly LockSite[] | undefined;
  if (sites !== undefined) wrapProperty(method.owner, method.name, sites);
}

function wrapProperty(owner: object, name: string | symbol, sites: readonly LockSite[]): void {
  const { value, get } = (Reflect.getOwnPropertyDescriptor(owner, name) ?? {}) as {
    readonly value?: unknown;
    readonly get?: () => unknown;
  };
  if (typeof value === 'function') Reflect.defineProperty(owner, name, { value: wrapped(value, sites) });
  if (get === undefined || installed.has(get)) return;
  const getWrapped = function (this: object): unknown {
    const method = get.call(this);
    // A decorator that binds the method stores it on the instance.
    if (this !== owner) wrapProperty(this, name, sites);
    return wrapped(method, sites);
  };
  installed.add(getWrapped);
  Reflect.defineProperty(owner, name, { get: getWrapped });
}

const wrappers = new WeakMap<object, Method>();

/** A proxy keeps the function's name, length and properties. The SDK's own decorators need none. */
function wrapped(method: unknown, sites: readonly LockSite[]): unknown {
  if (typeof method !== 'function' || installed.has(method)) return method;
  if (new Set(sites).isSubsetOf(ownWrappersOf(method))) return method;
  const known = wrappers.get(method);
  if (known !== undefined) return known;
  const wrapper = new Proxy(method as Method, {
    apply: (target, instance: unknown, args: unknown[]) =>
      new OuterCall(target, sites, { instance, args }).run(() => target.apply(instance, args)),
  });
  copyMetadata(method, wrapper);
  installed.add(wrapper);
  wrappers.set(method, wrapper);
  return wrapper;
}
