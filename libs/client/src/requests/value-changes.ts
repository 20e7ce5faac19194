import { firstLatencyBucket, type RequestCounts, requestOutcomes } from '@conclave/config-model';
import { countsBetween, type Period, type Snapshot, type Totals } from './totals.js';

/** Work that began with the earlier values can still fail in this time. */
const settleMs = 2_000;
const changesMax = 8;
const errorsMin = 3;
const errorOutcomes = Object.values(requestOutcomes).filter((outcome) => outcome !== requestOutcomes.ok);
const beginning: Snapshot = { at: -Infinity, totals: [] };

/** One change of the application's values, or several in quick succession. */
interface Change {
  readonly began: Snapshot;
  /** The totals before the last seconds of the earlier values. */
  readonly beforeEnding: Totals;
  settlesAt: number;
  settled?: Snapshot;
}

/** Finds the time under replaced values whose errors ended with them. In a baseline, it would excuse the next mistake. */
export class ValueChanges {
  private changes: readonly Change[] = [];

  constructor(private readonly copyTotals: () => Totals) {}

  /** Call it before each count. */
  advance(now: number): void {
    const last = this.changes[this.changes.length - 1];
    if (last !== undefined && last.settled === undefined && now >= last.settlesAt)
      last.settled = { at: last.settlesAt, totals: this.copyTotals() };
  }

  /** @param beforeLatest undefined if the last seconds have no work. */
  note(now: number, beforeLatest: Totals | undefined): void {
    this.advance(now);
    const last = this.changes.at(-1);
    const settlesAt = now + settleMs;
    if (last !== undefined && last.settled === undefined) {
      last.settlesAt = settlesAt;
      return;
    }
    const began = { at: now, totals: this.copyTotals() };
    const change = { began, beforeEnding: beforeLatest ?? began.totals, settlesAt };
    this.changes = [...this.changes, change].slice(-changesMax);
  }

  /** Oldest first, and without overlaps. @param beforeBaseline earlier work is not considered. */
  undonePeriods(beforeBaseline: Totals): readonly Period[] {
    const current = this.changes.at(-1)?.settled;
    if (current === undefined) return [];
    const afterwards = countsBetween(this.copyTotals(), current.totals);
    const periods: Period[] = [];
    for (const [at, { began, beforeEnding, settled }] of this.changes.entries()) {
      const previous = this.changes[at - 1];
      const start = (previous?.settled ?? beginning).totals;
      const during = countsBetween(began.totals, start, beforeBaseline);
      const ending = countsBetween(began.totals, start, beforeEnding);
      const hasEndedWithIt = (outcome: number): boolean =>
        ending.some((counts) => counts[outcome]! > 0) && hasEnded(outcome, during, afterwards);
      if (!errorOutcomes.some(hasEndedWithIt)) continue;
      const from = previous?.began ?? beginning;
      const overlaps = periods.length > 0 && periods.at(-1)!.to === previous?.settled;
      periods.push({ from: overlaps ? periods.pop()!.from : from, to: settled! });
    }
    return periods;
  }
}

/** True when later work has clearly under half of the errors that the earlier rates of the same names predict. */
function hasEnded(outcome: number, during: Totals, afterwards: Totals): boolean {
  let [errors, predicted, variance, observed] = [0, 0, 0, 0];
  for (const [row, counts] of during.entries()) {
    if (counts[outcome] === 0) continue;
    const rate = counts[outcome]! / totalOf(counts);
    const later = afterwards[row]!;
    errors += counts[outcome]!;
    predicted += rate * totalOf(later);
    variance += rate * (1 - rate) * totalOf(later);
    observed += later[outcome]!;
  }
  return errors >= errorsMin && predicted - observed > Math.max(predicted / 2, 2 * Math.sqrt(variance));
}

function totalOf(counts: RequestCounts): number {
  return counts.slice(0, firstLatencyBucket).reduce((sum, count) => sum + count);
}
