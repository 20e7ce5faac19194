import { firstLatencyBucket, overdueMs, type RequestCounts, requestOutcomes } from '@conclave/config-model';
import { countsBetween, type Snapshot, type Totals } from './totals.js';

/** Work that began with the earlier values can still fail for this long: usually, and if it hangs. */
const settleMs: readonly number[] = [2_000, overdueMs + 2_000];
/** Less time, or fewer errors that have not occurred, can be a lull in an outage. */
const observedMinMs = 3_000;
const missingErrorsMin = 5;
const changesMax = 8;
const errorOutcomes = Object.values(requestOutcomes).filter((outcome) => outcome !== requestOutcomes.ok);

/** One change of the application's values, or several in quick succession. */
interface Change {
  readonly began: Totals;
  /** The totals before the last seconds of the earlier values. */
  readonly beforeEnding: Totals;
  lastAt: number;
  /** One for each of {@link settleMs} that has passed before the next change. */
  readonly settled: Snapshot[];
}

/** The work of some names between two totals. */
export interface Period {
  readonly from: Totals;
  readonly to: Totals;
  readonly rows: ReadonlySet<number>;
}

/** Finds the work under replaced values whose errors ended with them. In a baseline, it would excuse the next mistake. */
export class ValueChanges {
  private changes: readonly Change[] = [];
  private dueAt = Infinity;

  constructor(private readonly copyTotals: () => Totals) {}

  /** Call it before each count. */
  advance(now: number): void {
    while (now >= this.dueAt) {
      const { settled, lastAt } = this.changes.at(-1)!;
      settled.push({ at: this.dueAt, totals: this.copyTotals() });
      this.dueAt = lastAt + (settleMs[settled.length] ?? Infinity);
    }
  }

  /** @param beforeLatest undefined if the last seconds have no work. */
  note(now: number, beforeLatest: Totals | undefined): void {
    this.advance(now);
    this.dueAt = now + settleMs[0]!;
    const last = this.changes.at(-1);
    if (last?.settled.length === 0) {
      last.lastAt = now;
      return;
    }
    const began = this.copyTotals();
    const change = { began, beforeEnding: beforeLatest ?? began, lastAt: now, settled: [] };
    this.changes = [...this.changes, change].slice(-changesMax);
  }

  /** Newest first. @param beforeBaseline earlier work is not considered. */
  undonePeriods(beforeBaseline: Totals, now: number): readonly Period[] {
    const totals = this.copyTotals();
    const periods: Period[] = [];
    for (const [at, { began, beforeEnding, settled }] of [...this.changes.entries()].reverse()) {
      const to = settled.findLast((each) => now - each.at >= observedMinMs)?.totals;
      if (to === undefined) continue;
      const previous = this.changes[at - 1];
      const start = previous?.settled[0]!.totals ?? [];
      const during = countsBetween(began, start, beforeBaseline);
      const ending = countsBetween(began, start, beforeEnding);
      const afterwards = countsWithout(periods, totals, to);
      const rows = errorOutcomes
        .filter((outcome) => ending.some((counts) => counts[outcome]! > 0))
        .flatMap((outcome) => recoveredRows(outcome, during, afterwards));
      if (rows.length > 0) periods.push({ from: previous?.began ?? [], to, rows: new Set(rows) });
    }
    return periods;
  }
}

/** What was counted between `start` and `end`, outside the periods. @param periods newest first. They may overlap. */
export function countsWithout(periods: readonly Period[], end: Totals, start: Totals): Totals {
  const before = (totals: Totals, row: number, at: number): number => totals[row]?.[at] ?? 0;
  return end.map((counts, row) => {
    const own = periods.filter(({ rows }) => rows.has(row)).reverse();
    return counts.map((total, at) => {
      let [kept, position] = [0, before(start, row, at)];
      for (const { from, to } of own) {
        kept += Math.max(0, before(from, row, at) - position);
        position = Math.max(position, before(to, row, at));
      }
      return kept + total - position;
    });
  });
}

/**
 * The names that have had under half as many errors since as their earlier rates predict. Empty unless the errors of all
 * names together have clearly fallen that far.
 */
function recoveredRows(outcome: number, during: Totals, afterwards: Totals): readonly number[] {
  const names = during.flatMap((counts, row) => {
    if (counts[outcome] === 0) return [];
    const rate = counts[outcome]! / totalOf(counts);
    const predicted = rate * totalOf(afterwards[row]!);
    return { row, predicted, variance: predicted * (1 - rate), observed: afterwards[row]![outcome]! };
  });
  const sumOf = (key: 'predicted' | 'variance' | 'observed'): number =>
    names.reduce((sum, name) => sum + name[key], 0);
  const needed = Math.max(missingErrorsMin, sumOf('predicted') / 2, 2 * Math.sqrt(sumOf('variance')));
  if (sumOf('predicted') - sumOf('observed') < needed) return [];
  return names.filter(({ predicted, observed }) => observed < predicted / 2).map(({ row }) => row);
}

function totalOf(counts: RequestCounts): number {
  return counts.slice(0, firstLatencyBucket).reduce((sum, count) => sum + count);
}
