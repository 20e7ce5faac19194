import { type ApplicationPhase, stepsOf } from '../../base/application-phase.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type Connections } from './connections.js';
import { type Lifecycle } from './lifecycle.js';
import { logger } from './logger.js';

const missingInitMs = 5_000;
const slowStartMs = 60_000;
const remedies: Readonly<Record<Lifecycle['awaits'], string>> = {
  start:
    'call app.init() if main.ts does not call app.listen(), import ConclaveModule.forRoot() outside lazy modules, or look for a factory or hook that never returns',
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

/**
 * Keeps releases from waiting for a hybrid application whose microservices listen, but which never calls `init()`.
 * Cancel the result at the first hook: they then wait for the start again.
 */
export function watchForMissingInit(clock: Clock, connections: Connections): Timer {
  const report = (isUninitialized: boolean): void => {
    for (const { client } of connections.all()) stepsOf(client)?.phase.setUninitialized(isUninitialized);
  };
  const timer = clock.setTimer(missingInitMs, () => {
    logger.warn(
      'the microservices listen, but Nest has called no hook, so jobs, elections, change handlers and health checks have not begun; call app.init() if main.ts does not call app.listen()',
    );
    report(true);
  });
  return {
    cancel: () => {
      timer.cancel();
      report(false);
    },
  };
}
