import { describe, expect, it } from 'vitest';
import { readdirSync, readFileSync } from 'node:fs';
import { noLifecycleEvents } from './lifecycle/lifecycle-profile.js';
import { optionsOf, parseScenario } from './scenario.js';
import { shrink } from './shrink.js';
import { plantedBugs } from './planted/planted-bugs.js';
import { reportOf } from './report.js';
import { runSeed, type RunResult } from './run.js';

const isFull = process.env.CONCLAVE_FULL === '1';
const firstSeed = Number(process.env.CONCLAVE_SEED ?? 20_001);
const worlds = [
  { members: 3, seeds: isFull ? 1_000 : 16 },
  { members: 5, seeds: isFull ? 300 : 4 },
];

async function pass(seed: number, members: number): Promise<RunResult> {
  const result = await runSeed(seed, { members });
  if (result.violation !== undefined) expect.fail(reportOf(result));
  return result;
}

function optionsFrom(scenario: string) {
  const file = new URL(`scenarios/${scenario}.json`, import.meta.url);
  return optionsOf(parseScenario(readFileSync(file, 'utf8')));
}

describe('clusters in the simulator', () => {
  const results: RunResult[] = [];
  /** The results of worlds in which the members or the rights change all the time. */
  const changing: RunResult[] = [];

  it.each(worlds)('finds nothing in $seeds worlds of $members members', async ({ members, seeds }) => {
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) results.push(await pass(seed, members));
  });

  it('converges after administrators have waited minutes for the first leader', async () => {
    expect((await runSeed(4_400_146, { members: 3 })).violation).toBeUndefined();
  });

  it('resumes writes in time when the quorum needs voters that all wait for a snapshot', async () => {
    const { violation } = await runSeed(20_116, optionsFrom('damaged-member'));
    expect(violation?.message).toBeUndefined();
  });

  it('serves on a member whose snapshot waits behind another one while flushes take seconds', async () => {
    const { violation, network } = await runSeed(700_104, { members: 5 });
    expect(violation?.message).toBeUndefined();
    expect(network.states).toBeGreaterThan(1);
  });

  it.each([
    ['several members change at once, again and again', 'joint-changes'],
    ['users lose and get rights', 'rights'],
    ['one member stays sick', 'sick-member'],
    ['bits flip', 'damaged-member'],
  ])('finds nothing where %s', async (_what, name) => {
    const options = optionsFrom(name);
    for (let seed = firstSeed; seed < firstSeed + (isFull ? 300 : 5); seed++) {
      const result = await runSeed(seed, options);
      if (result.violation !== undefined) expect.fail(reportOf(result));
      changing.push(result);
    }
  });

  it('finds nothing in the life of a cluster, from one voter to three and back', async () => {
    const options = optionsFrom('lifecycle');
    // These seeds have every event between them, except for an undetected old disk that ends a run.
    const seeds = [3, 9];
    for (let count = 0; count < (isFull ? 300 : 1); count++) seeds.push(firstSeed + count);
    const happened = new Set(['undetectedOldDisks']);
    for (const seed of seeds) {
      const result = await runSeed(seed, options);
      if (result.violation !== undefined) expect.fail(reportOf(result));
      for (const [kind, count] of Object.entries(result.lifecycle))
        if ((count as number) > 0) happened.add(kind);
    }
    expect([...happened].sort()).toEqual(Object.keys(noLifecycleEvents()).sort());
  });

  it('has had all kinds of faults there, and work that they could disturb', () => {
    const happened = new Set<string>();
    for (const { network } of [...results, ...changing]) {
      for (const [kind, count] of Object.entries(network)) if ((count as number) > 0) happened.add(kind);
    }
    const { length } = results;
    const sum = (of: (result: RunResult) => number): number =>
      results.reduce((total, each) => total + of(each), 0);
    expect([...happened].sort()).toEqual(Object.keys(results[0].network).sort());
    expect(sum(({ answers }) => answers)).toBeGreaterThan(150 * length);
    expect(sum(({ watchEvents }) => watchEvents)).toBeGreaterThan(50 * length);
    expect(sum(({ crashes }) => crashes)).toBeGreaterThan(length);
    expect(sum(({ witnessed }) => witnessed)).toBeGreaterThan(30 * length);
    expect(sum(({ isUndecided }) => (isUndecided ? 1 : 0))).toBeLessThanOrEqual(length / 1_000);
    expect(sum(({ leaders }) => leaders)).toBeGreaterThan(2 * length);
  });

  it('does the same for the same seed', async () => {
    const some = results.filter((_, at) => at % (isFull ? 100 : 8) === 0);
    for (const { seed, members, hash } of some) expect((await runSeed(seed, { members })).hash).toBe(hash);
  });
});

describe('scenarios', () => {
  const folder = new URL('scenarios/', import.meta.url);
  const files = readdirSync(folder).filter((name) => name.endsWith('.json'));

  it.each(files)('%s ends as it says', async (name) => {
    const scenario = parseScenario(readFileSync(new URL(name, folder), 'utf8'));
    const { violation } = await runSeed(scenario.seed, optionsOf(scenario));
    expect(violation?.property, violation?.message).toBe(scenario.violates);
  });

  it('are made from a failing seed by removing everything that is not needed', async () => {
    const planted = plantedBugs.find(({ name }) => name === 'torn-tail-kept');
    let seed = 1;
    while ((await runSeed(seed, { planted })).violation === undefined) seed++;
    const steps: string[] = [];
    const { violates, profile } = await shrink(seed, { planted }, (text) => steps.push(text));
    expect(steps.length).toBeGreaterThan(3);
    const again = await runSeed(seed, { planted, profile });
    expect(again.violation?.property).toBe(violates);
  });

  it('are refused when they are malformed', () => {
    expect(() => parseScenario('{"seed": 1}')).toThrow(/a scenario has a seed/);
  });
});
