import { isObservable, Observable, type Subscriber, Subscription } from 'rxjs';
import { inSubscriberContext } from '../../base/async-context.js';
import { CancelledError, NotHeldError } from '../../base/errors.js';
import { type Clock, inMicrotask, type Timer } from '../../base/runtime.js';
import { type Held } from '../../concurrency/claims/held.js';
import { LiveLockHandle } from '../../concurrency/locks/live-lock-handle.js';
import { logger } from '../module/logger.js';
import { type MethodSite } from './wrapped-method.js';

const subscribeWithinMs = 1_000;
const warned = new WeakSet<MethodSite>();

export interface Hold {
  readonly held: Held;
  readonly clock: Clock;
  /** How long a source may take to end after `abort`, or after a loss. */
  readonly graceMs: number;
  /** Aborts the method's signals, but keeps the lock or leadership. */
  readonly abort: (reason: Error) => void;
  /** Runs the subscription as a part of the method's call. Default: `held.runWithin`. */
  readonly within?: (<T>(fn: () => T) => T) | undefined;
}

/** Takes the result of a method, and settles when its hold may end. */
export type KeepHold = (result: unknown, hold: Hold) => unknown;

/**
 * Runs a method whose hold also covers an Observable that it returns. The caller gets such an Observable at once, and
 * any other result after the hold.
 *
 * @param run acquires, awaits `keep` with the method's result, and releases.
 */
export function withHeldResult(
  site: MethodSite,
  run: (keep: KeepHold) => Promise<unknown>,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const released: Promise<unknown> = run((result, hold) => {
      if (!isObservable(result) || isSubject(result) || site.isEventStream()) return result;
      hold.held.assertHeld();
      const source = new HeldSource(result, hold, site, released);
      resolve(inSubscriberContext(new Observable((subscriber) => source.subscribe(subscriber))));
      return source.ended;
    });
    released.then(resolve, reject);
  });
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
    private readonly site: MethodSite,
    private readonly released: Promise<unknown>,
  ) {
    this.timer = hold.clock.setTimer(subscribeWithinMs, () => this.endUnused());
    const { signal } = hold.held;
    const onLoss = (): void => this.lose(signal.reason as Error);
    // The signal has its reason only after `validity$` has emitted.
    this.subscriptions.add(
      hold.held.validity$.subscribe(({ kind }) => kind === 'lost' && inMicrotask(onLoss)),
    );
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
    this.hold.abort(new CancelledError(`the subscriber of ${this.site.title} has unsubscribed`));
  }

  /** No further step of the source may begin, but one may still be running. */
  private lose(error: Error): void {
    this.subscriptions.unsubscribe();
    if (this.rejection === undefined) this.endAfterGrace(error);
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
    if (warned.has(this.site)) return;
    warned.add(this.site);
    logger.warn(
      `the Observable of ${this.site.title} had no subscriber within 1 s, so its hold has ended; subscribe to it, or await the work in the method`,
    );
  }

  private end(): void {
    // The subscriber may call the method again before the release has begun.
    if (this.hold.held instanceof LiveLockHandle) this.hold.held.expectRelease(this.released);
    this.rejection ??= this.notHeld();
    this.timer.cancel();
    this.resolveEnded();
    this.subscriptions.unsubscribe();
  }

  private notHeld(): NotHeldError {
    return new NotHeldError(
      `the Observable of ${this.site.title} no longer has its lock or leadership: subscribe within 1 s, and call the method again for each later subscription`,
    );
  }
}
