import { oneCancellationOf } from '../../base/cancellation.js';
import { LockTimeoutError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import {
  addAbortListener,
  type AbortListener,
  type Forget,
  removeAbortListener,
  Stop,
} from '../../base/stop.js';
import { type StoreOutage } from '../../base/store-outage.js';

interface StopContext {
  readonly acquiring: { readonly signal: AbortSignal };
  readonly clock: Clock;
  readonly outage: StoreOutage;
  readonly requestTimeoutMs: number;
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
  /** `attempt` lasts from the caller's turn in the local queue until the store has shown the lock as busy, or has failed. */
  private phase: 'local' | 'attempt' | 'failed' | 'queued' = 'local';
  /** Set when the wait has passed, and only its first attempt may still finish. */
  private timeOut: (() => void) | undefined;
  private forgetOutage: Forget | undefined;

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

  /**
   * Aborts after `waitMs`. A first attempt may finish even then, within the request timeout, because the lock may be free.
   *
   * @param isNext true when the caller waits locally only for a release that has begun.
   */
  limit(waitMs: number, what: string, isNext: () => boolean): void {
    if (this.aborted) return;
    const { clock, outage, requestTimeoutMs } = this.context;
    const timeOut = (): void => this.abort(this.timedOut(waitMs, what));
    this.timer = clock.setTimer(waitMs, () => {
      if (this.phase === 'local' && isNext()) this.phase = 'attempt';
      if (this.phase !== 'attempt') return timeOut();
      this.timeOut = timeOut;
      this.timer = clock.setTimer(requestTimeoutMs, timeOut);
      this.forgetOutage = outage.whenAway(timeOut);
    });
  }

  beginAttempt(): void {
    this.phase = 'attempt';
  }

  /** Aborts if the wait has already passed. */
  endAttempt(outcome: 'failed' | 'queued'): void {
    if (this.phase !== 'queued') this.phase = outcome;
    this.timeOut?.();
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
    this.forgetOutage?.();
    removeAbortListener(this.given, this);
    removeAbortListener(acquiring, this);
  }

  private timedOut(waitMs: number, what: string): LockTimeoutError {
    const away = this.context.outage.error();
    const isBusy = this.phase === 'local' || this.phase === 'queued';
    if (away === undefined && isBusy)
      return new LockTimeoutError(`${what} did not become free in ${waitMs} ms`);
    const problem = away?.message ?? 'the store has not confirmed the request';
    return new LockTimeoutError(
      `${what} could not be requested within ${waitMs} ms: ${problem}`,
      away && { cause: away },
    );
  }
}
