import { describe, expect, it } from 'vitest';
import { choices, endings, type Shape } from './choices.js';
import { allShapes, sampleShapes } from './shapes.js';

const names = Object.keys(choices) as (keyof Shape)[];

/** The pairs of choices for which the shapes lack a combination of values. */
function incompletePairs(shapes: readonly Shape[], among: readonly (keyof Shape)[] = names): string[] {
  return among.flatMap((first, index) =>
    among.slice(index + 1).flatMap((second) => {
      const seen = new Set(shapes.map((shape) => `${shape[first]} ${shape[second]}`));
      return seen.size === choices[first].length * choices[second].length ? [] : `${first} and ${second}`;
    }),
  );
}

describe('the generated applications', () => {
  it('cover every pair of values in a full run', () => {
    expect(incompletePairs(allShapes)).toEqual([]);
    expect(incompletePairs(allShapes.slice(0, -1))).not.toEqual([]);
  });

  it('cover the pairs of the other choices without counting failed starts', () => {
    const serving = allShapes.filter(({ ending }) => 'stop' in endings[ending]);
    const others = names.filter((name) => name !== 'ending');
    expect(incompletePairs(serving, others)).toEqual([]);
  });

  it('cover every value, and every kind on every Nest version, in the sample', () => {
    for (const name of names)
      expect(new Set(sampleShapes.map((shape) => shape[name]))).toEqual(new Set<unknown>(choices[name]));
    expect(incompletePairs(sampleShapes, ['kind', 'nest'])).toEqual([]);
  });
});
