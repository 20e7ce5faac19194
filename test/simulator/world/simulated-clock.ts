import { type Clock, type Timer } from '../../../apps/server/src/engine/platform/clock.js';
import { type Gate } from './gate.js';
import { type Schedule } from './schedule.js';

/** The wall clock starts in 2026, so that a confusion with the monotonic clock is noticed. */
export const epochMs = 1_770_000_000_000;

/** How a machine's monotonic clock differs from true time. */
export interface ClockError {
  readonly offsetMs: number;
  /** The clock's seconds per true second. A value of 1.01 means that it is 1 % fast. */
  readonly rate: number;
}

/** The clock of one process. It ends with the process: no callback comes after its gate was halted. */
export class SimulatedClock implements Clock {
  private defers = 0;

  constructor(
    private readonly schedule: Schedule,
    private readonly gate: Gate,
    private readonly error: ClockError,
    /** The difference between the wall clock and true time in milliseconds. */
    private readonly wallOffset: () => number,
    /** Returns how late the counter-th turn ends, because the event loop stalls. */
    private readonly stallOf: (counter: number) => number,
  ) {}

  now(): number {
    return this.error.offsetMs + this.schedule.now * this.error.rate;
  }

  wall(): number {
    return epochMs + this.schedule.now + this.wallOffset();
  }

  after(delayMs: number, callback: () => void): Timer {
    let isCancelled = false;
    const event = this.schedule.after(delayMs / this.error.rate, 'timer', () => {
      this.gate.pass(() => {
        if (!isCancelled) callback();
      });
    });
    return {
      cancel: () => {
        isCancelled = true;
        event.cancelled = true;
      },
    };
  }

  defer(callback: () => void): void {
    this.schedule.atTurnEnd(this.stallOf(++this.defers), () => this.gate.pass(callback));
  }
}
