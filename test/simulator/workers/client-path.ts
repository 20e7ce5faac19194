import { type Gate } from '../world/gate.js';
import { type ClientParts } from '../clients/connection.js';

/** How often the connection to a member has stood still. */
export interface PathCounts {
  clientClogs: number;
}

/**
 * The path between one client and one member. It delays messages and keeps those of a stream in order. Now
 * and then it stands still for a while, so that everything on it arrives late.
 */
export class ClientPath {
  /** When true, the path only delays messages. */
  isCalm = false;
  /** The true time by which every message so far has arrived. */
  emptyAt = 0;
  private passed = 0;
  private clearAt = 0;
  private stalledUntil = 0;

  constructor(
    private readonly parts: Pick<ClientParts, 'fate' | 'schedule'>,
    private readonly counts: PathCounts,
    private readonly client: number,
    private readonly clogChance: number,
    private readonly clogMs: number,
  ) {}

  /** The true time at which a message sent now arrives, not before `earliest`. */
  arrival(earliest = 0): number {
    const { fate, schedule } = this.parts;
    const number = ++this.passed;
    if (!this.isCalm && fate.chance(this.clogChance, 'client clog', this.client, number)) {
      this.counts.clientClogs++;
      this.clearAt = schedule.now + fate.below(this.clogMs, 'client clog time', this.client, number);
    }
    const delay = fate.below(3_000, 'client path', this.client, number) / 1000;
    const opensAt = this.isCalm ? 0 : this.clearAt;
    return Math.max(schedule.now + delay, opensAt, this.stalledUntil, earliest);
  }

  /** Delays all further messages until this time has passed, also on a calm path. */
  stall(ms: number): void {
    this.stalledUntil = this.parts.schedule.now + ms;
  }

  /** Calls back at a true time. */
  at(time: number, label: string, run: () => void, gate?: Gate): void {
    const { schedule } = this.parts;
    this.emptyAt = Math.max(this.emptyAt, time);
    schedule.after(time - schedule.now, label, () => (gate === undefined ? run() : gate.pass(run)));
  }
}
