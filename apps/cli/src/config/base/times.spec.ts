import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { UsageError } from '../../exit-codes.js';
import { type WallClock } from '../../terminal.js';
import { exactTime, resolveTime } from './times.js';

const hourMs = 3_600_000;
const [summer, winter] = [Date.parse('2026-03-29T01:00Z'), Date.parse('2026-10-25T01:00Z')];

function berlin(now = '2026-12-27T14:30+01:00'): WallClock {
  return { now: () => Date.parse(now), offsetMsAt: (at) => (at >= summer && at < winter ? 2 : 1) * hourMs };
}

function resolve(text: string, wallClock = berlin(), printed: string[] = []): number {
  return resolveTime({ wallClock, tell: (line) => void printed.push(line) }, '--to', text);
}

it.each([
  ['14:00', '2026-12-27T13:00Z'],
  ['14:30', '2026-12-27T13:30Z'],
  ['14:31', '2026-12-26T13:31Z'],
  ['0:05:07', '2026-12-26T23:05:07Z'],
  ['14:00Z', '2026-12-26T14:00Z'],
  ['2026-07-01 14:00', '2026-07-01T12:00Z'],
  ['2026-12-27 09:00:01 UTC', '2026-12-27T09:00:01Z'],
  ['2026-12-27T14:00:00.5+0530', '2026-12-27T08:30:00.500Z'],
  ['2026-12-27T01:00:00.123999-08:00', '2026-12-27T09:00:00.123Z'],
  ['2026-12-27T13:31Z', '2026-12-27T13:31Z'],
  ['30m', '2026-12-27T13:00Z'],
  ['1d 2h30m ago', '2026-12-26T11:00Z'],
])('reads %s as %s', (text, expected) => {
  expect(resolve(text)).toBe(Date.parse(expected));
});

it.each([
  ['', 'expected a time'],
  ['14', 'expected a time'],
  ['1M', 'expected a time'],
  ['01/02/2026 14:00', 'expected a time'],
  ['14:00 CST', 'expected a time'],
  ['2026-12-27', 'add the time of day'],
  ['24:00', 'no such date or time'],
  ['2026-02-30 14:00', 'no such date or time'],
  ['14:00+25:00', 'no such time zone'],
  ['999999d', '1970'],
  ['2026-12-27 15:30', '1h from now; pass a time in the past'],
  ['2026-03-29 02:30', 'skipped'],
  ['2026-10-25 02:30', 'pass 2026-10-25T02:30:00.000+02:00 or 2026-10-25T02:30:00.000+01:00'],
])("rejects '%s'", (text, message) => {
  expect(() => resolve(text)).toThrow(message);
});

it('finds the most recent time of day across a clock change', () => {
  const clock = berlin('2026-10-25T02:10+01:00');
  expect(resolve('14:00', clock)).toBe(Date.parse('2026-10-24T14:00+02:00'));
  expect(() => resolve('02:30', clock)).toThrow('repeated');
});

it('prints the resolved time with its age', () => {
  const printed: string[] = [];
  resolve('15:00', berlin(), printed);
  expect(printed).toEqual(['--to 15:00 is 2026-12-26T15:00:00.000+01:00, 23h 30m ago']);
});

it('reads a time that was printed in any zone', async () => {
  const times = fc.integer({ min: 1, max: berlin().now() });
  const property = fc.property(times, fc.integer({ min: -48, max: 56 }), (at, quarters) => {
    const text = exactTime(at, { now: () => 0, offsetMsAt: () => (quarters * hourMs) / 4 });
    expect([resolve(text), Date.parse(text)]).toEqual([at, at]);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('turns a mistyped time into a valid one or a usage error', async () => {
  const valid = fc.constantFrom('14:00', '2026-10-25 02:30', '2026-02-28T23:59:59.999-03:30', '99999h ago');
  const typed = fc.string({ unit: fc.constantFrom(...'0123456789:-+. TZdm\n٣'), maxLength: 3 });
  const property = fc.property(valid, fc.nat(30), fc.nat(3), typed, (text, at, deleted, inserted) => {
    try {
      const time = resolve(text.slice(0, at) + inserted + text.slice(at + deleted));
      return Number.isSafeInteger(time) && time > 0;
    } catch (error) {
      return error instanceof UsageError;
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 3_000 });
});
