import { nodeRuntime } from '../base/runtime.js';
import { type OwnRow } from '../config/model/preloaded.js';
import { startThread } from './thread.js';

/** Includes the start of a thread on a busy machine. */
const exitReportMs = 5_000;

/**
 * A report that is left behind looks like a crash. The result ends this behavior.
 *
 * @param signalled called when a signal asks the process to stop.
 */
export function closeAtExit(close: () => Promise<void>, signalled: () => void): () => void {
  // The extra turn of the event loop delivers a signal that the application has just repeated.
  const onIdle = (): void => void close().then(() => nodeRuntime.clock.setTimer(5, () => undefined, true));
  const onTerminate = (signal: NodeJS.Signals): void => {
    signalled();
    // Any listener disables the default, so the signal is repeated unless the application handles it.
    const isHandled = process.listenerCount(signal) > 0;
    // Nest's shutdown hooks end by repeating it too, which must not interrupt the closing.
    if (isHandled) process.nextTick(() => process.prependOnceListener(signal, onTerminate));
    void close().then(() => isHandled || process.kill(process.pid, signal));
  };
  process.once('beforeExit', onIdle);
  // These are removed before the others run. Some of them exit only if they are the last listener.
  process.prependOnceListener('SIGTERM', onTerminate).prependOnceListener('SIGINT', onTerminate);
  return () => void process.off('beforeExit', onIdle).off('SIGTERM', onTerminate).off('SIGINT', onTerminate);
}

/** After `process.exit(0)` this thread can no longer reach the store, so it waits while another one removes the reports. */
export function removeReportsOnSuccess(openRows: () => readonly OwnRow[]): void {
  const environment = { ...process.env };
  process.once('exit', (code) => {
    const rows = Number(code) === 0 ? openRows() : [];
    if (rows.length === 0) return;
    const done = new Int32Array(new SharedArrayBuffer(4));
    try {
      startThread({ kind: 'exit', rows, done }, environment);
    } catch {
      // Node's permission model can forbid threads. The exit code must stay 0.
      return;
    }
    Atomics.wait(done, 0, 0, exitReportMs);
  });
}
