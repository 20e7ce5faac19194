import { expect, it } from 'vitest';
import { CenterError } from './failure.js';
import { completePlan, defaultSteps, parseLabels, stepSize, withoutEmptySteps } from './rollout-plan.js';

it('rounds percentages up, and never exceeds the population', () => {
  expect([
    stepSize('10%', 5),
    stepSize('7%', 100),
    stepSize('0.01%', 1),
    stepSize('9', 5),
    stepSize('1%', 0),
  ]).toEqual([1, 7, 1, 5, 0]);
});

it.each(['', '0', '0%', '101%', '1.5', '-1', '1e3', 'ten', '5,5', '50%,10%', '100%,3', '1,,2'])(
  'rejects the steps "%s"',
  (steps) => {
    expect(() => completePlan({ steps: steps.split(',') })).toThrow(/step.*nothing was changed/);
  },
);

it('reads labels as data, whatever their names', () => {
  const labels = parseLabels(['zone = a', 'zone=b=c', '__proto__=x']);
  expect(Object.entries(labels)).toEqual([
    ['zone', ['a', 'b=c']],
    ['__proto__', ['x']],
  ]);
  for (const pair of ['zone', ' =a']) expect(() => parseLabels([pair])).toThrow('NAME=VALUE');
});

it('either rejects generated steps or selects at least one instance with each', () => {
  let state = 1;
  const next = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit;
  for (let round = 0; round < 5_000; round += 1) {
    const text = Array.from({ length: 1 + next(6) }, () => '00159.%, -e'[next(11)]).join('');
    try {
      for (const step of completePlan({ steps: text.split(',') }).steps)
        expect([1, 2, 3], text).toContain(stepSize(step, 3));
    } catch (error) {
      if (!(error instanceof CenterError)) throw error;
    }
  }
});

it.each([
  [0, ['1', '10%', '100%']],
  [1, ['1']],
  [10, ['1', '100%']],
  [11, ['1', '10%', '100%']],
])('fits the default steps to %i instances', (readers, expected) => {
  const steps = defaultSteps.map((target) => ({ target, size: stepSize(target, readers), added: [] }));
  const fitted = withoutEmptySteps({ readers, eligible: readers, unchecked: 0, uncounted: 0, steps });
  expect(fitted.steps.map(({ target }) => target)).toEqual(expected);
});
