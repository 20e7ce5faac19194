import { Backoff } from '../../base/backoff.js';
import { pause } from '../../base/cancellation.js';
import { type StopSignal } from '../../base/stop.js';
import { type Dialled, type Dialer } from './dialer.js';
import { type Link } from './link.js';
import { pauseLimitForLeasesMs, type RoundPausesOptions } from './round-pauses.js';

export interface LeaderSearchOptions extends RoundPausesOptions {
  readonly dialer: Dialer;
  /** Aborts when the link is no longer in use. */
  readonly signal: StopSignal;
  /** Opens another connection to the link's address. Never rejects. */
  readonly dial: () => Promise<Dialled | undefined>;
}

/**
 * Looks for a member with a leader behind the client's only address, which may be that of a load balancer. The link
 * stays in use meanwhile: it still serves serializable reads, and its own member may get a leader first.
 *
 * The pauses are never expedited. If the whole cluster lacks a quorum, new connections do not help, and the link
 * works again as soon as the quorum returns.
 *
 * Resolves with undefined when the link has recovered or is no longer in use. Never rejects.
 */
export async function searchLeader(link: Link, options: LeaderSearchOptions): Promise<Dialled | undefined> {
  const { runtime, dialer, signal, dial, leaseRemainingMs } = options;
  const backoff = new Backoff(options.backoff, runtime.random);
  for (;;) {
    const delayMs = backoff.next(pauseLimitForLeasesMs(leaseRemainingMs()));
    await pause(runtime.clock, delayMs, signal).catch(() => undefined);
    if (signal.aborted || (await dialer.hasLeader(link))) return undefined;
    const next = await dial();
    if (next?.kind === 'usable' && (next.status !== undefined || (await dialer.hasLeader(next.link))))
      return next;
    next?.link.close();
  }
}
