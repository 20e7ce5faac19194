import { type OnApplicationBootstrap } from '@nestjs/common';
import { type ModulesContainer } from '@nestjs/core';

/**
 * Calls back when every module's bootstrap has succeeded, for which Nest has no hook. It calls the hook of a module's
 * class after those of its providers, so counting these works in any order of the modules.
 */
export function afterBootstrap(modules: ModulesContainer, callback: () => void): void {
  const instances = [...modules.values()].flatMap(({ providers, metatype }) => {
    const wrapper = providers.get(metatype);
    return wrapper?.isDependencyTreeStatic() === true
      ? ((wrapper.instance as Partial<OnApplicationBootstrap> | null) ?? [])
      : [];
  });
  const awaited = new Set(instances.filter((instance) => Object.isExtensible(instance)));
  for (const instance of awaited) {
    const own = instance.onApplicationBootstrap?.bind(instance);
    const value = async (): Promise<void> => {
      await own?.();
      if (awaited.delete(instance) && awaited.size === 0) callback();
    };
    Object.defineProperty(instance, 'onApplicationBootstrap', { value, configurable: true, writable: true });
  }
}
