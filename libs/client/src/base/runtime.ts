import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';

/** A timer that was set. `cancel` is idempotent and may be called from within the timer's own callback. */
export interface Timer {
  cancel(): void;
}

/**
 * The SDK's only source of time. Durations use the monotonic clock. The wall clock provides timestamps and a second
 * check of lease deadlines, because it keeps advancing while the machine sleeps, unlike the monotonic clock of Linux.
 */
export interface Clock {
  /** Fractional milliseconds since an arbitrary origin. The value never decreases. */
  monotonic(): number;
  /** Milliseconds since the Unix epoch. The value may jump in both directions. */
  wall(): number;
  /**
   * Calls back once, not before `delayMs` have passed on the monotonic clock. With `keepProcess` (default
   * false) the pending timer alone keeps the process running.
   */
  setTimer(delayMs: number, callback: () => void, keepProcess?: boolean): Timer;
}

/** The clock and the source of random numbers. The simulator and the tests pass their own. */
export interface Runtime {
  readonly clock: Clock;
  /** A number in [0, 1). Used for jitter only, never for secrets. */
  random(): number;
}

/** `setTimeout` counts in a signed 32-bit integer. A longer delay would fire at once. */
const longestTimeoutMs = 2 ** 31 - 1;

class NodeTimer implements Timer {
  private handle: NodeJS.Timeout | undefined;

  constructor(
    private readonly dueAtMs: number,
    private readonly callback: () => void,
    private readonly keepProcess: boolean,
  ) {
    this.arm();
  }

  private arm(): void {
    const remainingMs = Math.max(0, this.dueAtMs - performance.now());
    const handle = setTimeout(() => this.fire(), Math.min(Math.ceil(remainingMs), longestTimeoutMs));
    if (!this.keepProcess) handle.unref();
    this.handle = handle;
  }

  private fire(): void {
    // Node may fire up to a millisecond early, and delays beyond the limit are waited for in pieces.
    if (performance.now() < this.dueAtMs) return this.arm();
    this.handle = undefined;
    this.callback();
  }

  cancel(): void {
    clearTimeout(this.handle);
  }
}

/** The production runtime: Node's clocks, timers and random number generator. */
export const nodeRuntime: Runtime = {
  clock: {
    monotonic: () => performance.now(),
    wall: () => Date.now(),
    setTimer: (delayMs, callback, keepProcess = false) =>
      new NodeTimer(performance.now() + delayMs, callback, keepProcess),
  },
  random: () => Math.random(),
};

let keeper: NodeJS.Timeout | undefined;

/**
 * Keeps this process running until the returned function is called. Only one hold may exist at a time. A
 * single timer does this, which Node waits for and which does nothing. It is made once, because calls begin
 * and end at a high rate.
 */
export function keepProcess(): () => void {
  const timer = (keeper ??= setInterval(() => undefined, longestTimeoutMs));
  timer.ref();
  return () => void timer.unref();
}

/**
 * The timers of Node itself, even when a test has installed fake ones: turns of the event loop pass there
 * too.
 */
export const { setImmediate: inNextTurn } = timers;

/** Resolves in a later turn of the event loop, after everything that is ready now was handled. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => inNextTurn(resolve));
}

/** Like `queueMicrotask`, which Jest's fake timers replace. The callback must not throw. */
export function inMicrotask(callback: () => void): void {
  void Promise.resolve().then(callback);
}

/** Converts milliseconds since the Unix epoch into a Date, without reading a clock. */
export function dateAt(epochMs: number): Date {
  return new Date(epochMs);
}

/** True while Jest, Vitest, Sinon or node:test has replaced the date. */
export function isDateMocked(): boolean {
  const marks = ['clock', 'isFake', 'isMock', 'mock', 'isSinonProxy'];
  return Date.name === 'MockDate' || marks.some((mark) => mark in Date || mark in Date.now);
}
