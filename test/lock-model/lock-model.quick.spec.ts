import { type Held, type Leadership } from '@conclave/client';
import { describe, expect, it } from 'vitest';
import { runScenario } from './scenario.js';
import { type Rule } from './world.js';

const firstSeed = Number(process.env['CONCLAVE_SEED'] ?? 1);
const seeds = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 40;
const seedsPerTest = 20;

const plantedBugs: readonly (readonly [string, Rule, (held: Held) => void])[] = [
  [
    'a remaining time that ignores the deadline',
    'promised time',
    (held) => (held.remainingMs = () => 20_000),
  ],
  [
    'a drain that ignores waitUntil',
    'running work',
    (held) => ((held as Leadership).waitUntil = (work) => void work.catch(() => undefined)),
  ],
  [
    'a resignation whose default drain deletes the key',
    'running work',
    (held) => {
      if (!('resign' in held)) return;
      const leadership = held as Leadership;
      const resign = leadership.resign.bind(leadership);
      leadership.resign = (options) => resign({ ...options, drain: options?.drain ?? '5s' });
    },
  ],
  [
    'a resignation that never ends',
    'settles',
    (held) => ((held as Leadership).resign = () => new Promise(() => undefined)),
  ],
];

describe('generated programs of locks and elections', () => {
  const batches = Array.from({ length: seeds / seedsPerTest }, (_, at) => firstSeed + at * seedsPerTest);

  it.each(batches)(`M6 M7 P19 P20 keep every rule for ${seedsPerTest} seeds from %d`, async (first) => {
    for (let seed = first; seed < first + seedsPerTest; seed += 1) {
      const { violations, log } = await runScenario(seed);
      expect(violations, `seed ${seed}\n${log.join('\n')}\n`).toEqual([]);
    }
  });

  it.each(plantedBugs)('show %s', async (_, rule, plant) => {
    let isFound = false;
    for (let seed = 1; seed <= 50 && !isFound; seed += 1)
      isFound = (await runScenario(seed, plant)).violations.some((violation) => violation.rule === rule);
    expect(isFound).toBe(true);
  });
});
