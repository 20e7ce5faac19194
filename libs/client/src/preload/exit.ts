import { nodeRuntime } from '../base/runtime.js';
import { processInstances, stopApplications } from '../instance/process-instances.js';
import { isHandled, listenFirst, stopSignals, stopState } from '../process/stop-signals.js';
import { holdStopSignals } from './held-signals.js';

/** The total wait for the store after a signal. It leaves time to exit within a second. */
const signalDelayMs = 900;

export interface ExitContext {
  /** Closes the preload's own client. */
  readonly close: () => Promise<void>;
  /** Called when a signal asks the process to stop. */
  readonly signalled: () => void;
}

/**
 * Announces the end of the process, because a report that is left behind looks like a crash. The result tells whether
 * that has begun.
 */
export function closeAtExit({ close, signalled }: ExitContext): () => boolean {
  const { clock } = nodeRuntime;
  let isIdle = false;
  let remainingMs = signalDelayMs;
  stopState.remainingMs = () => remainingMs;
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
    stopState.isSignalled = true;
    signalled();
    const closed = close();
    stopApplications();
    return Promise.allSettled([
      closed,
      ...[...processInstances].flatMap(({ announcement }) => announcement ?? []),
    ]);
  };
  const onTerminate = (signal: NodeJS.Signals): void => {
    const announced = announce();
    // Nest's shutdown hooks end by repeating the signal, which must not interrupt the closing.
    if (isHandled(signal)) return process.nextTick(() => listenFirst(signal, onTerminate));
    // Any listener disables the default, so the signal is repeated. Locks stay held, because their work still runs.
    const closed = [...processInstances].map((instance) => instance.close());
    void waitFor([announced, ...closed]).then(() => process.kill(process.pid, signal));
  };
  process.once('beforeExit', () => {
    isIdle = true;
    // The extra turn of the event loop delivers a signal that the application has just repeated.
    void close().then(() => clock.setTimer(5, () => undefined, true));
  });
  holdStopSignals(() => waitFor([announce()]));
  for (const signal of stopSignals) listenFirst(signal, onTerminate);
  return () => isIdle || stopState.isSignalled;
}
