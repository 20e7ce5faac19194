import { pauseWithoutStalls } from '../../base/cancellation.js';
import { CancelledError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { Stop, type StopSignal, whenAborted } from '../../base/stop.js';
import { type Dialled, type DialLimits, isBetter } from './dialer.js';

export interface DialRoundOptions {
  readonly clock: Clock;
  /** How long one member is awaited before the next is dialed too. */
  readonly dialTimeoutMs: number;
  readonly signal: StopSignal;
  /** Resolves with undefined after a failure. Never rejects. */
  readonly dial: (endpoint: string, limits: DialLimits) => Promise<Dialled | undefined>;
  readonly onSlow: (endpoint: string) => void;
}

/** Stalls of this process extend an attempt by at most this. */
const stallsMaxMs = 10_000;
/** No caller sees this error, so one stack trace serves all rounds. */
const ended = new CancelledError();

/** An attempt may last as long as its whole round. */
export function attemptTimeoutMs(endpointCount: number, dialTimeoutMs: number): number {
  return endpointCount * dialTimeoutMs + stallsMaxMs;
}

/**
 * Tries every endpoint once, and returns the first usable member, or else the best that responded. All other links
 * are closed.
 *
 * A slow attempt stays open until the round ends. When a whole fleet reconnects, every TLS handshake can take longer
 * than the dial timeout. Clients that started over would sustain that load, and none would ever connect.
 */
export async function dialRound(
  endpoints: readonly string[],
  { clock, dialTimeoutMs, signal, dial, onSlow }: DialRoundOptions,
): Promise<Dialled | undefined> {
  const round = new Stop();
  const forget = whenAborted(signal, () => round.abort(ended));
  let best: Dialled | undefined;
  const consider = (dialled: Dialled | undefined): void => {
    if (dialled === undefined) return;
    if (round.aborted || !isBetter(dialled, best)) return dialled.link.close();
    best?.link.close();
    best = dialled;
    if (best.kind === 'usable') round.abort(ended);
  };
  const limits = { timeoutMs: attemptTimeoutMs(endpoints.length, dialTimeoutMs), signal: round };
  for (const endpoint of endpoints) {
    if (round.aborted || signal.aborted) break;
    const settled = new Stop();
    void dial(endpoint, limits).then((dialled) => {
      consider(dialled);
      settled.abort(ended);
    });
    await pauseWithoutStalls(clock, dialTimeoutMs, settled).then(
      () => onSlow(endpoint),
      () => undefined,
    );
  }
  round.abort(ended);
  forget();
  return best;
}
