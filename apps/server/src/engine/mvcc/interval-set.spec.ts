import { describe, expect, it } from 'vitest';
import * as fc from 'fast-check';
import { IntervalSet } from './interval-set.js';

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c', 'd'), maxLength: 3 });
const interval = fc.tuple(key, fc.option(key, { nil: undefined }));

describe('IntervalSet', () => {
  it('knows whether it has all of some keys, and looks at only one for each interval', async () => {
    const law = fc.property(fc.array(interval, { maxLength: 6 }), fc.array(key), (intervals, keys) => {
      const set = new IntervalSet();
      for (const [start, end] of intervals) set.add(start, end);
      let seeks = 0;
      const hasAll = set.hasAll((from) => {
        seeks++;
        return keys.toSorted().find((each) => each >= from);
      });
      expect(hasAll).toBe(keys.every((each) => set.has(each)));
      expect(seeks).toBeLessThanOrEqual(intervals.length + 1);
    });
    await fc.assert(law, { numRuns: 1_000 });
  });

  it('answers like a list of intervals', async () => {
    await fc.assert(
      fc.property(
        fc.array(interval, { maxLength: 12 }),
        fc.array(key, { maxLength: 20 }),
        (intervals, keys) => {
          const set = new IntervalSet();
          for (const [start, end] of intervals) set.add(start, end);
          for (const probe of keys) {
            const expected = intervals.some(
              ([start, end]) => start <= probe && (end === undefined || probe < end),
            );
            expect(set.has(probe)).toBe(expected);
          }
        },
      ),
    );
  });
});
