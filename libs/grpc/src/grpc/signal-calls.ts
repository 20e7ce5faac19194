interface Cancellable {
  cancel(): void;
}

const bySignal = new WeakMap<AbortSignal, SignalCalls>();

/**
 * The calls that one signal cancels. They share one listener, because Node searches all listeners of a signal whenever
 * one is added or removed.
 *
 * Invariant: the listener is registered only while there are calls.
 */
export class SignalCalls {
  private readonly calls = new Set<Cancellable>();
  private readonly onAbort = (): void => {
    for (const call of this.calls) call.cancel();
  };

  private constructor(private readonly signal: AbortSignal) {
    bySignal.set(signal, this);
  }

  static of(signal: AbortSignal): SignalCalls {
    return bySignal.get(signal) ?? new SignalCalls(signal);
  }

  add(call: Cancellable): void {
    if (this.calls.size === 0) this.signal.addEventListener('abort', this.onAbort);
    this.calls.add(call);
  }

  remove(call: Cancellable): void {
    this.calls.delete(call);
    if (this.calls.size === 0) this.signal.removeEventListener('abort', this.onAbort);
  }
}
