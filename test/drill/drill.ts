import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkHistory } from './checks/check-history.js';
import { type Finding } from './checks/finding.js';
import { type History } from './history.js';
import { describeStep, firstLauncher, planSteps, type StepKind } from './plan.js';
import { isValueKind } from './rollout-values.js';
import { act, initialPods, settle } from './steps.js';
import { startTraffic } from './world/traffic.js';
import { startWorld, type World } from './world/world.js';

export interface DrillOptions {
  readonly seed: number;
  readonly steps: number;
  readonly kinds: readonly StepKind[];
  readonly signal: AbortSignal;
  readonly onProgress?: (stage: string) => void;
}

export interface DrillResult {
  readonly seed: number;
  readonly history: History;
  readonly findings: readonly Finding[];
  readonly stages: readonly { readonly at: number; readonly name: string }[];
  /** It is deleted if there are no findings. */
  readonly logFolder: string;
}

/** Runs one seed on the packages in `CONCLAVE_PACKAGES`, or else on those of the checkout. */
export async function runDrill(options: DrillOptions): Promise<DrillResult> {
  const { seed, onProgress } = options;
  const logFolder = mkdtempSync(join(tmpdir(), `conclave-drill-${seed}-`));
  const cleanups: (() => unknown)[] = [];
  const stages: { at: number; name: string }[] = [];
  const enter = (name: string): void => {
    stages.push({ at: Date.now(), name });
    onProgress?.(name);
  };
  let result: DrillResult;
  try {
    enter(`installing, with logs in ${logFolder}`);
    const world = await startWorld(logFolder, (cleanup) => cleanups.unshift(cleanup));
    const unfinished = await exercise(world, options, enter);
    const history = { ...world.history, rows: await world.rows() };
    result = { seed, history, findings: [...unfinished, ...checkHistory(history)], stages, logFolder };
  } finally {
    await runAll(cleanups);
  }
  if (result.findings.length === 0) rmSync(logFolder, { recursive: true });
  else writeFileSync(join(logFolder, 'result.json'), JSON.stringify(result, undefined, 1));
  return result;
}

/** Returns a finding if a stage does not finish. Afterwards, no pod runs. */
async function exercise(
  world: World,
  options: DrillOptions,
  enter: (stage: string) => void,
): Promise<Finding[]> {
  const { seed, steps, kinds, signal } = options;
  const { fleet, history } = world;
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
  const stage = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    signal.throwIfAborted();
    enter(name);
    await Promise.race([work(), aborted]);
    signal.throwIfAborted();
  };
  let stopTraffic: (() => Promise<void>) | undefined;
  try {
    const launcher = firstLauncher(seed, kinds);
    await stage(`starting the pods (${launcher})`, () =>
      Promise.all(initialPods.map((spec) => fleet.add({ ...spec, launcher }))),
    );
    stopTraffic = await startTraffic(world.proxyUrl, history.exchanges, kinds.some(isValueKind));
    await stage('starting the traffic', () => settle(world));
    for (const step of planSteps(seed, steps, kinds))
      await stage(`step ${step.number} of ${steps}: ${describeStep(step)}`, async () => {
        const result = await act(world, step);
        if (result !== undefined) options.onProgress?.(result);
        await settle(world);
      });
    await stopTraffic();
    await stage('stopping the pods', () => Promise.all(fleet.desired.map((pod) => pod.stop())));
    return [];
  } catch (error) {
    signal.throwIfAborted();
    const states = (await world.operator.instances()).map(
      ({ instance, state }) => `\n${instance} is ${state}`,
    );
    return [{ problem: 'a stage did not finish', at: Date.now(), evidence: String(error) + states.join('') }];
  } finally {
    await Promise.all([stopTraffic?.(), fleet.remove()]);
  }
}

/** A cleanup that fails does not prevent the others. */
async function runAll([first, ...rest]: readonly (() => unknown)[]): Promise<void> {
  try {
    await first?.();
  } finally {
    if (rest.length > 0) await runAll(rest);
  }
}
