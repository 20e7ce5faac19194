import { nodeRuntime } from '../base/runtime.js';
import { type OwnRow } from '../config/model/preloaded.js';
import { startThread } from './thread.js';
import { reportsOfProcess } from '../config/reporting/report-group.js';
import { isHandled, listenFirst, stopSignals } from '../process/stop-signals.js';
import { holdStopSignals } from './held-signals.js';

/** Includes the start of a thread on a busy machine. */
const exitReportMs = 5_000;
/** The total wait for the store after a signal. It leaves time to exit within a second. */
const signalDelayMs = 900;

export interface ExitContext {
  /** Closes the preload's own client. */
  readonly close: () => Promise<void>;
  /** Called when a signal asks the process to stop. */
  readonly signalled: () => void;
  /** The reports that have announced no stop. */
  readonly openRows: () => readonly OwnRow[];
}

/**
 * Announces the end of the process, because a report that is left behind looks like a crash. The result tells whether
 * that has begun.
 */
export function closeAtExit({ close, signalled, openRows }: ExitContext): () => boolean {
  const { clock } = nodeRuntime;
  const environment = { ...process.env };
  let isIdle = false;
  let isSignalled = false;
  let remainingMs = signalDelayMs;
  const waitFor = async (steps: readonly Promise<unknown>[]): Promise<void> => {
    const deadline = clock.monotonic() + remainingMs;
    await new Promise<void>((resolve) => {
      const limit = clock.setTimer(remainingMs, resolve, true);
      void Promise.allSettled(steps).then(() => {
        limit.cancel();
        resolve();
      });
    });
    remainingMs = Math.max(0, deadline - clock.monotonic());
  };
  const announce = (): Promise<unknown> => {
    isSignalled = true;
    signalled();
    const closed = close();
    for (const report of reportsOfProcess()) report.stop();
    return Promise.allSettled([closed, ...reportsOfProcess().flatMap((report) => report.announcement ?? [])]);
  };
  const onTerminate = (signal: NodeJS.Signals): void => {
    const announced = announce();
    // Nest's shutdown hooks end by repeating the signal, which must not interrupt the closing.
    if (isHandled(signal)) return process.nextTick(() => listenFirst(signal, onTerminate));
    // Any listener disables the default, so the signal is repeated. Locks stay held, because their work still runs.
    const closed = reportsOfProcess().map((report) => report.close(true));
    void waitFor([announced, ...closed]).then(() => process.kill(process.pid, signal));
  };
  process.once('beforeExit', () => {
    isIdle = true;
    // The extra turn of the event loop delivers a signal that the application has just repeated.
    void close().then(() => clock.setTimer(5, () => undefined, true));
  });
  process.once('exit', (code) => {
    if (isSignalled || Number(code) === 0)
      removeReports(openRows(), environment, isSignalled ? remainingMs : exitReportMs);
  });
  holdStopSignals(() => waitFor([announce()]));
  for (const signal of stopSignals) listenFirst(signal, onTerminate);
  return () => isIdle || isSignalled;
}

/** After `process.exit()` this thread can no longer reach the store, so it waits while another one removes the reports. */
function removeReports(rows: readonly OwnRow[], environment: NodeJS.ProcessEnv, limitMs: number): void {
  if (rows.length === 0 || limitMs === 0) return;
  const done = new Int32Array(new SharedArrayBuffer(4));
  try {
    startThread({ kind: 'exit', rows, done }, environment);
  } catch {
    // Node's permission model can forbid threads. The exit code must stay the same.
    return;
  }
  Atomics.wait(done, 0, 0, limitMs);
}
