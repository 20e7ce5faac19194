import { type RequestSource } from '../base/request-source.js';
import { type Clock } from '../base/runtime.js';
import { PoolRebuilds } from './pool-rebuilds.js';
import { type RequestCounter } from './request-counter.js';

/**
 * Connects a counter to a client. It observes no outgoing calls, so it has none to name.
 *
 * @param id differs between counters.
 */
export function requestSourceOf(
  counter: RequestCounter,
  clock: Pick<Clock, 'monotonic'>,
  id: string,
): RequestSource {
  const rebuilds = new PoolRebuilds();
  return {
    sample: (period) => {
      const now = clock.monotonic();
      const rebuilt = period === 'totals' ? rebuilds.read(now) : [];
      return { counter: id, ...counter.sample(period, now), ...(rebuilt.length > 0 && { rebuilt }) };
    },
    record: (kind, name, hasFailed, errorCode) => {
      counter.finished(kind, name, hasFailed, clock.monotonic());
      if (hasFailed && errorCode !== undefined) rebuilds.countError(name, errorCode);
    },
    recordRejection: (kind, name) => counter.rejected(kind, name, clock.monotonic()),
    noteRebuild: (pool) => rebuilds.note(pool, clock.monotonic()),
    noteChange: () => counter.noteChange(clock.monotonic()),
    nameCallsBy: () => () => undefined,
    pauseProbes: () => counter.pauseProbes(),
    close: () => undefined,
  };
}
