import { latestWorkMs } from '@conclave/config-model';
import { type Snapshot, type Totals } from './totals.js';
import { countsWithout, ValueChanges } from './value-changes.js';

const pastMs = 5 * 60_000;
const pastStepMs = 60_000;
const latestStepMs = 5_000;
/** The first work of a process meets cold code and caches. As a baseline, it would hide a slow canary. */
const warmUpMs = 15_000;

interface DueSnapshot extends Snapshot {
  /** When it was due. Nothing was counted between that and `at`. */
  readonly since: number;
}

/** The work with which the config center compares a change. */
export interface Baseline {
  readonly counts: Totals;
  readonly ms: number;
  /** All work of the last 15 s, and none that is older than 20 s. */
  readonly latest: Totals;
}

/** Keeps earlier totals, from which the counts of a period follow. It needs no timer, because only work changes them. */
export class CountHistory {
  private readonly past = new Snapshots(pastMs);
  private readonly latest = new Snapshots(latestWorkMs + latestStepMs);
  private readonly changes: ValueChanges;
  private startedAt: number | undefined;

  constructor(private readonly copyTotals: () => Totals) {
    this.changes = new ValueChanges(copyTotals);
  }

  /** Call it before each count. */
  advance(now: number): void {
    this.changes.advance(now);
    if (now >= this.latest.dueAt) this.latest.add(this.copyTotals(), now, latestStepMs);
    if (now < this.past.dueAt) return;
    this.past.add(this.copyTotals(), now, this.startedAt === undefined ? warmUpMs : pastStepMs);
    this.startedAt ??= now;
  }

  noteChange(now: number): void {
    this.changes.note(now, this.beforeLatest(now));
  }

  /** It leaves out the work under replaced values whose errors ended with them. */
  baseline(now: number): Baseline {
    const totals = this.copyTotals();
    const { totals: start = totals, ms = 0 } = this.beforePast(now) ?? {};
    const undone = this.changes.undonePeriods(start, now);
    return {
      counts: countsWithout(undone, totals, start),
      ms: Math.round(ms),
      latest: countsWithout(undone, totals, this.beforeLatest(now) ?? totals),
    };
  }

  /** The totals before the past, and its duration. Undefined if it has no work. */
  private beforePast(now: number): { readonly totals: Totals; readonly ms: number } | undefined {
    const [first, second] = this.past.within(now);
    if (first === undefined) return undefined;
    const skipsWarmUp = first.at === this.startedAt && second !== undefined && now - second.at >= warmUpMs;
    const { totals, since } = skipsWarmUp ? second : first;
    return { totals, ms: Math.min(now - since, pastMs) };
  }

  private beforeLatest(now: number): Totals | undefined {
    return this.latest.within(now)[0]?.totals;
  }
}

class Snapshots {
  dueAt = -Infinity;
  private all: readonly DueSnapshot[] = [];

  constructor(private readonly keepMs: number) {}

  add(totals: Totals, now: number, nextInMs: number): void {
    const since = this.all.length === 0 ? now : this.dueAt;
    this.all = [...this.within(now), { since, at: now, totals }];
    this.dueAt = now + nextInMs;
  }

  within(now: number): readonly DueSnapshot[] {
    return this.all.filter(({ at }) => now - at < this.keepMs);
  }
}
