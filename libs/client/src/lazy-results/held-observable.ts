import { isObservable, Observable, type Subscriber, Subscription } from 'rxjs';
import { inSubscriberContext } from '../base/async-context.js';
import { CancelledError, NotHeldError } from '../base/errors.js';
import { inMicrotask, type Timer } from '../base/runtime.js';
import { type HeldCall, type HeldResult, type Hold, observeLoss, type ResultSource } from './hold.js';

const subscribeWithinMs = 1_000;

/** A Subject does no work for its subscribers. */
export function isLazyObservable(result: object): result is Observable<unknown> {
  return isObservable(result) && !isSubject(result);
}

export function holdObservable(
  source$: Observable<unknown>,
  { hold, source, released }: HeldCall,
): HeldResult {
  const held = new HeldSource(source$, hold, source, released);
  const value = inSubscriberContext(new Observable((subscriber) => held.subscribe(subscriber)));
  return { value, ended: held.ended };
}

/** In RxJS 7, `subject.pipe(…)` is a Subject too, but its operators do work for each subscriber. */
function isSubject(source$: object): boolean {
  return 'next' in source$ && Reflect.get(source$, 'operator') === undefined;
}

/** Invariant: `ended` resolves once, and the source has no subscription from then on. */
class HeldSource {
  private resolveEnded: () => void = () => undefined;
  readonly ended = new Promise<void>((resolve) => (this.resolveEnded = resolve));
  /** The subscribers whose source has not ended, including those that have unsubscribed. */
  private readonly running = new Set<Subscriber<unknown>>();
  private readonly subscriptions = new Subscription();
  private timer: Timer;
  /** Set when the source accepts no further subscriber. */
  private rejection: Error | undefined;

  constructor(
    private readonly source$: Observable<unknown>,
    private readonly hold: Hold,
    private readonly origin: ResultSource,
    private readonly released: Promise<unknown>,
  ) {
    this.timer = hold.clock.setTimer(subscribeWithinMs, () => this.endUnused());
    this.subscriptions.add(observeLoss(hold.held, (error) => this.lose(error)));
  }

  subscribe(subscriber: Subscriber<unknown>): void {
    const { held, within = (fn) => held.runWithin(fn) } = this.hold;
    if (this.rejection !== undefined) throw this.rejection;
    held.assertHeld();
    this.timer.cancel();
    this.running.add(subscriber);
    // `firstValueFrom` unsubscribes just before a source completes, which needs no abort.
    subscriber.add(() => inMicrotask(() => this.abortIfAbandoned()));
    const subscription = within(() =>
      this.source$.subscribe({
        next: (value) => {
          if (held.isHeld()) subscriber.next(value);
        },
        error: (error: unknown) => this.fail(subscriber, error),
        complete: () => this.complete(subscriber),
      }),
    );
    this.subscriptions.add(subscription);
  }

  /** The error comes before the release, so that `retry()` subscribes under the same hold. */
  private fail(subscriber: Subscriber<unknown>, error: unknown): void {
    const { held } = this.hold;
    this.running.delete(subscriber);
    inMicrotask(() => {
      if (this.running.size === 0) this.end();
    });
    subscriber.error(held.isHeld() ? error : (held.signal.reason ?? error));
  }

  /** The last subscriber completes after the release, as a promise does. */
  private complete(subscriber: Subscriber<unknown>): void {
    this.running.delete(subscriber);
    if (this.running.size > 0 && this.hold.held.isHeld()) return subscriber.complete();
    if (this.running.size === 0) this.end();
    this.released.then(
      () => subscriber.complete(),
      (error: unknown) => subscriber.error(error),
    );
  }

  /** Unsubscribing would not stop a promise inside the source, and would hide its end. */
  private abortIfAbandoned(): void {
    const isAbandoned = this.running.size > 0 && [...this.running].every(({ closed }) => closed);
    if (this.rejection !== undefined || !isAbandoned) return;
    this.endAfterGrace(this.notHeld());
    this.hold.abort(new CancelledError(`the subscriber of ${this.origin.title} has unsubscribed`));
  }

  /** A closed hold keeps its keys for running work, so the source stays subscribed to show the end of that work. */
  private lose(error: Error): void {
    const { held } = this.hold;
    const stop = (): void => {
      if (this.subscriptions.closed) return;
      this.subscriptions.unsubscribe();
      // No further step of the source begins, but one may still be running.
      this.endAfterGrace(error);
    };
    if (this.rejection !== undefined) this.subscriptions.unsubscribe();
    this.rejection ??= error;
    if (held.whenKeysEnd === undefined) stop();
    else held.whenKeysEnd(stop);
    for (const subscriber of this.running) subscriber.error(error);
    if (this.running.size === 0) this.end();
  }

  private endAfterGrace(rejection: Error): void {
    this.rejection = rejection;
    this.timer.cancel();
    this.timer = this.hold.clock.setTimer(this.hold.graceMs, () => this.end());
  }

  private endUnused(): void {
    this.end();
    this.origin.onUnused?.();
  }

  private end(): void {
    this.hold.expectRelease?.(this.released);
    this.rejection ??= this.notHeld();
    this.timer.cancel();
    this.resolveEnded();
    this.subscriptions.unsubscribe();
  }

  private notHeld(): NotHeldError {
    return new NotHeldError(
      `the Observable of ${this.origin.title} no longer has its lock or leadership: subscribe within 1 s, and call the function again for each later subscription`,
    );
  }
}
