/** With the default limit of a minute, this leaves 2 minutes of a rollout's default step deadline for starts. */
const pausedMaxMs = 120_000;

/** The time that an instance has waited for its turn, without the pauses in which another one waited for traffic. */
export class WaitingTime {
  private readonly startedAt: number;
  private pausedAt: number | undefined;
  private endedPausesMs = 0;

  constructor(private readonly now: () => number) {
    this.startedAt = now();
  }

  get elapsedMs(): number {
    return this.now() - this.startedAt - Math.min(this.pausedMs, pausedMaxMs);
  }

  get isPaused(): boolean {
    return this.pausedAt !== undefined;
  }

  setPaused(isPaused: boolean): void {
    this.endedPausesMs = this.pausedMs;
    this.pausedAt = isPaused ? this.now() : undefined;
  }

  private get pausedMs(): number {
    return this.endedPausesMs + (this.pausedAt === undefined ? 0 : this.now() - this.pausedAt);
  }
}
