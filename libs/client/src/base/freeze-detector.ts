import { type Clock, type Timer } from './runtime.js';

const tickMs = 2_500;
/** A longer gap between two clock readings counts as a freeze. */
export const freezeMinMs = 5_000;

export interface Freeze {
  /** The wall time at which the process was last seen running. */
  readonly since: number;
  readonly gapMs: number;
}

/** Detects that the process did not run: it was suspended, its machine slept, or its event loop was blocked. */
export class FreezeDetector {
  private wall: number;
  private monotonic: number;
  /** Undefined after {@link stop}. */
  private timer: Timer | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly onFreeze: (freeze: Freeze) => void,
  ) {
    this.wall = clock.wall();
    this.monotonic = clock.monotonic();
    this.schedule();
  }

  /** Reports a freeze synchronously, because the application may run before any timer does. */
  check(): void {
    const { wall, monotonic } = this;
    this.wall = this.clock.wall();
    this.monotonic = this.clock.monotonic();
    // Only the wall clock advances while a Linux machine sleeps.
    const gapMs = Math.max(this.wall - wall, this.monotonic - monotonic);
    if (gapMs > freezeMinMs && this.timer !== undefined) this.onFreeze({ since: wall, gapMs });
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = undefined;
  }

  private schedule(): void {
    this.timer = this.clock.setTimer(tickMs, () => {
      this.schedule();
      this.check();
    });
  }
}
