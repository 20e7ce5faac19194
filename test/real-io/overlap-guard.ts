import { vi } from 'vitest';
import { ManualClock } from '../../apps/server/src/engine/platform/manual-clock.js';
import { VirtualClock } from '../../libs/client/src/testing/virtual-clock.js';
import { VirtualRuntime } from '../../libs/grpc/src/testing/virtual-runtime.js';
import { interceptRealIo, type OnEnd, realDelay, wrap } from './intercept.js';

/** An operation such as the read of a pipe may never end. */
const unfinishedMaxMs = 5_000;

/** The methods that advance a virtual clock, or wait for a fixed number of turns. `advance` begins with `settle`. */
const clockMethods: readonly (readonly [target: object, names: readonly string[]])[] = [
  [VirtualClock.prototype, ['settle']],
  [VirtualRuntime.prototype, ['settle']],
  [ManualClock.prototype, ['advance', 'step']],
  [vi, Object.keys(vi).filter((name) => /^(advanceTimers|run\w+Timers)/.test(name))],
];

/** Notices real I/O that is in progress while a virtual clock runs. The speed of the machine decides such a race. */
export class OverlapGuard {
  /** The stack of each error shows where its operation started. */
  private readonly pending = new Set<Error>();
  private runningClocks = 0;
  private overlap: Error | undefined;

  /** The interception lasts for as long as the process. */
  constructor() {
    interceptRealIo((operation, args) => this.track(operation, args));
    for (const [target, names] of clockMethods)
      for (const name of names) wrap(target, name, (call, args) => this.runClock(() => call(args)));
  }

  /** Waits for I/O that an earlier test has left unfinished, including its next steps, so that no later test is blamed. */
  async finishPending(): Promise<void> {
    for (let waitedMs = 0; this.pending.size > 0 && waitedMs < unfinishedMaxMs; waitedMs += 1)
      await realDelay(1);
    this.pending.clear();
  }

  /** Returns the first overlap since the last call. */
  takeOverlap(): Error | undefined {
    const { overlap } = this;
    this.overlap = undefined;
    return overlap;
  }

  private track(operation: string, [target]: readonly unknown[]): OnEnd {
    // The stack does not show who imports a package, so the message names the file.
    const hasFile = operation.startsWith('fs') && (typeof target === 'string' || target instanceof URL);
    const start = new Error(
      `${operation} was in progress${hasFile ? ` on ${String(target)}` : ''} while a virtual clock ran; inject the I/O, or await it before you advance the clock`,
    );
    this.pending.add(start);
    if (this.runningClocks > 0) this.overlap ??= start;
    return () => void this.pending.delete(start);
  }

  private runClock(run: () => unknown): unknown {
    for (const start of this.pending) this.overlap ??= start;
    const result = run();
    if (!(result instanceof Promise)) return result;
    this.runningClocks += 1;
    const end = (): void => void (this.runningClocks -= 1);
    result.then(end, end);
    return result;
  }
}
