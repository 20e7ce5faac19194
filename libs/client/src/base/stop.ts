import { ChurnSet } from './churn-map.js';
import { throwUncaught } from './uncaught.js';

/** Removes a listener. Idempotent. */
export type Forget = () => void;

/** A signal that cancels a wait. */
export type StopSignal = AbortSignal | Stop;

/** Receives an abort. A waiter can implement it to avoid allocating a closure. */
export interface AbortListener {
  onAbort(): void;
}

/**
 * An AbortController and its signal in one, for waits inside the SDK. Node's own signal takes microseconds to create,
 * and searches all of its listeners whenever one is added or removed.
 */
export class Stop {
  aborted = false;
  reason: unknown;
  /** The oldest listener. Mostly it is the only one, and no set is made. */
  private first: AbortListener | undefined;
  private others: ChurnSet<AbortListener> | undefined;
  private controller: AbortController | undefined;

  /** A standard AbortSignal that aborts with this object. It is created on first use. */
  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    if (this.aborted) this.controller.abort(this.reason);
    return this.controller.signal;
  }

  get hasListeners(): boolean {
    return this.first !== undefined || (this.others?.size ?? 0) > 0;
  }

  add(listener: AbortListener): void {
    if (this.hasListeners) (this.others ??= new ChurnSet()).add(listener);
    else this.first = listener;
  }

  remove(listener: AbortListener): void {
    if (this.first === listener) this.first = undefined;
    else this.others?.delete(listener);
  }

  abort(reason?: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    if (this.first !== undefined) notify(this.first);
    for (const listener of this.others?.keys() ?? []) notify(listener);
    this.first = this.others = undefined;
    this.controller?.abort(reason);
  }
}

function notify(listener: AbortListener): void {
  try {
    listener.onAbort();
  } catch (error) {
    throwUncaught(error);
  }
}

/** Passes the abort of a signal on to many listeners. */
class Relay extends Stop {
  readonly onAbort = (): void => this.abort();
}

const relays = new WeakMap<AbortSignal, Relay>();

/**
 * Calls the listener when the signal aborts, but not for a signal that has aborted already. All waits on one
 * AbortSignal share one listener of it, which is removed with the last wait.
 */
export function addAbortListener(signal: StopSignal | undefined, listener: AbortListener): void {
  // JavaScript callers also write null for a signal that they leave out.
  if (!signal || signal.aborted) return;
  if (signal instanceof Stop) return signal.add(listener);
  const relay = relays.get(signal) ?? new Relay();
  if (!relay.hasListeners) {
    relays.set(signal, relay);
    signal.addEventListener('abort', relay.onAbort, { once: true });
  }
  relay.add(listener);
}

/** Idempotent. */
export function removeAbortListener(signal: StopSignal | undefined, listener: AbortListener): void {
  if (!signal) return;
  if (signal instanceof Stop) return signal.remove(listener);
  const relay = relays.get(signal);
  if (relay?.hasListeners !== true) return;
  relay.remove(listener);
  if (!relay.hasListeners) signal.removeEventListener('abort', relay.onAbort);
}

/** Like {@link addAbortListener}, for a function. */
export function whenAborted(signal: StopSignal | undefined, onAbort: () => void): Forget {
  const listener = { onAbort };
  addAbortListener(signal, listener);
  return () => removeAbortListener(signal, listener);
}
