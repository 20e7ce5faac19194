import fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeVerdict } from './check-rows.js';
import { requestCountsLength, requestLimits } from './request-counts.js';

const zeros = Array.from({ length: requestCountsLength }, () => 0);
const decoded = (requests: unknown) =>
  decodeVerdict(JSON.stringify({ version: 1, hash: '', validators: 0, violations: [], requests })).requests;

it('accepts the longer counts of a later SDK, and keeps escape sequences out of routes', () => {
  expect(decoded([{ counter: 'a', routes: [['GET /\u001B[2J', [...zeros, 7]]] }])).toEqual([
    { counter: 'a', routes: [['GET /\uFFFD[2J', zeros]] },
  ]);
});

it('keeps only well-formed, bounded counts of any report', () => {
  const count = fc.oneof({ weight: 20, arbitrary: fc.nat() }, { weight: 1, arbitrary: fc.jsonValue() });
  const counts = fc.array(count, { minLength: requestCountsLength - 1, maxLength: requestCountsLength + 1 });
  const route = fc.oneof(
    fc.tuple(fc.string({ unit: 'binary', maxLength: 200, size: 'max' }), counts),
    fc.jsonValue(),
  );
  const sample = fc.oneof(fc.record({ counter: fc.string(), routes: fc.array(route) }), fc.jsonValue());
  fc.assert(
    fc.property(fc.array(sample, { maxLength: 3 }), (samples) => {
      for (const [name, kept] of decoded(samples)!.flatMap(({ routes }) => routes)) {
        expect(name.length).toBeLessThanOrEqual(requestLimits.routeLength);
        expect(name).not.toMatch(/\p{Cc}/u);
        expect(kept.filter((each) => Number.isSafeInteger(each) && each >= 0)).toHaveLength(
          requestCountsLength,
        );
      }
    }),
    { numRuns: 30 },
  );
});
