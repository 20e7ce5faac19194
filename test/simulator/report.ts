import { type PlantedBug } from './planted/planted-bug.js';
import { type RunResult } from './run.js';

/** The result of one seed in one line. */
export function lineOf(result: RunResult, wallMs: number): string {
  const { seed, hash, answers, entries, watchEvents, expiries, crashes, virtualMs, violation } = result;
  const all = [...Object.entries(result.faults), ...Object.entries(result.network)] as [string, number][];
  const happened = all.filter(([, count]) => count > 0);
  return [
    `seed ${seed}`,
    `trace ${hash}`,
    `${answers} answers`,
    `${entries} entries`,
    `${watchEvents} watch events`,
    `${expiries} expiries`,
    ...(result.members > 1 ? [`${result.leaders} leaders`] : []),
    `${crashes} crashes`,
    `faults {${happened.map(([kind, count]) => `${kind} ${count}`).join(', ')}}`,
    `${(virtualMs / 1000).toFixed(1)} s simulated in ${wallMs.toFixed(0)} ms`,
    violation === undefined ? 'ok' : `VIOLATION ${violation.property}`,
  ].join('  ');
}

/** The mistake that was planted into the engine. */
export interface Planted {
  readonly planted?: PlantedBug | undefined;
  readonly mutant?: string | undefined;
  /** The arguments that define the world, besides seed and members. */
  readonly worldArguments?: string | undefined;
}

/** Everything that a person needs to understand a violation, and the command that repeats it. */
export function reportOf(result: RunResult, given: Planted = {}): string {
  const { violation, seed, tail, virtualMs } = result;
  if (violation === undefined) return '';
  const flaw =
    given.mutant !== undefined
      ? ` --mutant=${given.mutant}`
      : given.planted === undefined
        ? ''
        : ` --planted=${given.planted.name}`;
  const members = result.members === 1 ? '' : ` --members=${result.members}`;
  const replay = `npm run sim -- --seed=${seed}${members}${given.worldArguments ?? ''}${flaw} --trace`;
  return [
    '',
    `Property ${violation.property} does not hold at ${virtualMs.toFixed(3)} ms:`,
    `  ${violation.message}`,
    '',
    `The last ${tail.length} events:`,
    ...tail.map((line) => `  ${line}`),
    '',
    `See it again: ${replay}`,
    '',
  ].join('\n');
}

/** The engine reports an exception in a request handler as an internal error, without its class. */
const programmingError =
  /\b(?:(?:Type|Reference|Range|Syntax)Error\b|internal error: (?!invariant broken)).*/;

/** Reports whether a violation found the mutant, after `seeds` seeds. A programming error proves nothing about the checks. */
export function foundLine({ seed, violation, tail }: RunResult, seeds: number): string {
  const error = programmingError.exec([violation?.message, ...tail].join('\n'));
  if (error !== null) return `not found: the mutant has a programming error in seed ${seed}: ${error[0]}`;
  const { user, system } = process.cpuUsage();
  const cpu = ((user + system) / 1e6).toFixed(1);
  return `found in seed ${seed}, number ${seeds}, by ${violation?.property}, after ${cpu} CPU seconds`;
}
