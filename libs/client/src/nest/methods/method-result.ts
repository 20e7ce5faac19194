import { type KeepHold, withHeldResult } from '../../lazy-results/held-result.js';
import { logger } from '../module/logger.js';
import { type MethodSite } from './wrapped-method.js';

const warned = new WeakSet<MethodSite>();

/** Like {@link withHeldResult}, for a decorated method. An `@Sse` route keeps no hold, because its events rarely end. */
export function withMethodResult(
  site: MethodSite,
  run: (keep: KeepHold) => Promise<unknown>,
): Promise<unknown> {
  return withHeldResult(
    { title: site.title, isExempt: () => site.isEventStream(), onUnused: () => warnOfUnused(site) },
    run,
  );
}

function warnOfUnused(site: MethodSite): void {
  if (warned.has(site)) return;
  warned.add(site);
  logger.warn(
    `the Observable of ${site.title} had no subscriber within 1 s, so its hold has ended; subscribe to it, or await the work in the method`,
  );
}
