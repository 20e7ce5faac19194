import { type OnApplicationBootstrap } from '@nestjs/common';
import { type ModulesContainer } from '@nestjs/core';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type Lifecycle } from './lifecycle.js';
import { logger } from './logger.js';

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

const slowStartMs = 60_000;

/** An application that serves requests but never becomes up would otherwise lose its jobs in silence. */
export function watchForSlowStart(clock: Clock, lifecycle: Lifecycle): Timer {
  return clock.setTimer(slowStartMs, () => {
    const remedy =
      lifecycle.awaits === 'bootstrap'
        ? 'if an onApplicationBootstrap hook never returns, do not await its work, or call client.markUp() in it'
        : "call client.markUp(), because start.up is 'manual'";
    logger.warn(
      `the application is still starting after ${slowStartMs / 1_000} s, so its jobs, change handlers and health checks have not begun; ${remedy}`,
    );
  });
}
