import { table, thousands } from './report.js';
import { type Comparison, median } from './rounds.js';

/** One side of a ratio, with its figure of each round. */
export interface Series {
  readonly name: string;
  readonly figures: readonly number[];
}

/** A ratio of two figures that were measured in the same rounds. */
export interface RatioRow {
  readonly name: string;
  readonly unit: string;
  readonly dividend: Series;
  readonly divisor: Series;
  readonly atLeast?: number;
  readonly atMost?: number;
}

export function comparedRow({ name, conclave, etcd }: Comparison, peer: string): RatioRow {
  return {
    name,
    unit: '/s',
    dividend: { name: 'Conclave', figures: conclave },
    divisor: { name: peer, figures: etcd },
  };
}

export function ratioRowTable(rows: readonly RatioRow[]): string {
  return table(['Row', 'Ratio', 'Spread', 'Target', 'Medians'], rows.map(cellsOf));
}

function cellsOf(row: RatioRow): string[] {
  const { name, unit, dividend, divisor } = row;
  const ratios = dividend.figures.map((figure, round) => figure / divisor.figures[round]);
  const absolute = (series: Series): string => {
    const value = median(series.figures);
    return `${series.name} ${value >= 100 ? thousands(value) : value.toPrecision(3)}${unit}`;
  };
  return [
    name,
    median(ratios).toFixed(2),
    ratios.length === 1 ? '' : `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
    verdict(row, median(ratios)),
    `${absolute(dividend)}, ${absolute(divisor)}`,
  ];
}

function verdict({ atLeast, atMost }: RatioRow, ratio: number): string {
  if (atLeast !== undefined) return `at least ${atLeast}: ${ratio >= atLeast ? 'met' : 'MISSED'}`;
  return atMost === undefined ? '' : `at most ${atMost}: ${ratio <= atMost ? 'met' : 'MISSED'}`;
}
