/** What the detector reads at each tick. Nothing is measured per request. */
export interface ProgressSample {
  /** The last batch that was passed to the log, and the last one that is durable. */
  readonly writtenBatch: number;
  readonly durableBatch: number;
  readonly lastIndex: number;
  readonly commit: number;
  /** The highest index that any member is known to have committed. */
  readonly clusterCommit: number;
  readonly applied: number;
  readonly flushed: number;
  /** True while committed entries wait only for the CPU. */
  readonly isApplying: boolean;
  /** True while the store rejects writes until its flush has finished. */
  readonly isFlushBlocking: boolean;
  readonly isDiskFull: boolean;
}

export interface Fault {
  readonly cause: 'stalled' | 'lagging' | 'full';
  /** How long the member has had it, in periods. */
  readonly age: number;
  /** True if the fault keeps the member from applying entries. */
  readonly blocksApply: boolean;
}

// All limits are in periods. A period is the election timeout, and at least a second.
const logStallLimit = 3;
const commitStallLimit = 3;
const applyStallLimit = 5;
/** A large flush takes seconds on a sound disk. */
const flushStallLimit = 30;
/** For a member that does make progress, but too little. */
const lagLimit = 30;
const caughtUpLimit = 2;
/** How long a slow write is remembered. */
const slowWriteMemory = 10;

/** Counts the ticks for which a position has not moved although work was pending. */
class Standstill {
  ticks = 0;
  private position = -1;

  tick(position: number, isPending: boolean): void {
    this.ticks = isPending && position === this.position ? this.ticks + 1 : 0;
    this.position = position;
  }
}

/**
 * Finds out whether this member makes progress.
 *
 * It counts ticks instead of reading a clock. Missed ticks are not repeated, so a process that was paused or had no
 * CPU does not blame its disk for that time. Time spent on applying entries, as in a large delete, is not lag either.
 */
export class FaultDetector {
  private readonly log = new Standstill();
  private readonly commit = new Standstill();
  private readonly apply = new Standstill();
  private readonly flush = new Standstill();
  private fullTicks = 0;
  /** One committed index is observed until it is applied, and then the newest one. */
  private lag = { index: 0, ticks: 0 };
  private slowest = { ticks: 0, remainingTicks: 0 };

  constructor(private readonly ticksPerPeriod: number) {}

  tick(sample: ProgressSample): void {
    const { applied, clusterCommit, isApplying } = sample;
    this.log.tick(sample.durableBatch, sample.durableBatch < sample.writtenBatch);
    this.commit.tick(sample.commit, sample.commit < sample.lastIndex);
    this.apply.tick(applied, applied < clusterCommit && !isApplying);
    this.flush.tick(sample.flushed, sample.isFlushBlocking);
    this.fullTicks = sample.isDiskFull ? this.fullTicks + 1 : 0;
    if (applied >= this.lag.index) this.lag = { index: clusterCommit, ticks: 0 };
    else if (!isApplying) this.lag.ticks++;
    // Writes of a similar duration keep the record, so it does not expire while the disk stays slow.
    if (2 * this.log.ticks >= this.slowest.ticks)
      this.slowest.remainingTicks = slowWriteMemory * this.ticksPerPeriod;
    if (--this.slowest.remainingTicks <= 0 || this.log.ticks > this.slowest.ticks)
      this.slowest.ticks = this.log.ticks;
  }

  /** The root cause comes first: a full disk stalls the log, and a stalled log causes lag. */
  get fault(): Fault | undefined {
    if (this.fullTicks > 0) return { cause: 'full', age: this.periods(this.fullTicks), blocksApply: false };
    return (
      this.exceeded(this.log.ticks, logStallLimit, 'stalled', true) ??
      this.exceeded(this.flush.ticks, flushStallLimit, 'stalled', false) ??
      this.exceeded(this.apply.ticks, applyStallLimit, 'lagging', true) ??
      this.exceeded(this.lag.ticks, lagLimit, 'lagging', true)
    );
  }

  /** Stricter than the absence of a fault, so that a member near a limit does not leave and return in turns. */
  get isCaughtUp(): boolean {
    const longest = Math.max(this.log.ticks, this.flush.ticks, this.lag.ticks);
    return this.fullTicks === 0 && this.periods(longest) < caughtUpLimit;
  }

  /** False while this member holds entries that the cluster fails to commit. */
  get seesCommits(): boolean {
    return this.periods(this.commit.ticks) < commitStallLimit;
  }

  /** True long before that is a fault, because members with equally slow disks reach the limit at different times. */
  get isFlushOverdue(): boolean {
    return this.periods(this.flush.ticks) >= flushStallLimit / 2;
  }

  /** The longest recent wait for the log, in periods. */
  get slowestWrite(): number {
    return this.periods(this.slowest.ticks);
  }

  private exceeded(
    ticks: number,
    limit: number,
    cause: Fault['cause'],
    blocksApply: boolean,
  ): Fault | undefined {
    const age = this.periods(ticks);
    return age < limit ? undefined : { cause, age, blocksApply };
  }

  private periods(ticks: number): number {
    return ticks / this.ticksPerPeriod;
  }
}
