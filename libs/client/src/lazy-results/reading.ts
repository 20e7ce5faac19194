import { type Subscription } from 'rxjs';
import { CancelledError, NotHeldError } from '../base/errors.js';
import { type Timer } from '../base/runtime.js';
import { type HeldCall, observeLoss } from './hold.js';

const firstReadWithinMs = 5_000;
const nextReadWithinMs = 60_000;

/** A stream or generator under a lock. */
export interface ReadSource {
  /** True while a reader waits for the source, which does not count as unread however long it takes. */
  isAwaited(): boolean;
  /** Fails the readers and closes the source. It must lead to {@link Reading.end} once the source has closed. */
  close(error: Error): void;
}

/**
 * Decides how long a stream or generator keeps its lock. An aborted download never ends its source, so the lock also ends
 * when reading stops.
 *
 * Invariant: once `failure` is set, the source is closing, and no reader gets a value or a normal end.
 */
export class Reading {
  private readonly ending = Promise.withResolvers<void>();
  readonly ended: Promise<void> = this.ending.promise;
  private readonly losses: Subscription;
  private timer: Timer;
  private lastReadAt: number | undefined;
  private failure: Error | undefined;
  private hasEnded = false;

  constructor(
    private readonly call: HeldCall,
    private readonly source: ReadSource,
  ) {
    this.timer = call.hold.clock.setTimer(firstReadWithinMs, () => this.failIfUnread());
    this.losses = observeLoss(call.hold.held, (error) => this.fail(error));
  }

  /** The error that a reader must get. It reads the clock, because a blocked event loop delays the notice of a loss. */
  check(): Error | undefined {
    const { held } = this.call.hold;
    if (!this.hasEnded && !held.isHeld())
      this.fail((held.signal.reason as Error | undefined) ?? this.notHeld('its lock has ended'));
    return this.failure;
  }

  noteRead(): void {
    this.lastReadAt = this.call.hold.clock.monotonic();
  }

  /** Call it when the reader has closed the source before its end. */
  abandon(): void {
    const { hold, source } = this.call;
    if (!this.hasEnded && this.failure === undefined)
      hold.abort(new CancelledError(`the result of ${source.title} was closed before its end`));
  }

  /** Call it when the source has no work left. */
  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.call.hold.expectRelease?.(this.call.released);
    this.timer.cancel();
    this.losses.unsubscribe();
    this.ending.resolve();
  }

  private failIfUnread(): void {
    const { clock, abort, graceMs } = this.call.hold;
    if (this.source.isAwaited()) this.noteRead();
    const leftMs = (this.lastReadAt ?? -Infinity) + nextReadWithinMs - clock.monotonic();
    if (leftMs > 0) {
      this.timer = clock.setTimer(leftMs, () => this.failIfUnread());
      return;
    }
    const unread = this.lastReadAt === undefined ? 'its first 5 s' : 'a minute';
    const error = this.notHeld(`it was unread for ${unread}, so its lock was released`);
    this.fail(error);
    if (!this.hasEnded) this.timer = clock.setTimer(graceMs, () => this.end());
    abort(error);
  }

  /** It sets no time limit, because the source may still be working, and `close()` keeps the lock for that work. */
  private fail(error: Error): void {
    if (this.hasEnded || this.failure !== undefined) return;
    this.failure = error;
    this.timer.cancel();
    this.source.close(error);
  }

  private notHeld(reason: string): NotHeldError {
    return new NotHeldError(
      `the result of ${this.call.source.title} cannot be read: ${reason}; call it again, and read the result without a delay`,
    );
  }
}
