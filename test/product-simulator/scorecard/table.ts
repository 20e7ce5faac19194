import { type Result } from './play.js';
import { type Kind, kinds, methods, type Scenario, type Truth } from './scenario.js';

export interface Played {
  readonly scenario: Scenario;
  readonly result: Result;
}

/** An undecided change is wrong whatever its truth is. */
export function isMisjudged({ scenario, result }: Played): boolean {
  return result.outcome !== (kinds[scenario.kind].truth === 'harmful' ? 'stopped' : 'kept');
}

export function describe({ scenario, result }: Played): string {
  const { seed, kind, method, fleet, incident } = scenario;
  const circumstances = `${fleet.size} ${fleet.role}, ${fleet.builds.length} builds, incident ${incident}`;
  return `seed ${seed}: ${kind}, ${method}, ${circumstances}: ${result.outcome} after ${Math.round(result.afterMs / 1_000)} s (${result.detail})`;
}

/** A Markdown table of the changes that were rolled back, aborted or paused. */
export function tableOf(played: readonly Played[]): readonly string[] {
  const names = Object.keys(kinds) as Kind[];
  const rowOf = (title: string, included: readonly Kind[]): string => {
    const own = played.filter(({ scenario }) => included.includes(scenario.kind));
    const byMethod = methods.map((method) => own.filter(({ scenario }) => scenario.method === method));
    return `| ${[title, ...[...byMethod, own].map(cellOf)].join(' | ')} |`;
  };
  const rowsOf = (truth: Truth): readonly string[] => {
    const own = names.filter((name) => kinds[name].truth === truth);
    const rows = own.map((name) => rowOf(name, [name]));
    return own.length === 1 ? rows : [...rows, rowOf(`**all ${truth}**`, own)];
  };
  const harmful = played.filter(({ scenario }) => kinds[scenario.kind].truth === 'harmful');
  return [
    '| Change | Direct releases rolled back | Rollouts aborted or paused | Together |',
    '|---|---|---|---|',
    ...(['harmful', 'harmless', 'outage'] as const).flatMap(rowsOf),
    '',
    `Harmful releases that were called working: ${harmful.filter(({ result }) => result.isCalledWorking).length}`,
    `Undecided changes: ${played.filter(({ result }) => result.outcome === 'open').length}`,
  ];
}

function cellOf(played: readonly Played[]): string {
  const stopped = played.filter(({ result }) => result.outcome === 'stopped').length;
  return `${stopped} of ${played.length} (${((100 * stopped) / Math.max(1, played.length)).toFixed(1)}%)`;
}
