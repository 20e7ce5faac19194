import { performance } from 'node:perf_hooks';
import { type Clock, type Timer } from './clock.js';

/** The longest delay of a runtime timer. A timer with a longer delay would fire at once. */
const delayMsMax = 2 ** 31 - 1;

class NodeTimer implements Timer {
  private handle: NodeJS.Timeout | undefined;

  constructor(
    private readonly dueMs: number,
    private readonly callback: () => void,
  ) {
    this.arm();
  }

  cancel(): void {
    clearTimeout(this.handle);
    this.handle = undefined;
  }

  private arm(): void {
    const delayMs = Math.min(Math.max(this.dueMs - performance.now(), 0), delayMsMax);
    this.handle = setTimeout(() => this.fire(), Math.ceil(delayMs));
  }

  /**
   * The runtime may fire a timer a little early, and long delays take several timers. So the timer is set
   * again until its time has come.
   */
  private fire(): void {
    if (performance.now() < this.dueMs) return this.arm();
    this.handle = undefined;
    this.callback();
  }
}

/** The system's clock. `defer` uses the runtime's check phase, which comes after the input of a turn. */
export class NodeClock implements Clock {
  now(): number {
    return performance.now();
  }

  wall(): number {
    return Date.now();
  }

  after(delayMs: number, callback: () => void): Timer {
    return new NodeTimer(performance.now() + delayMs, callback);
  }

  defer(callback: () => void): void {
    setImmediate(callback);
  }
}
