import { hasWrappedMethod } from '../methods/wrapped-method.js';
import { bindInstance } from './application-registry.js';
import { type Connections } from './connections.js';
import { type ProviderWrapper } from './registrations.js';

const observed = new WeakSet<ProviderWrapper>();

/**
 * Records the application of each instance that Nest creates for a request or for `resolve()`. The container keeps
 * those in weak maps, which cannot be searched. Classes without the SDK's decorators are left alone.
 */
export function bindScopedInstances(wrappers: readonly ProviderWrapper[], connections: Connections): void {
  for (const wrapper of wrappers) {
    if (observed.has(wrapper) || !hasWrappedMethod(wrapper.metatype?.prototype)) continue;
    observed.add(wrapper);
    for (const method of ['cloneStaticInstance', 'cloneTransientInstance']) {
      const createHost = Reflect.get(wrapper, method) as (...args: unknown[]) => { instance: unknown };
      Reflect.set(wrapper, method, (...args: unknown[]) =>
        observe(createHost.apply(wrapper, args), connections),
      );
    }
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
