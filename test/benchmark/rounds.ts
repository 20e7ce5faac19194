import { type TargetName } from './target.js';

/**
 * One figure for each target. The rounds alternate between the targets, so that a drift of the machine
 * affects all of them.
 */
export interface Comparison {
  readonly name: string;
  readonly unit: string;
  readonly conclave: readonly number[];
  readonly etcd: readonly number[];
  /** Our median divided by etcd's median. */
  readonly ratio: number;
  /** The required minimum of the ratio; undefined for figures that are only shown for information. */
  readonly floor: number | undefined;
  /** Further information for the last column of the table. */
  readonly note: string;
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** Runs `measure` on each target in turn, `rounds` times, and compares the medians. */
export async function compare<T>(
  about: { readonly name: string; readonly unit: string; readonly floor?: number },
  targets: Readonly<Record<TargetName, T>>,
  rounds: number,
  measure: (target: T) => Promise<number>,
  note: () => Promise<string> | string = () => '',
): Promise<Comparison> {
  const title = `${about.name} (${about.unit})`;
  const figures = await alternate(title, ['conclave', 'etcd'], rounds, (name) => measure(targets[name]));
  const ratio = median(figures.conclave) / median(figures.etcd);
  return { ...about, floor: about.floor, ...figures, ratio, note: await note() };
}

/** Measures each side once per round, and reverses their order after every round. */
export async function alternate<Name extends string>(
  title: string,
  sides: readonly Name[],
  rounds: number,
  measure: (side: Name) => Promise<number>,
): Promise<Record<Name, number[]>> {
  const figures = Object.fromEntries(sides.map((side) => [side, [] as number[]])) as Record<Name, number[]>;
  for (let round = 0; round < rounds; round++) {
    for (const side of round % 2 === 0 ? sides : [...sides].reverse()) {
      const figure = await measure(side);
      figures[side].push(figure);
      process.stderr.write(
        `  ${title}, round ${round + 1}/${rounds}, ${side}: ${figure.toFixed(figure < 100 ? 2 : 0)}\n`,
      );
    }
  }
  return figures;
}
