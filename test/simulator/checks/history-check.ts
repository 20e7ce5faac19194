import { type Schedule } from '../world/schedule.js';
import { Violation } from '../world/violation.js';

const keptMs = 120_000;

/** Checks W12 in a world where only a full store causes compactions: they keep the last two minutes. */
export class HistoryCheck {
  /** The true time at which each revision was first applied. */
  private readonly writtenAt = new Map<number, number>();
  private compacted = -1;

  constructor(
    private readonly schedule: Schedule,
    private readonly clockDrift: number,
  ) {}

  applied(revision: number, compacted: number): void {
    const { now } = this.schedule;
    if (!this.writtenAt.has(revision)) this.writtenAt.set(revision, now);
    if (compacted === this.compacted) return;
    this.compacted = compacted;
    const ageMs = now - (this.writtenAt.get(compacted) ?? 0);
    if (ageMs < keptMs * (1 - this.clockDrift))
      throw new Violation(
        'W12',
        `revision ${compacted} was compacted early after only ${Math.round(ageMs)} ms`,
      );
  }

  finish(): void {
    if (this.compacted < 0)
      throw new Violation('W12', 'the store was never compacted early, so this run shows nothing');
  }
}
