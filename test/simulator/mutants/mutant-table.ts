import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { type Mutant, readMutants, repository } from './mutants.js';

/** The result of the search for one mutant. */
export interface Search {
  /** The output of the simulator. */
  readonly output: string;
  /** Undefined when no seed showed the mutant. */
  readonly found:
    | { readonly seeds: number; readonly property: string; readonly cpuSeconds: number }
    | undefined;
}

/** The built program, because only there can the engine be replaced. */
const program = join(repository, 'test/dist/simulator/main.js');

/** Searches for a mutant in its own process, seed by seed, for at most `within` CPU seconds. */
export function search(
  { file, world }: Mutant,
  seeds: string,
  within: number,
  nodeArguments: readonly string[] = [],
): Search {
  const args = [program, '--members=3', `--seeds=${seeds}`, `--mutant=${file}`, `--within=${within}`];
  if (world !== undefined)
    args.push(`--scenario=${join(repository, 'test/simulator/scenarios', world)}.json`);
  const { stdout, stderr } = spawnSync(process.execPath, [...nodeArguments, ...args], { encoding: 'utf8' });
  const output = stdout + stderr;
  const found = /^found in seed \d+, number (\d+), by (\w+), after ([\d.]+) CPU seconds$/m.exec(stdout);
  if (found === null) return { output, found: undefined };
  return { output, found: { seeds: Number(found[1]), property: found[2], cpuSeconds: Number(found[3]) } };
}

/** Searches for every mutant and prints a row for each. @returns the number of mutants not found */
export function searchAll(seeds: string, within: number, print: (line: string) => void): number {
  let missed = 0;
  print('| mutant | seeds | CPU s | first property |');
  print('|---|---|---|---|');
  for (const mutant of readMutants()) {
    const { name, world } = mutant;
    const { found } = search(mutant, seeds, within);
    if (found === undefined) missed++;
    const row =
      found === undefined ? 'not found | | ' : `${found.seeds} | ${found.cpuSeconds} | ${found.property}`;
    print(`| ${name}${world === undefined ? '' : ' (directed)'} | ${row} |`);
  }
  return missed;
}
