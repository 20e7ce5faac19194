import { throwUncaught } from './uncaught.js';

/** Removes a listener. Idempotent. */
export type Forget = () => void;

/** The signal that ends a wait. */
export type StopSignal = AbortSignal | Stop;

/**
 * An AbortController and its signal in one, for waits inside the SDK. Node's own signal takes microseconds to make,
 * and searches all of its listeners whenever one is added or removed.
 */
export class Stop {
  aborted = false;
  reason: unknown;
  private listeners: Set<() => void> | undefined;
  private controller: AbortController | undefined;

  /** A signal that aborts with this. It is made on first use. */
  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    if (this.aborted) this.controller.abort(this.reason);
    return this.controller.signal;
  }

  get hasListeners(): boolean {
    return (this.listeners?.size ?? 0) > 0;
  }

  listen(listener: () => void): Forget {
    const listeners = (this.listeners ??= new Set()).add(listener);
    return () => void listeners.delete(listener);
  }

  abort(reason?: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    for (const listener of this.listeners ?? []) {
      try {
        listener();
      } catch (error) {
        throwUncaught(error);
      }
    }
    this.listeners = undefined;
    this.controller?.abort(reason);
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
export function whenAborted(signal: StopSignal | undefined, listener: () => void): Forget {
  // JavaScript callers also write null for a signal that they leave out.
  if (!signal || signal.aborted) return ignore;
  if (signal instanceof Stop) return signal.listen(listener);
  const relay = relays.get(signal) ?? new Relay();
  if (!relay.hasListeners) {
    relays.set(signal, relay);
    signal.addEventListener('abort', relay.onAbort, { once: true });
  }
  const forget = relay.listen(listener);
  return () => {
    forget();
    if (!relay.hasListeners) signal.removeEventListener('abort', relay.onAbort);
  };
}

function ignore(): void {}
