import { nextTurn, type Clock, type Timer } from '../base/runtime.js';

interface PendingTimer {
  readonly dueAtMs: number;
  readonly order: number;
  readonly callback: () => void;
}

/**
 * A clock that only the test moves. The monotonic and the wall clock move together, unless a test sets them
 * apart.
 */
export class VirtualClock implements Clock {
  private nowMs = 0;
  /** The virtual time begins at the start of 2026. */
  private wallOffsetMs = 1_767_225_600_000;
  private order = 0;
  private readonly pending = new Set<PendingTimer>();

  monotonic(): number {
    return this.nowMs;
  }

  /** An integer, like `Date.now()`. The monotonic time has fractions, because delays such as a third of a TTL do. */
  wall(): number {
    return Math.floor(this.nowMs + this.wallOffsetMs);
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    this.order += 1;
    const timer: PendingTimer = { dueAtMs: this.nowMs + Math.max(0, delayMs), order: this.order, callback };
    this.pending.add(timer);
    return { cancel: () => this.pending.delete(timer) };
  }

  /** The number of pending timers. */
  get timers(): number {
    return this.pending.size;
  }

  /**
   * Advances the clock. Timers fire in order, and everything that one causes is done before the next one
   * fires.
   */
  async advance(ms: number): Promise<void> {
    const until = this.nowMs + ms;
    await this.settle();
    for (let next = this.nextUntil(until); next !== undefined; next = this.nextUntil(until)) {
      this.nowMs = Math.max(this.nowMs, next.dueAtMs);
      this.pending.delete(next);
      next.callback();
      await this.settle();
    }
    // A timer may have stalled the process beyond this time.
    this.nowMs = Math.max(this.nowMs, until);
    await this.settle();
  }

  /** Waits until all work is done that needs no time. */
  async settle(): Promise<void> {
    // Each turn runs all microtasks. Calls of the in-memory store need a few turns at most.
    for (let turn = 0; turn < 8; turn += 1) await nextTurn();
  }

  /**
   * Lets time pass while nothing in this process runs, as if the event loop were blocked. Due timers fire
   * only with the next {@link advance}.
   */
  stall(ms: number): void {
    this.nowMs += ms;
  }

  /** Moves only the wall clock, as when the machine sleeps. A negative value sets it back. */
  jumpWall(ms: number): void {
    this.wallOffsetMs += ms;
  }

  private nextUntil(until: number): PendingTimer | undefined {
    let next: PendingTimer | undefined;
    for (const timer of this.pending) {
      if (timer.dueAtMs > until) continue;
      if (next === undefined || timer.dueAtMs < next.dueAtMs) next = timer;
      else if (timer.dueAtMs === next.dueAtMs && timer.order < next.order) next = timer;
    }
    return next;
  }
}
