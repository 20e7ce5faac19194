import { type Clock, type Timer } from '../platform/clock.js';
import { fastTicksPerTick } from '../raft/early-election.js';

/** Drives an early election. No timer runs at other times, so an idle member is not woken more often. */
export class FastTicker {
  private timer: Timer | undefined;

  /** @param tick Returns true while it needs more ticks. */
  constructor(
    private readonly clock: Clock,
    private readonly heartbeatMs: number,
    private readonly tick: () => boolean,
  ) {}

  start(): void {
    this.timer ??= this.clock.after(this.heartbeatMs / fastTicksPerTick, () => {
      this.timer = undefined;
      if (this.tick()) this.start();
    });
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = undefined;
  }
}
