import { latestWorkMs, type RequestCounts } from '@conclave/config-model';

const pastMs = 5 * 60_000;
const pastStepMs = 60_000;
const latestStepMs = 5_000;
/** The first work of a process meets cold code and caches. As a baseline, it would hide a slow canary. */
const warmUpMs = 15_000;

/** The totals of each name. Names are only appended, so a position identifies one. */
export type Totals = readonly RequestCounts[];

interface Snapshot {
  /** When it was due. Nothing was counted between that and `at`. */
  readonly since: number;
  readonly at: number;
  readonly totals: Totals;
}

/** Keeps earlier totals, from which the counts of a period follow. It needs no timer, because only work changes them. */
export class CountHistory {
  private readonly past = new Snapshots(pastMs);
  private readonly latest = new Snapshots(latestWorkMs + latestStepMs);
  private startedAt: number | undefined;

  constructor(private readonly copyTotals: () => Totals) {}

  /** Call it before each count. */
  advance(now: number): void {
    if (now >= this.latest.dueAt) this.latest.add(this.copyTotals(), now, latestStepMs);
    if (now < this.past.dueAt) return;
    this.past.add(this.copyTotals(), now, this.startedAt === undefined ? warmUpMs : pastStepMs);
    this.startedAt ??= now;
  }

  /** The totals before the past, and its duration. Undefined if it has no work. */
  beforePast(now: number): { readonly totals: Totals; readonly ms: number } | undefined {
    const [first, second] = this.past.within(now);
    if (first === undefined) return undefined;
    const skipsWarmUp = first.at === this.startedAt && second !== undefined && now - second.at >= warmUpMs;
    const { totals, since } = skipsWarmUp ? second : first;
    return { totals, ms: Math.round(Math.min(now - since, pastMs)) };
  }

  /** The totals before a period that has all work of the last 15 s, and none that is older than 20 s. */
  beforeLatest(now: number): Totals | undefined {
    return this.latest.within(now)[0]?.totals;
  }
}

class Snapshots {
  dueAt = -Infinity;
  private all: readonly Snapshot[] = [];

  constructor(private readonly keepMs: number) {}

  add(totals: Totals, now: number, nextInMs: number): void {
    const since = this.all.length === 0 ? now : this.dueAt;
    this.all = [...this.within(now), { since, at: now, totals }];
    this.dueAt = now + nextInMs;
  }

  within(now: number): readonly Snapshot[] {
    return this.all.filter(({ at }) => now - at < this.keepMs);
  }
}
