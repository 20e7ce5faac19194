import { createRequire } from 'node:module';
import { expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { defaultParser } from './default-parser.js';
import { type CronParser, Timetable } from './timetable.js';

const minuteMs = 60_000;
/** The version with which `@CronOnce` computes its times. */
const { CronTime: nestParser } = createRequire(createRequire(import.meta.url).resolve('@nestjs/schedule'))(
  'cron',
) as {
  CronTime: CronParser;
};

/** The first times from three hours before a moment on, in minutes after it. */
function timesAround(moment: string, expression: string, timeZone: string, parser: CronParser): number[] {
  const timetable = Timetable.of({ expression, timeZone, isEnabled: true }, parser);
  let atMs = Date.parse(moment) - 180 * minuteMs;
  return Array.from({ length: 8 }, () => ((atMs = timetable.after(atMs)!) - Date.parse(moment)) / minuteMs);
}

it('runs a job without the option parser, and rejects an invalid schedule at once', async () => {
  const world = new FakeWorld();
  const { schedules } = world.client();
  const runs: number[] = [];
  schedules.job('sync', ({ dueAt }) => runs.push(dueAt.getTime() % minuteMs), {
    schedule: { expression: '* * * * *' },
  });
  await world.clock.advance(2 * minuteMs + 500);
  expect(runs).toEqual([0, 0]);
  expect(() => schedules.job('other', () => undefined, { schedule: { expression: '61 * * * *' } })).toThrow(
    'is invalid',
  );
});

it.for([
  ['UTC', '2028-02-29T00:00Z'],
  ['Asia/Kolkata', '2027-12-31T18:30Z'],
  ['Europe/Berlin', '2027-03-28T01:00Z'],
  ['Europe/Berlin', '2027-10-31T01:00Z'],
  ['America/New_York', '2027-03-14T07:00Z'],
  ['America/New_York', '2027-11-07T06:00Z'],
  ['America/Havana', '2027-03-14T05:00Z'],
  ['Australia/Sydney', '2027-04-03T16:00Z'],
  ['Australia/Sydney', '2027-10-02T16:00Z'],
  ['Australia/Lord_Howe', '2027-10-02T15:30Z'],
  ['Pacific/Chatham', '2027-09-25T14:00Z'],
] as const)('has the times of @nestjs/schedule in %s around %s', ([timeZone, moment]) => {
  let state = Date.parse(moment) / minuteMs;
  const oneOf = (...fields: string[]): string =>
    fields[(state = (state * 48_271) % 2_147_483_647) % fields.length]!;
  for (let round = 0; round < 12; round++) {
    const expression = [
      oneOf('0', '15', '30', '*/30', '10,50'),
      oneOf('*', '0', '1', '2', '3', '1-3', '*/2', '23'),
      oneOf('* * *', '* * *', '* * sun', '1,28-31 * *'),
    ].join(' ');
    expect(timesAround(moment, expression, timeZone, defaultParser()), expression).toEqual(
      timesAround(moment, expression, timeZone, nestParser),
    );
  }
});

it.for([
  ['Europe/Berlin', '2027-03-28T01:00Z', 0],
  ['Australia/Sydney', '2027-10-02T16:00Z', 30],
] as const)('runs a time that daylight saving skips once, in %s', ([timeZone, moment, minutes]) => {
  const times = timesAround(moment, '30 2 * * *', timeZone, defaultParser());
  expect(times.slice(0, 2)).toEqual([minutes, 23.5 * 60]);
});
