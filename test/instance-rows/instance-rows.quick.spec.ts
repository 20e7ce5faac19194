import { expect, it, onTestFinished, vi } from 'vitest';
import { Instance } from '../../libs/client/src/instance/instance.js';
import { record, transcriptOf } from './record.js';
import { violationsIn } from './rules.js';
import { type Scenario, scenarioOf } from './scenario.js';

const firstSeed = Number(process.env['CONCLAVE_SEED'] ?? 101);
const seeds = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 20;
const seedsPerTest = 20;

it('the rows of the first seeds equal the recorded ones', async () => {
  const transcripts: string[] = [];
  for (let seed = 1; seed <= 18; seed += 1) {
    const scenario = scenarioOf(seed);
    transcripts.push(`seed ${seed}: ${scenario.launcher}\n${transcriptOf(await record(scenario))}\n`);
  }
  await expect(transcripts.join('')).toMatchFileSnapshot('recorded-rows.txt');
});

it.for(Array.from({ length: seeds / seedsPerTest }, (_, at) => firstSeed + at * seedsPerTest))(
  'each instance has one row, which never vanishes, in the seeds from %i',
  async (first) => {
    for (let seed = first; seed < first + seedsPerTest; seed += 1) {
      const scenario = scenarioOf(seed);
      const observations = await record(scenario);
      expect(violationsIn(scenario, observations), `seed ${seed}\n${transcriptOf(observations)}`).toEqual([]);
    }
  },
);

it('the rules find a planted bug: the preload stays an instance next to its client', async () => {
  const replace = vi.spyOn(Instance.prototype, 'replacePreload');
  onTestFinished(() => replace.mockRestore());
  replace.mockImplementation((part) => new Instance(part, () => undefined).due());
  const action = { type: 'open', kind: 'client', uses: 'env', differs: 'none', up: 'auto' } as const;
  const scenario: Scenario = { launcher: 'preload', steps: [{ action, pauseMs: 5_000 }] };
  expect(violationsIn(scenario, await record(scenario))).toEqual(['2 rows for 1 instances']);
});
