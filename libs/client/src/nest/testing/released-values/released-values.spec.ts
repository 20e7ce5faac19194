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

describe('an edit of the override file during a rejection', () => {
  const start = { kind: 'start', host: 'client', up: 'auto', cache: 'kept' } as const;

  it('does not reject a valid release of another namespace', async () => {
    const failure = await runScenario({
      setup: { classes: { y: 'a', z: 'b' }, dependents: [], validator: 'sync', restartOnly: 'none' },
      steps: [
        { kind: 'override', namespace: 'a', values: { v: 11 } },
        { kind: 'release', documents: { a: { id: 15, v: -15 } } },
        { ...start, classes: ['y'] },
        { kind: 'register', classes: ['z'] },
        { kind: 'override', namespace: 'a', values: {} },
        { kind: 'release', documents: { a: { id: 18, y: -18 }, b: { id: 19, port: 19 } } },
        { kind: 'release', documents: { b: { id: 20, port: 20 } } },
      ],
    });
    expect(failure?.problems).toBeUndefined();
  });

  it('ends the rejection when all classes run the newest release', async () => {
    const failure = await runScenario({
      setup: { classes: { x: 'b', y: 'b', z: 'a' }, dependents: [], validator: 'none', restartOnly: 'none' },
      steps: [
        { ...start, up: 'manual', classes: ['z', 'x'] },
        { kind: 'release', documents: { a: { id: 12, port: 12, z: -12 }, b: { id: 13, port: 13, y: -13 } } },
        { ...start, classes: ['x'] },
        { kind: 'register', classes: ['z'] },
        { kind: 'register', classes: ['y'] },
        { kind: 'override', namespace: 'b', values: { y: 16 } },
      ],
    });
    expect(failure?.problems).toBeUndefined();
  });

  it('validates the other namespaces again when it removes the cause', async () => {
    const failure = await runScenario({
      setup: { classes: { x: 'a', y: 'b' }, dependents: ['a', 'b'], validator: 'async', restartOnly: 'none' },
      steps: [
        { ...start, host: 'nest', classes: ['y'] },
        { ...start, up: 'manual', classes: ['y', 'x'] },
        { kind: 'override', namespace: 'b', values: { v: -11 } },
        { kind: 'release', documents: { base: { baseId: 13, x: -13 } } },
        { kind: 'override', namespace: 'b', values: {} },
      ],
    });
    expect(failure?.problems).toBeUndefined();
  });
});
