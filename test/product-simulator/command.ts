import { parseArgs } from 'node:util';
import { describe } from './operations/operation.js';
import { deploymentPlanOf, planOf, restartPlanOf, rotationPlanOf, verdictPlanOf } from './operations/plan.js';
import { plantedBugs } from './planted-bugs.js';
import { run, type RunOptions, type RunResult, type Violation } from './run.js';
import { runScorecard } from './scorecard/scorecard.js';
import { shrink } from './shrink.js';

const flags = {
  seed: { type: 'string', default: '1' },
  seeds: { type: 'string' },
  operations: { type: 'string', default: '200' },
  restarts: { type: 'string', default: '24' },
  deployments: { type: 'string', default: '24' },
  verdicts: { type: 'string', default: '24' },
  rotations: { type: 'string', default: '24' },
  find: { type: 'string' },
  planted: { type: 'string' },
  'keep-going': { type: 'boolean' },
  scorecard: { type: 'boolean' },
  shrink: { type: 'boolean' },
  trace: { type: 'boolean' },
  twice: { type: 'boolean' },
  quiet: { type: 'boolean' },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof flags }>>['values'];

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs `npm run sim:product`, and resolves to its exit code. */
export async function main(args: string[]): Promise<number> {
  const { values } = parseArgs({ args, options: flags });
  const [first, last = first] = (values.seeds ?? values.seed).split('..').map(Number);
  const counts = [
    values.operations,
    values.restarts,
    values.deployments,
    values.verdicts,
    values.rotations,
  ].map(Number);
  if (![first, last, ...counts].every(Number.isInteger) || last < first)
    throw new Error('expected integers, as in --seeds=1..1000 --operations=200');
  if (values.scorecard) {
    await runScorecard({ first, last, trace: values.trace === true, print });
    return 0;
  }
  const results = new Map<number, readonly RunResult[]>();
  const startedAt = performance.now();
  let hasFailed = false;
  for (let seed = first; seed <= last && (!hasFailed || values['keep-going']); seed += 1) {
    for (const options of runsOf(seed, values)) {
      const { result, isFailure } = await runChecked(options, values);
      results.set(seed, [...(results.get(seed) ?? []), result]);
      hasFailed ||= isFailure;
    }
  }
  if (last > first) printSummary(results, performance.now() - startedAt);
  return hasFailed ? 1 : 0;
}

async function runChecked(
  options: RunOptions,
  values: Flags,
): Promise<{ result: RunResult; isFailure: boolean }> {
  const fails = ({ signature, message }: Violation): boolean =>
    new RegExp(values.find ?? '').test(`${signature}: ${message}`);
  const { seed } = options;
  const result = await run({
    ...options,
    ...(values['keep-going'] ? {} : { stopsAt: fails }),
    print: values.trace && !values.shrink ? print : undefined,
  });
  const violation = result.violations.find(fails);
  if (!values.quiet)
    print(
      `seed ${seed}: ${Math.round(result.simulatedMs / 1_000)} simulated seconds, digest ${result.digest}`,
    );
  if (violation !== undefined)
    print(`seed ${seed}, operation ${violation.step}: ${violation.signature}: ${violation.message}`);
  if (violation !== undefined && values.shrink)
    await printShrunk(options, (each) => fails(each) && each.signature === violation.signature, values);
  const differs =
    values.twice === true && violation === undefined && (await run(options)).digest !== result.digest;
  if (differs) print(`seed ${seed} does not replay: its second run has another digest`);
  return { result, isFailure: violation !== undefined || differs };
}

function runsOf(
  seed: number,
  { operations, restarts, deployments, verdicts, rotations, planted }: Flags,
): readonly RunOptions[] {
  const plant = plantedBugs.find(({ name }) => name === planted);
  if (planted !== undefined && plant === undefined)
    throw new Error(`--planted must be one of: ${plantedBugs.map(({ name }) => name).join(', ')}`);
  const plans = [
    ...(Number(operations) > 0 ? [planOf(seed, Number(operations))] : []),
    ...(Number(restarts) > 0 ? [restartPlanOf(seed, Number(restarts))] : []),
    ...(Number(deployments) > 0 ? [deploymentPlanOf(seed, Number(deployments))] : []),
    ...(Number(verdicts) > 0 ? [verdictPlanOf(seed, Number(verdicts))] : []),
    ...(Number(rotations) > 0 ? [rotationPlanOf(seed, Number(rotations))] : []),
  ];
  return plans.map((plan) => ({ seed, operations: plan, plant }));
}

async function printShrunk(
  options: RunOptions,
  stopsAt: (each: Violation) => boolean,
  { trace }: Flags,
): Promise<void> {
  const { operations, violation } = (await shrink({ ...options, stopsAt }))!;
  if (trace) await run({ ...options, operations, stopsAt, print });
  for (const [at, operation] of operations.entries()) print(`  ${at + 1}. ${describe(operation)}`);
  print(`  ${violation.signature}: ${violation.message}`);
}

function printSummary(results: ReadonlyMap<number, readonly RunResult[]>, elapsedMs: number): void {
  const found = new Map<string, { seed: number; step: number }[]>();
  const succeeded = new Map<string, boolean>();
  for (const [seed, runs] of results) {
    const violations = runs.flatMap((each) => each.violations);
    for (const signature of new Set(violations.map((each) => each.signature))) {
      const { step } = violations.find((each) => each.signature === signature)!;
      found.set(signature, [...(found.get(signature) ?? []), { seed, step }]);
    }
    for (const [route, isOk] of runs.flatMap(({ routes }) => [...routes]))
      succeeded.set(route, isOk || succeeded.get(route) === true);
  }
  print(`\n${results.size} seeds, ${(elapsedMs / results.size / 1_000).toFixed(2)} s per seed`);
  if (found.size > 0) print('\n| Signature | Seeds | Earliest (seed@operation) |\n|---|---|---|');
  for (const [signature, places] of [...found].sort(([a], [b]) => a.localeCompare(b))) {
    const earliest = places
      .toSorted((a, b) => a.step - b.step)
      .slice(0, 3)
      .map(({ seed, step }) => `${seed}@${step}`);
    print(`| ${signature} | ${places.length} | ${earliest.join(' ')} |`);
  }
  for (const [route] of [...succeeded].filter(([, isOk]) => !isOk)) print(`never succeeded: ${route}`);
}
