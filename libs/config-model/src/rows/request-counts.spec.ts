import * as fc from 'fast-check';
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

it('bounds the lists of a sample, and drops kinds of work from a later SDK', () => {
  const work = Array.from({ length: 1_000 }, (_, at) => [at === 0 ? 'future mail' : `job ${at}`, zeros]);
  const rebuilt = work.map(([name]) => ({ name, ageMs: 0 }));
  const [sample] = decoded([{ counter: 'a', routes: [], work, latest: work, rebuilt }])!;
  expect([sample?.work?.length, sample?.latest?.length, sample?.rebuilt?.length]).toEqual([305, 458, 50]);
});

it('keeps only well-formed, bounded counts of any report', async () => {
  const count = fc.oneof({ weight: 20, arbitrary: fc.nat() }, { weight: 1, arbitrary: fc.jsonValue() });
  const counts = fc.array(count, { minLength: requestCountsLength - 1, maxLength: requestCountsLength + 1 });
  const text = fc.string({ unit: 'binary', maxLength: 200, size: 'max' });
  const orAny = (valid: fc.Arbitrary<unknown>) =>
    fc.oneof({ weight: 4, arbitrary: valid }, { weight: 1, arbitrary: fc.jsonValue() });
  const listOf = (item: fc.Arbitrary<unknown>) => orAny(fc.array(orAny(item), { maxLength: 4 }));
  const rows = listOf(
    fc.tuple(
      text.map((name) => `job ${name}`),
      counts,
    ),
  );
  const rebuilt = listOf(
    fc.record({ name: text, ageMs: count, errorCodes: orAny(fc.dictionary(text, count, { maxKeys: 7 })) }),
  );
  const sample = orAny(
    fc.record({ counter: fc.string(), routes: rows, work: rows, latest: rows, ms: count, rebuilt }),
  );
  await fc.assert(
    fc.property(fc.array(sample, { maxLength: 3 }), (samples) => {
      const all = decoded(samples)!;
      for (const { name, ageMs, errorCodes } of all.flatMap((each) => each.rebuilt ?? [])) {
        expect(Object.keys(errorCodes).length).toBeLessThanOrEqual(requestLimits.errorCodes);
        for (const each of [name, ...Object.keys(errorCodes)]) expect(each).toMatch(/^\P{Cc}{0,120}$/u);
        expect([ageMs, ...Object.values(errorCodes)].every(Number.isSafeInteger)).toBe(true);
      }
      expect(all.every(({ ms = 0 }) => Number.isSafeInteger(ms))).toBe(true);
      for (const [name, kept] of all.flatMap(({ routes, work = [], latest = [] }) => [
        ...routes,
        ...work,
        ...latest,
      ])) {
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
