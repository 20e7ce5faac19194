/** The number of fast ticks in one tick. */
export const fastTicksPerTick = 10;

/** The distance between the first campaigns of two voters, in fast ticks. A pre-vote and a vote fit in it. */
const slotTicks = 3;

/**
 * The timer of an election that starts before the election timeout, because the leader's process is gone.
 * It counts fast ticks, and decides only when a member campaigns, never who may win.
 *
 * All followers are notified at about the same time, so they campaign in the order of their ranks to avoid a
 * split vote. An attempt can still fail, for example because another voter was not notified yet. So it is
 * repeated until a leader is known. After two election timeouts only the regular timer remains.
 */
export class EarlyElection {
  private remainingTicks = 0;
  private dueInTicks = 0;
  private intervalTicks = 0;

  constructor(private readonly electionTicks: number) {}

  get isActive(): boolean {
    return this.remainingTicks > 0;
  }

  /** @param rank The number of remaining voters that campaign before this one. */
  start(rank: number): void {
    this.remainingTicks = 2 * this.electionTicks * fastTicksPerTick;
    this.dueInTicks = 1 + rank * slotTicks;
    this.intervalTicks = (1 + rank) * slotTicks;
  }

  stop(): void {
    this.remainingTicks = 0;
  }

  /** Leaves another candidate time to finish. */
  postpone(): void {
    this.dueInTicks = this.intervalTicks;
  }

  /** Doubles the interval after a failed vote, so that it outgrows the latency of any disk and network. */
  backOff(): void {
    this.intervalTicks *= 2;
    this.postpone();
  }

  /** Returns true when an attempt is due. */
  tick(): boolean {
    if (!this.isActive) return false;
    this.remainingTicks -= 1;
    this.dueInTicks -= 1;
    if (this.dueInTicks > 0) return false;
    this.postpone();
    return true;
  }
}
