// Runs once per worker. A setup file runs again for each spec, but the modules that it imports do not.
import { TestRunner } from 'vitest';
import { interceptRealIo, realDelay } from './intercept.js';
import { OverlapGuard } from './overlap-guard.js';

/** `npm test -- --delay-io` sets the variable. */
export const delayMs: number = Number(process.env['CONCLAVE_IO_DELAY_MS'] ?? 0);

// The delay is installed first, so that the guard counts it as part of the operation.
if (delayMs > 0) interceptRealIo(() => () => realDelay(delayMs));

/** The other tiers combine virtual clocks with databases and servers, and wait for those themselves. */
export const guard: OverlapGuard | undefined =
  TestRunner.getCurrentSuite().file.projectName === 'quick' ? new OverlapGuard() : undefined;
