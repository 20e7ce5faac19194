import { setMaxListeners } from 'node:events';
import { CancelledError, isConclaveError } from './errors.js';
import { type Clock, type Timer } from './runtime.js';
import { type StopSignal, whenAborted } from './stop.js';

/**
 * The error that a wait ends with when its signal aborts: the SDK's own reason, or a CancelledError around
 * it.
 */
export function cancellationOf(signal: StopSignal): Error {
  const reason: unknown = signal.reason;
  return isConclaveError(reason) ? reason : new CancelledError(undefined, { cause: reason });
}

const cancellations = new WeakMap<AbortSignal, Error>();

/** Like {@link cancellationOf}, with one error for all waits on the signal. A stack trace costs more than a wait. */
export function oneCancellationOf(signal: AbortSignal): Error {
  const error = cancellations.get(signal) ?? cancellationOf(signal);
  cancellations.set(signal, error);
  return error;
}

/** @throws CancelledError when the signal is aborted already. */
export function throwIfCancelled(signal: StopSignal | undefined): void {
  if (signal?.aborted === true) throw cancellationOf(signal);
}

/**
 * Settles like the promise, or rejects as soon as the signal aborts. The work behind the promise goes on; the
 * caller has to stop it if it must stop.
 */
export function abortable<T>(promise: Promise<T>, signal: StopSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => reject(cancellationOf(signal));
    if (signal.aborted) {
      promise.catch(() => undefined);
      return onAbort();
    }
    const forget = whenAborted(signal, onAbort);
    promise.then(forget, forget);
    promise.then(resolve, reject);
  });
}

/** Waits on the given clock. @throws CancelledError (rejects) when the signal aborts first. */
export function pause(clock: Clock, delayMs: number, signal?: StopSignal): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    if (signal?.aborted === true) return reject(cancellationOf(signal));
    const forget = whenAborted(signal, () => {
      timer.cancel();
      if (signal !== undefined) reject(cancellationOf(signal));
    });
    const timer = clock.setTimer(delayMs, () => {
      forget();
      resolve();
    });
  });
}

const responseStepMs = 125;

/**
 * Like {@link pause}, for a wait for a response. A stall of this process counts as one short step: afterwards, timers
 * fire before the sockets are read, so the other side would seem silent.
 */
export async function pauseWithoutStalls(
  clock: Clock,
  delayMs: number,
  signal: StopSignal,
  stepMs: number = responseStepMs,
): Promise<void> {
  for (let leftMs = delayMs; leftMs > 0; leftMs -= stepMs)
    await pause(clock, Math.min(leftMs, stepMs), signal);
}

/** Resolves when the promise settles or after `limitMs`, whichever is first; never rejects. */
export async function settledWithin(clock: Clock, limitMs: number, promise: Promise<unknown>): Promise<void> {
  // Every run under a lock waits here, so this avoids a cancelled pause, whose error costs a stack trace.
  let timer: Timer | undefined;
  await new Promise<unknown>((resolve) => {
    timer = clock.setTimer(limitMs, () => resolve(undefined));
    promise.then(resolve, resolve);
  });
  timer?.cancel();
}

/** Every waiting call listens to this signal, so a large number of listeners is no leak. */
export function manyListenersController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}
