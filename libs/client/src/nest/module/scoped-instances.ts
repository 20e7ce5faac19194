import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { hasWrappedMethod } from '../methods/wrapped-method.js';
import { bindInstance } from './application-registry.js';
import { type Connections } from './connections.js';
import { type ProviderWrapper } from './registrations.js';

const cloneMethods = ['cloneStaticInstance', 'cloneTransientInstance'];

/** The providers that have been observed, or need not be. */
const seen = new WeakSet<ProviderWrapper>();
const observed = new WeakSet<ProviderWrapper>();

/**
 * Records the application of each instance that Nest creates for a request or for `resolve()`. The container keeps
 * those in weak maps, which cannot be searched. Classes without the SDK's decorators are left alone.
 */
export function bindScopedInstances(wrappers: readonly ProviderWrapper[], connections: Connections): void {
  for (const wrapper of wrappers) {
    if (seen.has(wrapper) || !hasWrappedMethod(wrapper.metatype?.prototype)) continue;
    seen.add(wrapper);
    observed.add(wrapper);
    for (const method of cloneMethods) {
      if (!(method in wrapper)) continue;
      const createHost = Reflect.get(wrapper, method) as (...args: unknown[]) => { instance: unknown };
      Reflect.set(wrapper, method, (...args: unknown[]) =>
        observe(createHost.apply(wrapper, args), connections),
      );
    }
  }
}

/** Call it once Nest knows the scopes. It restores the providers that have only one instance. */
export function releaseSingletons(wrappers: readonly ProviderWrapper[]): void {
  for (const wrapper of wrappers.filter((each) => observed.delete(each))) {
    if (wrapper.isTransient || !wrapper.isDependencyTreeStatic())
      checkPrivateParts(
        '@nestjs/core',
        missingMembers(wrapper, ...cloneMethods),
        'the decorators of scoped providers work only while one application runs in the process',
      );
    else for (const method of cloneMethods) Reflect.deleteProperty(wrapper, method);
  }
}

/** Nest assigns the instance to its host after the constructor has run. */
function observe<H extends { instance: unknown }>(host: H, connections: Connections): H {
  let current: unknown;
  const set = (instance: unknown): void => {
    current = instance;
    if (typeof instance === 'object' && instance !== null) bindInstance(instance, connections);
  };
  set(host.instance);
  return Object.defineProperty(host, 'instance', { get: () => current, set });
}
