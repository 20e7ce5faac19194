import { type Result } from './play.js';
import { type Kind, kinds, methods, type Scenario, type Truth } from './scenario.js';

export interface Played {
  readonly scenario: Scenario;
  readonly result: Result;
}

/** A harmful change must be stopped, and any other must be kept and pass. An undecided change is always wrong. */
export function isMisjudged({ scenario, result }: Played): boolean {
  if (kinds[scenario.kind].truth === 'harmful') return result.outcome !== 'stopped';
  return result.outcome !== 'kept' || result.exitsWithFailure === true;
}

export function describe({ scenario, result }: Played): string {
  const { seed, kind, method, fleet, incident } = scenario;
  const circumstances = `${fleet.size} ${fleet.role}, ${fleet.builds.length} builds, incident ${incident}`;
  return `seed ${seed}: ${kind}, ${method}, ${circumstances}: ${result.outcome} after ${Math.round(result.afterMs / 1_000)} s (${result.detail})`;
}

/** A Markdown table of the changes that were rolled back, aborted or paused, and of the releases that exit with 4. */
export function tableOf(played: readonly Played[]): readonly string[] {
  const names = Object.keys(kinds) as Kind[];
  const rowOf = (title: string, included: readonly Kind[]): string => {
    const own = played.filter(({ scenario }) => included.includes(scenario.kind));
    const [direct, rollouts] = methods.map((method) =>
      own.filter(({ scenario }) => scenario.method === method),
    );
    const stopped = [direct, rollouts, own].map((each) =>
      cellOf(each, ({ outcome }) => outcome === 'stopped'),
    );
    const failed = cellOf(direct, ({ exitsWithFailure }) => exitsWithFailure === true);
    return `| ${[title, ...stopped, failed].join(' | ')} |`;
  };
  const rowsOf = (truth: Truth): readonly string[] => {
    const own = names.filter((name) => kinds[name].truth === truth);
    const rows = own.map((name) => rowOf(name, [name]));
    return own.length === 1 ? rows : [...rows, rowOf(`**all ${truth}**`, own)];
  };
  return [
    '| Change | Direct releases rolled back | Rollouts aborted or paused | Together | Direct releases that exit with 4 |',
    '|---|---|---|---|---|',
    ...(['harmful', 'harmless', 'outage'] as const).flatMap(rowsOf),
    '',
    'Misjudged:',
    ...causesOf(played),
  ];
}

/** Counts the misjudged changes by their truth, method and result, the most frequent first. */
function causesOf(played: readonly Played[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const { scenario, result } of played.filter(isMisjudged)) {
    const cause = `${kinds[scenario.kind].truth}, ${scenario.method}: ${result.detail}`;
    counts.set(cause, (counts.get(cause) ?? 0) + 1);
  }
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([cause, count]) => `${String(count).padStart(5)}  ${cause}`);
}

function cellOf(played: readonly Played[], counts: (result: Result) => boolean): string {
  const count = played.filter(({ result }) => counts(result)).length;
  return `${count} of ${played.length} (${((100 * count) / Math.max(1, played.length)).toFixed(1)}%)`;
}
