import { types } from 'node:util';
import { holdGenerator, holdWebStream, isOpenWebStream } from './held-iterators.js';
import { holdObservable, isLazyObservable } from './held-observable.js';
import { holdStream, lazyStreamOf } from './held-stream.js';
import { type HeldCall, type HeldResult, type Hold, type ResultSource } from './hold.js';

/** Takes the result of a function, and settles when its hold may end. */
export type KeepHold = <T>(result: T, hold: Hold) => T | Promise<T>;

/**
 * Runs a function whose hold also covers a lazy result. The caller gets such a result at once, and any other one after
 * the hold.
 *
 * @param run acquires, awaits `keep` with the function's result, and releases.
 */
export function withHeldResult<T>(source: ResultSource, run: (keep: KeepHold) => Promise<T>): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const released: Promise<T> = run((result, hold) => {
    const begin = holderOf(result);
    if (begin === undefined || source.isExempt?.() === true) return result;
    const { value, ended } = begin({ hold, source, released });
    // A result that comes too late is still ended, so that it closes what it has opened.
    if (hold.held.isHeld()) resolve(value as T);
    return ended.then(() => result);
  });
  released.then(resolve, reject);
  return promise;
}

/** Undefined for a finished result. It never starts the result's work. */
function holderOf(result: unknown): ((call: HeldCall) => HeldResult) | undefined {
  if (typeof result !== 'object' || result === null || types.isProxy(result)) return undefined;
  if (isLazyObservable(result)) return (call) => holdObservable(result, call);
  if (types.isGeneratorObject(result)) return (call) => holdGenerator(result, call);
  if (isOpenWebStream(result)) return (call) => holdWebStream(result, call);
  const stream = lazyStreamOf(result);
  return stream && ((call) => holdStream(result, stream, call));
}
