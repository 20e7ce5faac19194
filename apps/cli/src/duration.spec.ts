import { parseDuration } from '@conclave/config-model';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { resolveTime } from './config/base/times.js';
import { timeOf } from './config/base/words.js';
import { parseTimeout, parseTimeoutOrZero } from './operator/arguments.js';

const seeded = { seed: 20_261, numRuns: 1_000 };
const now = Date.parse('2026-12-27T14:00Z');
const terminal = { tell: () => undefined, wallClock: { now: () => now, offsetMsAt: () => 0 } };
const ageOf = (text: string): number => now - resolveTime(terminal, '--since', text);

function expectEverywhere(text: string, ms: number): void {
  for (const parse of [timeOf, parseTimeout, parseTimeoutOrZero, ageOf]) expect(parse(text)).toBe(ms);
  expect(ageOf(`${text} ago`)).toBe(ms);
}

it.each([
  ['1ms', 1],
  ['1.1s', 1_100],
  ['.5m', 30_000],
  ['2.h', 7_200_000],
  ['007s', 7_000],
  ['1d', 86_400_000],
  ['1600us', 2],
  ['1000\u00b5s1000\u03bcs', 2],
  ['1000000ns', 1],
])('reads %s as %d ms in every kind of option', expectEverywhere);

it('reads any duration from its parts, in any order and with optional spaces', async () => {
  const order = fc.shuffledSubarray([0, 1, 2, 3], { minLength: 4 });
  const space = fc.constantFrom('', ' ');
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 86_399_999 }), order, space, space, (ms, parts, inner, outer) => {
      const amounts = new Date(ms).toISOString().slice(11, 23).split(/[:.]/);
      const units = ['h', 'm', 's', 'ms'];
      expectEverywhere(parts.map((at) => `${amounts[at]}${inner}${units[at]}`).join(outer), ms);
      expectEverywhere(`${ms / 1_000}s`, ms);
    }),
    seeded,
  );
});

it('rejects a duration with a stray character anywhere', async () => {
  const valid = fc.constantFrom('90', '1.5h', '1d 2h30m', '250ms');
  await fc.assert(
    fc.property(valid, fc.nat(8), fc.constantFrom(...'-,:_exMw\n'), (text, at, stray) => {
      expect(() => timeOf(text.slice(0, at) + stray + text.slice(at))).toThrow('expected a duration');
    }),
    seeded,
  );
});

it.each(['', ' ', 's', '.s', '1h30', '1..5s', '5m ago', 'Infinity'])('rejects "%s"', (text) => {
  expect(() => timeOf(text, '--bake')).toThrow(`--bake ${text}: expected a duration`);
  expect(() => parseTimeoutOrZero(text)).toThrow('Expected a duration');
});

it('accepts a bare number only where the option has a unit', () => {
  expect(timeOf('90')).toBe(90_000);
  for (const parse of [parseTimeout, parseTimeoutOrZero, ageOf])
    expect(() => parse('90')).toThrow(/expected a/i);
});

it.each(['0', '0ms', '0h'])('accepts %s only where waiting is optional', (text) => {
  expect([timeOf(text), parseTimeoutOrZero(text)]).toEqual([0, 0]);
  expect(() => parseTimeout(text)).toThrow('from 1ms to 24h');
});

it('accepts a leading plus sign, except in a time in the past', () => {
  expect(parseTimeout('+1m1s')).toBe(61_000);
  expect(parseDuration('1m+1s')).toBeUndefined();
  for (const text of ['+5m', '-5m', '0']) expect(() => ageOf(text)).toThrow('expected a time');
});

it('checks the limits before rounding', () => {
  for (const text of ['0.1ms', '0.9ms', '24h1us'])
    expect(() => parseTimeoutOrZero(text)).toThrow('from 1ms to 24h');
  expect(timeOf('999999h')).toBe(3_599_996_400_000);
  for (const text of ['999999h1ms', '9'.repeat(400)]) expect(() => timeOf(text)).toThrow('at most 999999h');
  expect(() => ageOf(`${'9'.repeat(400)}s`)).toThrow('after the start of 1970');
});
