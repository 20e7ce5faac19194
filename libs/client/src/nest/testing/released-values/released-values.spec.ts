import { describe, expect, it } from 'vitest';
import { generateScenario } from './generator.js';
import { runScenario } from './run-scenario.js';
import { formatScenario } from './scenario.js';
import { shrink } from './shrink.js';

const firstSeed = Number(process.env['CONCLAVE_SEED'] ?? 1);
const count = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 25;
const seeds = Array.from({ length: count }, (_, index) => firstSeed + index);

async function explainFailure(seed: number): Promise<string | undefined> {
  const generated = generateScenario(seed);
  const found = await runScenario(generated);
  if (found === undefined) return undefined;
  const { scenario, failure } = await shrink(generated, found);
  return [
    `CONCLAVE_SEED=${seed} fails after these steps:`,
    formatScenario(scenario),
    ...failure.problems,
  ].join('\n');
}

describe('an application runs exactly the values that were released', () => {
  it.each(seeds)('seed %i', async (seed) => {
    const explanation = await explainFailure(seed);
    expect(explanation, explanation).toBeUndefined();
  });
});
