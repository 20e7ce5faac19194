import { nodeRuntime } from '../base/runtime.js';
import { hasHiddenListener, isHandled, stopSignals } from '../process/stop-signals.js';

type Emit = (event: NodeJS.Signals, ...values: unknown[]) => boolean;

/**
 * Delivers a stop signal to the application's listeners only after `prepare`, because any of them can end the process
 * synchronously. For the application, the signal just arrives later.
 *
 * @param prepare must not reject.
 */
export function holdStopSignals(prepare: () => Promise<void>): void {
  const emitter = process as unknown as { emit: Emit };
  const { emit } = emitter;
  emitter.emit = (event, ...values) => {
    // Only a real signal comes with its number. A caller of `process.emit` expects the listeners to run at once.
    const isSignal = stopSignals.includes(event) && typeof values[1] === 'number';
    if (!isSignal || !isHandled(event) || hasHiddenListener(event))
      return emit.call(process, event, ...values);
    const deliver = (): void => {
      if (!emit.call(process, event, ...values)) process.kill(process.pid, event);
    };
    // In a timer, a listener's error is still an uncaught exception.
    void prepare().then(() => nodeRuntime.clock.setTimer(0, deliver, true));
    return true;
  };
  // Node.js keeps the `emit` function that it found when a signal got its first listener.
  for (const signal of stopSignals) {
    const earlier = process.rawListeners(signal) as NodeJS.SignalsListener[];
    for (const listener of earlier) process.off(signal, listener);
    for (const listener of earlier) process.on(signal, listener);
  }
}
