import { nodeRuntime } from '../base/runtime.js';
import { type OwnRow } from '../config/model/preloaded.js';
import { startThread } from './thread.js';
import { reportsOfProcess } from '../config/reporting/report-group.js';
import { isHandled, listenFirst, stopSignals } from '../process/stop-signals.js';

/** Includes the start of a thread on a busy machine. */
const exitReportMs = 5_000;
/** An unreachable store must not delay an exit. */
const lastReportMs = 1_000;

/**
 * Announces the end of the process, because a report that is left behind looks like a crash. The result tells whether
 * that has begun.
 *
 * @param close closes the preload's own client.
 * @param signalled called when a signal asks the process to stop.
 */
export function closeAtExit(close: () => Promise<void>, signalled: () => void): () => boolean {
  let isExiting = false;
  const onIdle = (): void => {
    isExiting = true;
    // The extra turn of the event loop delivers a signal that the application has just repeated.
    void close().then(() => nodeRuntime.clock.setTimer(5, () => undefined, true));
  };
  const onTerminate = (signal: NodeJS.Signals): void => {
    isExiting = true;
    signalled();
    const closed = close();
    for (const report of reportsOfProcess()) report.stop();
    // Nest's shutdown hooks end by repeating the signal, which must not interrupt the closing.
    if (isHandled(signal)) return process.nextTick(() => listenFirst(signal, onTerminate));
    // Any listener disables the default, so the signal is repeated. Locks stay held, because their work still runs.
    const ended = Promise.all([closed, ...reportsOfProcess().map((report) => report.close(true))]);
    const limit = nodeRuntime.clock.setTimer(lastReportMs, () => process.kill(process.pid, signal), true);
    void ended.then(() => process.kill(process.pid, signal)).finally(() => limit.cancel());
  };
  process.once('beforeExit', onIdle);
  for (const signal of stopSignals) listenFirst(signal, onTerminate);
  return () => isExiting;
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
