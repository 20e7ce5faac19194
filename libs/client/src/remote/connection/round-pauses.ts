import { Backoff, type BackoffOptions } from '../../base/backoff.js';
import { pause } from '../../base/cancellation.js';
import { CountedHold, type Release } from '../../base/process-hold.js';
import { type Runtime } from '../../base/runtime.js';
import { Stop, type StopSignal, whenAborted } from '../../base/stop.js';

export interface RoundPausesOptions {
  readonly runtime: Runtime;
  readonly backoff: BackoffOptions;
  /** True if the application has set `retry.max`, which then also applies while a claim waits. */
  readonly hasExplicitMax: boolean;
  /** The time until the client loses a lease unless it reconnects. */
  readonly leaseRemainingMs: () => number;
}

/** A pause must leave time to connect, log in and renew a lease, so it takes at most this part of what remains. */
const pausePerLeaseRemaining = 1 / 4;
/** Leases that are about to expire must not cause a burst of attempts. */
const pauseLimitMinMs = 500;
/** The longest pause while a claim waits, or while a lost lease blocks other clients. */
const expeditedMaxMs = 1_000;

/** The longest pause that lets a client with this much time left on a lease reconnect in time. */
export function pauseLimitForLeasesMs(remainingMs: number): number {
  return Math.max(pauseLimitMinMs, remainingMs * pausePerLeaseRemaining);
}

/** Decides how long the client pauses between two rounds of connection attempts. */
export class RoundPauses {
  private readonly backoff: Backoff;
  private isExpedited = false;
  /** Shorten the pauses that are running. */
  private readonly running = new Set<() => void>();
  private readonly requests = new CountedHold(() => {
    this.isExpedited = true;
    for (const shorten of this.running) shorten();
    this.running.clear();
    return () => (this.isExpedited = false);
  });

  constructor(private readonly options: RoundPausesOptions) {
    this.backoff = new Backoff(options.backoff, options.runtime.random);
  }

  /** The number of pauses since the last reset. */
  get attempt(): number {
    return this.backoff.attempt;
  }

  reset(): void {
    this.backoff.reset();
  }

  /** Limits the pauses, including a running one, until the returned function is called. */
  expedite(): Release {
    return this.options.hasExplicitMax ? () => undefined : this.requests.hold();
  }

  /** The length of the next pause, in milliseconds. */
  next(): number {
    const forLeasesMs = pauseLimitForLeasesMs(this.options.leaseRemainingMs());
    return this.backoff.next(Math.min(forLeasesMs, this.isExpedited ? expeditedMaxMs : Infinity));
  }

  /** Waits for `delayMs`, or less if {@link expedite} is called meanwhile. @throws as {@link pause} */
  async wait(delayMs: number, signal: StopSignal): Promise<void> {
    const { clock, random } = this.options.runtime;
    const over = new Stop();
    const forget = whenAborted(signal, () => over.abort(signal.reason));
    let shorten = (): void => undefined;
    const shortened = new Promise<void>((resolve) => {
      shorten = () => void pause(clock, random() * expeditedMaxMs, over).then(resolve, () => undefined);
    });
    if (delayMs > expeditedMaxMs) this.running.add(shorten);
    try {
      await Promise.race([pause(clock, delayMs, signal.aborted ? signal : over), shortened]);
    } finally {
      this.running.delete(shorten);
      forget();
      over.abort();
    }
  }
}
