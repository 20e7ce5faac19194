import { type ApplicationPhase } from './application-phase.js';
import { type Host } from './host.js';
import { type Clock } from './runtime.js';

const slowStartMs = 60_000;

/**
 * An application that serves requests but never becomes up would otherwise lose its jobs in silence.
 *
 * @param remedy returns the next step for whatever the start is waiting for.
 */
export function warnOfSlowStart(
  phase: ApplicationPhase,
  clock: Clock,
  warn: Host['warn'],
  remedy: () => string | undefined = () => undefined,
): void {
  if (phase.current !== 'starting') return;
  const timer = clock.setTimer(slowStartMs, () => {
    const next = remedy() ?? "call client.markUp(), because start.up is 'manual'";
    warn({
      code: 'slow-start',
      message: `the application is still starting after ${slowStartMs / 1_000} s, so its jobs, change handlers and health checks have not begun; ${next}`,
    });
  });
  for (const next of ['up', 'stopping'] as const) phase.on(next, () => timer.cancel());
}
