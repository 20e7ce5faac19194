import { table, thousands } from '../report.js';
import { median } from '../rounds.js';
import { type Feature } from './feature.js';
import { type FeatureFigures, growthFactor } from './features.js';

type Figures = readonly number[] | undefined;

const growthMax = 12;

export function featureTables({ growth, targets }: FeatureFigures): string {
  const growthRows = growth.map(({ row, figures: { usual, large, baseline, other } }) => [
    titleOf(row),
    figureOf(usual),
    figureOf(large),
    ratioOf(large, usual, growthMax),
    baselineOf(row, baseline),
    figureOf(other),
  ]);
  const targetRows = targets.map(({ row, figures: { own, baseline, other, otherBaseline } }) => [
    titleOf(row),
    figureOf(own),
    figureOf(other),
    ratioOf(own, other, row.overRelease),
    baselineOf(row, baseline),
    ratioOf(own, baseline, row.overBaseline),
    ratioOf(other, otherBaseline),
  ]);
  const large = `${growthFactor} times`;
  const failures = [...growth, ...targets].flatMap(({ row, failure }) =>
    failure === undefined ? [] : `FAILED: ${row.name}: ${failure}`,
  );
  return [
    ...failures,
    filledTable(
      ['Feature', 'Usual size', large, 'Growth', 'Baseline, usual size', `Other build, ${large}`],
      growthRows,
    ),
    filledTable(
      [
        'Work',
        'This build',
        'Other build',
        'Over the other build',
        'Baseline',
        'Over the baseline',
        'Other build over its baseline',
      ],
      targetRows,
    ),
  ]
    .filter((text) => text !== '')
    .join('\n\n');
}

/** A table without its empty columns, or nothing if it has no rows. */
function filledTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const isFilled = (_: string, column: number): boolean => rows.some((row) => row[column] !== '');
  const filled = rows.map((row) => row.filter(isFilled));
  return rows.length === 0 ? '' : table(head.filter(isFilled), filled);
}

function titleOf({ name, unit = 'ms' }: Feature): string {
  return `${name} (${unit})`;
}

function baselineOf({ baseline }: Feature, figures: Figures): string {
  return baseline === undefined || figures === undefined ? '' : `${baseline.name}: ${figureOf(figures)}`;
}

function figureOf(figures: Figures): string {
  if (figures === undefined) return '';
  const value = median(figures);
  return value >= 100 ? thousands(value) : value.toPrecision(3);
}

/** The median of the rounds' ratios. */
function ratioOf(dividend: Figures, divisor: Figures, atMost?: number): string {
  if (dividend === undefined || divisor === undefined) return '';
  const ratio = median(dividend.map((figure, round) => figure / divisor[round]));
  const verdict = atMost === undefined ? '' : `, at most ${atMost}: ${ratio <= atMost ? 'met' : 'MISSED'}`;
  return ratio.toFixed(2) + verdict;
}
