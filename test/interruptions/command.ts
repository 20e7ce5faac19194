import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { repositoryRoot } from '../members/member-process.js';
import { describeFailure, shrink, signatureOf, violationsOf } from './check.js';
import { generateScenario } from './scenario.js';
import { startProcessSite } from './sites/process-site.js';
import { startSimulatedSite } from './sites/simulated-site.js';
import { type Sdk } from './sites/site.js';

const options = {
  seeds: { type: 'string', default: '1..100' },
  processes: { type: 'boolean', default: false },
  parallel: { type: 'string', default: '1' },
  checkout: { type: 'string', default: repositoryRoot },
  shrink: { type: 'boolean', default: false },
} as const;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function loadSdk(checkout: string): Promise<Sdk> {
  const load = (path: string): Promise<object> =>
    import(pathToFileURL(join(checkout, 'libs/client/dist', path)).href);
  return { ...(await load('index.js')), ...(await load('testing/index.js')) } as Sdk;
}

/** Runs a range of seeds, and prints the first failure of each signature. Resolves with the exit code. */
export async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options });
  const [first, last = first] = values.seeds.split('..').map(Number);
  if (!(first <= last)) throw new Error('--seeds: expected a seed, or a range such as 1..100');
  const sdk = await loadSdk(values.checkout);
  const startSite = values.processes ? startProcessSite : startSimulatedSite;
  const seedsBySignature = new Map<string, number[]>();
  let passed = 0;
  const check = async (seed: number): Promise<void> => {
    const scenario = generateScenario(seed);
    const violations = await violationsOf(sdk, startSite, scenario);
    if (violations.length === 0) passed += 1;
    for (const signature of new Set(violations.map(signatureOf))) {
      const earlier = seedsBySignature.get(signature) ?? [];
      seedsBySignature.set(signature, [...earlier, seed]);
      if (earlier.length > 0) continue;
      const shown = values.shrink ? await shrink(sdk, startSite, scenario, signature) : scenario;
      const found = values.shrink ? await violationsOf(sdk, startSite, shown) : violations;
      print(
        `${describeFailure(
          shown,
          found.filter((each) => signatureOf(each) === signature),
        )}\n`,
      );
    }
  };
  let next = first;
  const work = async (): Promise<void> => {
    while (next <= last) {
      const seed = next++;
      await check(seed).catch((error: unknown) => print(`seed ${seed} could not run: ${String(error)}`));
    }
  };
  await Promise.all(Array.from({ length: Number(values.parallel) }, work));
  for (const [signature, seeds] of seedsBySignature)
    print(`${signature}: ${seeds.length} seeds, such as ${seeds.slice(0, 5).join(', ')}`);
  print(`${passed} of ${last - first + 1} seeds passed`);
  return passed === last - first + 1 ? 0 : 1;
}
