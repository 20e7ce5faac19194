import { type Observable, type Subscription } from 'rxjs';
import { type Clock, inMicrotask } from '../base/runtime.js';

/** The part of a lock handle or leadership that a lazy result needs. */
export interface HeldHandle {
  readonly signal: AbortSignal;
  readonly validity$: Observable<{ readonly kind: string }>;
  isHeld(): boolean;
  assertHeld(): void;
  runWithin<T>(fn: () => T): T;
  /** After a loss, calls back once running work no longer keeps the keys. A test's own handle keeps none. */
  whenKeysEnd?(callback: () => void): void;
}

/** The lock or leadership of one call. */
export interface Hold {
  readonly held: HeldHandle;
  readonly clock: Clock;
  /** How long a source may take to end after `abort`, or after the loss of its keys. */
  readonly graceMs: number;
  /** Aborts the function's signals, but keeps the lock or leadership. */
  readonly abort: (reason: Error) => void;
  /** Runs a subscription as a part of the function's call. Default: `held.runWithin`. */
  readonly within?: (<T>(fn: () => T) => T) | undefined;
  /** Called when the result has ended, because its consumer may request the lock again before the release has begun. */
  readonly expectRelease?: (released: Promise<unknown>) => void;
}

/** The function that has returned a lazy result. */
export interface ResultSource {
  /** Its name in messages. */
  readonly title: string;
  /** True if its results keep no hold. It is only called for a lazy one. */
  readonly isExempt?: () => boolean;
  /** Called when an Observable has had no subscriber in time. */
  readonly onUnused?: () => void;
}

/** What a held result knows about its call. */
export interface HeldCall {
  readonly hold: Hold;
  readonly source: ResultSource;
  /** Settles after the release. It rejects if the lock was lost. */
  readonly released: Promise<unknown>;
}

/** A result that keeps its hold. */
export interface HeldResult {
  /** What the caller gets. */
  readonly value: unknown;
  /** Resolves when the hold may end. */
  readonly ended: Promise<void>;
}

export function observeLoss({ signal, validity$ }: HeldHandle, onLoss: (error: Error) => void): Subscription {
  // The signal has its reason only after `validity$` has emitted.
  return validity$.subscribe(
    ({ kind }) => kind === 'lost' && inMicrotask(() => onLoss(signal.reason as Error)),
  );
}
