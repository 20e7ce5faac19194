import { type Clock, type Timer } from '../../base/runtime.js';
import { logger } from './logger.js';
import { isHandled } from '../../process/stop-signals.js';

/**
 * Applications call enableShutdownHooks soon after their creation, some only after the start. So the check
 * waits this long.
 */
const graceMs = 5_000;

/**
 * Checks, some time after the start, that SIGTERM would end the application in order, and warns otherwise. An
 * application with any listener of its own for SIGTERM gets no warning.
 */
export function watchForShutdownHooks(clock: Clock): Timer {
  return clock.setTimer(graceMs, () => {
    if (isHandled('SIGTERM')) return;
    logger.warn(
      'nothing listens to SIGTERM, so the locks, leaderships and leases of this process stay held until their TTL expires, ' +
        'and without the preload, the config center lists it as missing after a stop. ' +
        'Call app.enableShutdownHooks() in main.ts',
    );
  });
}
