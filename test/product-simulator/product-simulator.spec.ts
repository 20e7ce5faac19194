// @slow
import { fakeConclave } from '@conclave/client/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { openTestCenter } from '../../apps/center/src/testing/test-center.js';
import { Contract } from '../isolation/contract.js';
import { invariants, verdictInvariants } from './checks/invariants.js';
import { exemptRoutes } from './operations/exempt-routes.js';
import {
  deploymentPlanOf,
  planOf,
  restartPlanOf,
  rotationPlanOf,
  routineOf,
  verdictPlanOf,
} from './operations/plan.js';
import { script } from './operations/script.js';
import { variableKinds } from './operations/variables.js';
import { operationsFor } from './planted-bug.js';
import { plantedBugs } from './planted-bugs.js';
import { run, type RunResult, type Violation } from './run.js';
import { shrink } from './shrink.js';

/** The number of operations by seed. Together they request every write route. */
const counts = new Map([
  [346, 140],
  [7, 140],
  [2, 140],
  [368, 140],
  [797, 12],
  // A webhook driver wakes from a freeze after another has taken over.
  [1000160, 200],
]);
const seeds = [...counts.keys()];
const results = new Map<number, RunResult>();

async function runFixed(seed: number): Promise<RunResult> {
  if (!results.has(seed)) results.set(seed, await run({ seed, operations: planOf(seed, counts.get(seed)!) }));
  return results.get(seed)!;
}

function hasSignature(signature: string): (violation: Violation) => boolean {
  return (violation) => violation.signature === signature;
}

async function writeRoutes(): Promise<readonly string[]> {
  const client = fakeConclave().client();
  const center = await openTestCenter(client, { wall: () => 0 });
  const routes = [...new Contract(center.openApi()).operations.keys()];
  await center.close();
  await client.close();
  return routes.filter((route) => !route.startsWith('GET'));
}

describe('fixed seeds', () => {
  beforeAll(async () => {
    for (const seed of seeds) await runFixed(seed);
  });

  it.each(seeds)('seed %i violates no invariant', (seed) => {
    expect(
      results.get(seed)!.violations,
      `npm run sim:product -- --seed=${seed} --operations=${counts.get(seed)} --shrink`,
    ).toEqual([]);
  });

  it('replays a seed exactly', async () => {
    const [seed, other] = seeds;
    const operations = planOf(seed, counts.get(seed)!);
    // These bring several members, real work in threads, and a client that runs outside the simulated clock.
    expect(operations.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['change-leader', 'set-up-sign-in', 'import']),
    );
    const { digest } = await run({ seed, operations });
    expect(digest).toBe(results.get(seed)!.digest);
    expect(digest).not.toBe(results.get(other)!.digest);
  });

  it('performs every operation on variables', () => {
    const performed = seeds.flatMap((seed) => planOf(seed, counts.get(seed)!)).map(({ kind }) => kind);
    expect(performed).toEqual(expect.arrayContaining(Object.keys(variableKinds)));
  });

  it('requests every write route that is not exempt', async () => {
    const verdicts = await run({ seed: 1, operations: verdictPlanOf(1, 1) });
    const requested = new Set([...results.values(), verdicts].flatMap(({ routes }) => [...routes.keys()]));
    const unused = (await writeRoutes()).filter((route) => !requested.has(route));
    expect(unused.sort(), 'add an operation, or a reason in exempt-routes.ts').toEqual(
      Object.keys(exemptRoutes).sort(),
    );
  });
});

// Each found a fault that no other test has: a seed and the number of operations that it needs.
it.each([
  [81, 176],
  [92, 107],
  [7979, 47],
  // It also has a rejection that arrives while the write of its check awaits a lost response.
  [1200273, 80],
])('seed %i stays free of violations', async (seed, count) => {
  const operations = routineOf(seed, count);
  expect((await run({ seed, operations })).violations).toEqual([]);
});

it('gives a value that has stopped its canary to no running instance when a deployment stops another', async () => {
  const operations = script(
    { env: 'dev', name: 'blog/db' },
    ['start', { count: 4 }],
    ['wait', { seconds: 35 }],
    ['set-harmful', { path: 'dbMode', value: 'stop-after-0s' }],
    ['rollout', { steps: ['1'], bake: 30 }],
    ['deploy'],
  );
  expect((await run({ seed: 1130107, operations })).violations).toEqual([]);
});

it.each([1, 2, 3])('the deployments of seed %i violate no invariant', async (seed) => {
  const { violations } = await run({ seed, operations: deploymentPlanOf(seed, 24) });
  expect(violations, `npm run sim:product -- --seed=${seed} --operations=0 --restarts=0 --shrink`).toEqual(
    [],
  );
});

// 9: a health check passed while the command was starting. 17 and 43: a release interrupted a start.
// 76103: a rollout was aborted while its canary's command was stopping.
it.each([9, 17, 43, 76103])('the restarts of seed %i violate no invariant', async (seed) => {
  const { violations } = await run({ seed, operations: restartPlanOf(seed, 24) });
  expect(violations, `npm run sim:product -- --seed=${seed} --operations=0 --shrink`).toEqual([]);
});

// 1035: the default rolled a release back for a handler that was already hanging.
// 1130208: a timeout cut off the bake that a crash had restarted.
// 1130214: a release crashed processes that were waiting to restart after a harmful value had been replaced.
it.each([1, 2, 6, 15, 1035, 1130208, 1130214])('the verdicts of seed %i are true', async (seed) => {
  const { violations } = await run({ seed, operations: verdictPlanOf(seed, 24) });
  expect(violations, `npm run sim:product -- --seed=${seed} --operations=0 --shrink`).toEqual([]);
});

it.each([3])('no instance uses a password that seed %i has revoked', async (seed) => {
  const { violations } = await run({ seed, operations: rotationPlanOf(seed, 24) });
  expect(violations, `npm run sim:product -- --seed=${seed} --operations=0 --shrink`).toEqual([]);
});

describe('planted bugs', () => {
  it('has one for each invariant', () => {
    const covered = new Set(plantedBugs.map(({ signature }) => signature.split('/')[0]));
    expect(covered).toEqual(new Set(Object.keys({ ...invariants, ...verdictInvariants })));
  });

  it.each(plantedBugs)('finds $name as $signature', async (plant) => {
    const { seed, signature } = plant;
    const operations = operationsFor(plant);
    const stopsAt = hasSignature(signature);
    const found = (await run({ seed, operations, plant, stopsAt })).violations.find(stopsAt);
    expect(found).toBeDefined();
    // Otherwise a real fault could pass for the planted one.
    const { step } = found!;
    const { violations } =
      counts.get(seed) === plant.operations
        ? await runFixed(seed)
        : await run({ seed, operations: operations.slice(0, step), skipsEnd: step <= operations.length });
    expect(violations.filter(stopsAt)).toEqual([]);
  });

  it('shrinks a failing seed to the operations that matter', async () => {
    const plant = plantedBugs.find(({ name }) => name === 'secret-saved-before-encryption')!;
    const { seed, signature } = plant;
    const shrunk = await shrink({
      seed,
      operations: operationsFor(plant),
      plant,
      stopsAt: hasSignature(signature),
    });
    expect(shrunk?.operations.map(({ kind }) => kind)).toEqual(['set-secret']);
  });
});
