import { type ApplicationPhase, stepsOf } from '../../base/application-phase.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { warnOfSlowStart } from '../../base/slow-start.js';
import { type Connections } from './connections.js';
import { type Lifecycle } from './lifecycle.js';
import { logger } from './logger.js';

const missingInitMs = 5_000;
const remedies: Readonly<Partial<Record<Lifecycle['awaits'], string>>> = {
  start:
    'call app.init() if main.ts does not call app.listen(), import ConclaveModule.forRoot() outside lazy modules, or look for a factory or hook that never returns',
  bootstrap:
    'if an onApplicationBootstrap hook never returns, do not await its work, or call client.markUp() in it',
};

/**
 * Call it before any hook, because Nest calls none in an application that only starts its microservices.
 *
 * @param client the phase of a client, because only that is closed after a failed start.
 */
export function watchForSlowStart(clock: Clock, lifecycle: Lifecycle, client: ApplicationPhase): void {
  warnOfSlowStart(
    client,
    clock,
    ({ message }) => logger.warn(message),
    () => remedies[lifecycle.awaits],
  );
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
