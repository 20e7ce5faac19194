import { type ModulesContainer, NestApplicationContext } from '@nestjs/core';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { type Clock } from '../../base/runtime.js';
import { type Lifecycle } from './lifecycle.js';
import { logger } from './logger.js';
import { type Context } from './shutdown-start.js';

const callbacks = new WeakMap<ModulesContainer, () => void>();
let isExtended = false;

/**
 * Calls back when every module's bootstrap has succeeded. Nest has no hook for that, and counting the modules' hooks
 * fails, because it calls none for a lazily loaded module or a request-scoped module class.
 */
export function afterBootstrap(modules: ModulesContainer, callback: () => void): void {
  callbacks.set(modules, callback);
  if (isExtended) return;
  isExtended = true;
  const { prototype } = NestApplicationContext;
  const original = Reflect.get(prototype, 'callBootstrapHook') as (this: Context) => Promise<void>;
  Reflect.set(prototype, 'callBootstrapHook', async function (this: Context): Promise<void> {
    await original.call(this);
    const own = this.container?.getModules();
    if (own !== undefined) callbacks.get(own)?.();
  });
}

const slowStartMs = 60_000;
const remedies: Readonly<Record<Lifecycle['awaits'], string>> = {
  start:
    'call app.init() if main.ts does not call app.listen(), or look for a factory or hook that never returns',
  bootstrap:
    'if an onApplicationBootstrap hook never returns, do not await its work, or call client.markUp() in it',
  markUp: "call client.markUp(), because start.up is 'manual'",
};

/**
 * An application that serves requests but never becomes up would otherwise lose its jobs in silence. Call it before any
 * hook, because Nest calls none in an application that only starts its microservices.
 */
export function watchForSlowStart(clock: Clock, lifecycle: Lifecycle, client: ApplicationPhase): void {
  const timer = clock.setTimer(slowStartMs, () => {
    logger.warn(
      `the application is still starting after ${slowStartMs / 1_000} s, so its jobs, change handlers and health checks have not begun; ${remedies[lifecycle.awaits]}`,
    );
  });
  // After a failed start, only the client is closed.
  for (const phase of ['up', 'stopping'] as const) client.on(phase, () => timer.cancel());
}
