import { describe, expect, it } from 'vitest';
import { generateScenario } from './generator.js';
import { runScenario, shown } from './run-scenario.js';
import { type Scenario } from './scenario.js';

const firstSeed = Number(process.env['CONCLAVE_SEED'] ?? 1);
const count = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 40;
const seeds = Array.from({ length: count }, (_, index) => firstSeed + index);

function* simplifications({ declarations, steps }: Scenario): Generator<Scenario> {
  for (const index of steps.keys()) yield { declarations, steps: steps.toSpliced(index, 1) };
  const { properties } = declarations;
  for (const index of properties.length > 1 ? properties.keys() : [])
    yield { declarations: { ...declarations, properties: properties.toSpliced(index, 1) }, steps };
}

/** Describes the simplest part of a scenario that still fails. Undefined if it passes. */
async function explainFailure(scenario: Scenario): Promise<string | undefined> {
  const problems = await runScenario(scenario);
  if (problems.length === 0) return undefined;
  for (const simpler of simplifications(scenario)) {
    const explanation = await explainFailure(simpler);
    if (explanation !== undefined) return explanation;
  }
  return [...problems, shown(scenario.declarations), ...scenario.steps.map(shown)].join('\n');
}

describe('an application runs released values of the declared types, or does not start', () => {
  it.each(seeds)('seed %i', async (seed) => {
    const explanation = await explainFailure(generateScenario(seed));
    expect(explanation, explanation).toBeUndefined();
  });
});
