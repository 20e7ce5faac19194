import { oneCancellationOf } from '../../base/cancellation.js';
import { LockTimeoutError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { addAbortListener, type AbortListener, removeAbortListener, Stop } from '../../base/stop.js';
import { type StoreOutage } from '../../base/store-outage.js';

interface StopContext {
  readonly acquiring: { readonly signal: AbortSignal };
  readonly clock: Clock;
  readonly outage: StoreOutage;
}

/** The newest shared stop of each signal. Callers without a signal are found under `acquiring`. */
const sharedStops = new WeakMap<AbortSignal, AcquisitionStop>();

/**
 * Aborts when an acquisition must be cancelled: by the caller's signal, the timeout, or `acquiring`. It listens until
 * it aborts, or until its last user has left.
 */
export class AcquisitionStop extends Stop implements AbortListener {
  private readonly acquiring: AbortSignal;
  private users = 1;
  private timer: Timer | undefined;

  constructor(
    private readonly context: StopContext,
    private readonly given: AbortSignal | undefined,
  ) {
    super();
    this.acquiring = context.acquiring.signal;
    addAbortListener(given, this);
    addAbortListener(this.acquiring, this);
    if (given?.aborted === true || this.acquiring.aborted) this.onAbort();
  }

  /** Returns one stop for all callers with this signal. They must neither limit nor abort it. */
  static shared(context: StopContext, signal: AbortSignal | undefined): AcquisitionStop {
    const key = signal || context.acquiring.signal;
    const known = sharedStops.get(key);
    // A signal is aborted before its listeners are called, and an earlier listener may be the caller.
    if (known?.context === context && known.acquiring === context.acquiring.signal && !key.aborted) {
      known.users += 1;
      return known;
    }
    const stop = new AcquisitionStop(context, signal);
    if (!stop.aborted) sharedStops.set(key, stop);
    return stop;
  }

  limit(waitMs: number, what: string): void {
    if (this.aborted) return;
    this.timer = this.context.clock.setTimer(waitMs, () => this.abort(this.timedOut(waitMs, what)));
  }

  /** Each user calls this once. It is optional after the abort. */
  leave(): void {
    if (--this.users === 0) this.disconnect();
  }

  onAbort(): void {
    this.abort(oneCancellationOf(this.given?.aborted === true ? this.given : this.acquiring));
  }

  override abort(reason?: unknown): void {
    this.disconnect();
    super.abort(reason);
  }

  private disconnect(): void {
    const { acquiring } = this;
    const key = this.given || acquiring;
    if (sharedStops.get(key) === this) sharedStops.delete(key);
    this.timer?.cancel();
    removeAbortListener(this.given, this);
    removeAbortListener(acquiring, this);
  }

  private timedOut(waitMs: number, what: string): LockTimeoutError {
    const away = this.context.outage.error();
    if (away === undefined) return new LockTimeoutError(`${what} did not become free in ${waitMs} ms`);
    return new LockTimeoutError(`${what} could not be requested within ${waitMs} ms: ${away.message}`, {
      cause: away,
    });
  }
}
