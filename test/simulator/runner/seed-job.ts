import { runSeed, type RunResult } from '../run.js';
import { type Arguments } from './arguments.js';

/** The result of one seed. */
export interface SeedOutcome {
  readonly result: RunResult;
  readonly wallMs: number;
  readonly cpuSeconds: number;
  /** The hash of the trace of a second run, if there was one. */
  readonly secondHash: string | undefined;
}

/** One seed in this many is run twice. A world that does not repeat itself proves nothing. */
const repeatedShare = 100;

export async function runJob(
  seed: number,
  {
    planted,
    mutant,
    members,
    profile,
    twice,
  }: Pick<Arguments, 'planted' | 'mutant' | 'members' | 'profile' | 'twice'>,
  print?: (line: string) => void,
): Promise<SeedOutcome> {
  const started = performance.now();
  const before = process.cpuUsage();
  const run = (): Promise<RunResult> => runSeed(seed, { planted, members, profile, print });
  // A mutant is expected to fail, so repeating its run would cost more than the stack traces do.
  const result = await (mutant === undefined ? withoutStacks(run) : run());
  const wallMs = performance.now() - started;
  const isRepeated = twice || (seed % repeatedShare === 0 && result.violation === undefined);
  const secondHash = isRepeated ? (await runSeed(seed, { planted, members, profile })).hash : undefined;
  const { user, system } = process.cpuUsage(before);
  return { result, wallMs, cpuSeconds: (user + system) / 1e6, secondHash };
}

/**
 * Runs without stack traces, because engines create many errors and the traces take time. A run that fails is
 * repeated with them.
 */
async function withoutStacks(run: () => Promise<RunResult>): Promise<RunResult> {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = 0;
  const result = await run();
  Error.stackTraceLimit = before;
  return result.violation === undefined ? result : run();
}
