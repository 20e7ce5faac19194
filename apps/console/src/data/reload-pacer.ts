export interface PacerClock {
  now(): number;
  /** Returns a function that cancels the timer. */
  setTimer(ms: number, callback: () => void): () => void;
}

/** Events within this time lead to a single reload. */
const gatherMs = 50;
/** While events keep arriving, the pause between reloads doubles from the first value to the second. */
const pauseMsMin = 500;
const pauseMsMax = 4_000;
/** An event after this time without one is shown at once. */
const quietMs = 2_000;

/** Turns a stream of events into few reloads. Every event is followed by a reload that starts after it. */
export class ReloadPacer {
  private pauseMs = 0;
  private lastEventAt = -Infinity;
  private lastReloadAt = -Infinity;
  /** The time of the oldest event that no reload covers. */
  private pendingSince: number | undefined;
  private isReloading = false;
  private cancelTimer: (() => void) | undefined;

  constructor(
    private readonly clock: PacerClock,
    private readonly reload: () => Promise<unknown>,
  ) {}

  notify(): void {
    const now = this.clock.now();
    if (now - this.lastEventAt >= quietMs) this.pauseMs = 0;
    this.lastEventAt = now;
    this.pendingSince ??= now;
    this.schedule();
  }

  /** Ends the pause, because a user is waiting for what happens next. */
  reset(): void {
    this.pauseMs = 0;
    this.schedule();
  }

  /** A reload waits for the previous one. Otherwise none would complete while thousands of instances report. */
  private schedule(): void {
    if (this.pendingSince === undefined || this.isReloading) return;
    const dueAt = Math.max(this.pendingSince + gatherMs, this.lastReloadAt + this.pauseMs);
    this.cancelTimer?.();
    this.cancelTimer = this.clock.setTimer(Math.max(0, dueAt - this.clock.now()), () => this.start());
  }

  private start(): void {
    this.pendingSince = undefined;
    this.isReloading = true;
    this.pauseMs = Math.min(Math.max(2 * this.pauseMs, pauseMsMin), pauseMsMax);
    const finish = (): void => {
      this.isReloading = false;
      this.lastReloadAt = this.clock.now();
      this.schedule();
    };
    // The queries show their own errors.
    this.reload().then(finish, finish);
  }
}
