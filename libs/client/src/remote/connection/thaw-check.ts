import { pauseWithoutStalls } from '../../base/cancellation.js';
import { FreezeDetector } from '../../base/freeze-detector.js';
import { type Clock } from '../../base/runtime.js';
import { Stop, type StopSignal } from '../../base/stop.js';
import { type Dialled, type Dialer } from './dialer.js';
import { type Link } from './link.js';

/** Limits of the old connection's head start. After a needless attempt, it is twice the last response time. */
const headStartMinMs = 200;
const headStartMaxMs = 1_000;
/** A busy event loop needs up to three turns to send the probe and read its response. */
const headStartTurns = 4;
const probeTimeoutMs = 10_000;

export interface ThawCheckOptions {
  readonly clock: Clock;
  readonly dialer: Dialer;
  /** Opens a connection that could replace the link. Resolves with undefined after a failure. */
  readonly dial: (signal: StopSignal) => Promise<Dialled | undefined>;
  readonly replace: (next: Dialled) => void;
}

/**
 * Verifies a link after each freeze of the process, during which a gateway may have dropped it silently. A probe on
 * the link races a new connection. Only the probe's response counts, because other data may predate the drop.
 */
export class ThawCheck {
  private readonly freezes: FreezeDetector;
  private running: { readonly stop: Stop; readonly done: Promise<void> } | undefined;
  private headStartMs = headStartMinMs;
  private hasDialed = false;

  constructor(
    private readonly link: Link,
    private readonly options: ThawCheckOptions,
  ) {
    this.freezes = new FreezeDetector(options.clock, () => this.start());
  }

  /** Resolves when the running check ends, and never rejects. Undefined when the link needs no check. */
  pending(): Promise<void> | undefined {
    this.freezes.check();
    return this.running?.done;
  }

  stop(): void {
    this.freezes.stop();
    this.running?.stop.abort();
  }

  private start(): void {
    this.running?.stop.abort();
    this.hasDialed = false;
    const stop = new Stop();
    const end = (): void => {
      if (this.running?.stop === stop) this.running = undefined;
    };
    // A link that fails reports that itself.
    const abort = (): void => stop.abort();
    this.probe(stop).then(abort, abort);
    this.running = { stop, done: this.reconnect(stop).then(end, end) };
  }

  private async probe(signal: StopSignal): Promise<void> {
    const { clock, dialer } = this.options;
    const sentAt = clock.monotonic();
    await dialer.probe(this.link, probeTimeoutMs);
    this.freezes.check();
    if (signal.aborted) return;
    // A response that was only read late must not delay the next replacement.
    const limitMs = this.hasDialed ? headStartMaxMs : this.headStartMs;
    this.headStartMs = Math.min(limitMs, Math.max(headStartMinMs, 2 * (clock.monotonic() - sentAt)));
  }

  /** @throws CancelledError (rejects) when the check ends during the head start. */
  private async reconnect(signal: StopSignal): Promise<void> {
    const { link, headStartMs, options } = this;
    // The response may be queued behind the events that the process has missed.
    for (let received = -1; received !== link.received;) {
      received = link.received;
      await pauseWithoutStalls(options.clock, headStartMs, signal, headStartMs / headStartTurns);
    }
    this.hasDialed = true;
    const next = await options.dial(signal);
    if (next === undefined) return;
    const isSameMember = next.link.endpoint === link.endpoint && next.kind !== 'foreign';
    if (!signal.aborted && (next.kind === 'usable' || isSameMember)) options.replace(next);
    else next.link.close();
  }
}
