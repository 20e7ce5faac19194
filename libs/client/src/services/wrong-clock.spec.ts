import { jobRows } from '@conclave/config-model';
import { type MedianTime } from '@conclave/protocol';
import { CronTime } from 'cron';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { StoreTime } from '../base/store-time.js';
import { FakeWorld } from '../testing/fake-client.js';

const minute = 60_000;
const day = 1_440 * minute;
let world: FakeWorld;
let requests: number;
let runs: string[];
const wall = () => Date.parse('2026-03-01T00:01:00Z') + world.clock.monotonic() - began;
let began: number;
let storeTime: () => Omit<MedianTime, 'kind'>;
const hhmm = (ms: number) => new Date(ms).toISOString().slice(11, 16);
const pass = (minutes: number) => world.clock.advance(minutes * minute);
const warnings = () => world.warnings.map(({ message }) => message);
const record = async () =>
  jobRows.record.decode((await world.client().kv.get('schedules/sync/record'))!.text);

beforeEach(() => {
  world = new FakeWorld();
  [began, requests, runs] = [world.clock.monotonic(), 0, []];
  setStoreBack(0, 1);
  world.time = () => {
    requests += 1;
    return Promise.resolve({ kind: 'median', ...storeTime() });
  };
});

function instance(aheadMs: number) {
  const client = world.client('', {
    wall: () => wall() + aheadMs,
    monotonic: () => world.clock.monotonic(),
    setTimer: (ms, callback) => world.clock.setTimer(ms, callback),
  });
  const options = {
    parser: CronTime,
    schedule: { expression: '*/5 * * * *', timeZone: 'UTC' },
    catchUp: '6h',
  } as const;
  const start = () =>
    client.schedules.job(
      'sync',
      ({ dueAt }) => runs.push(`${hhmm(dueAt.getTime())} at ${hhmm(wall())}`),
      options,
    );
  return { client, start, shift: (ms: number) => void (aheadMs = ms) };
}

it.each([2 * minute, 483 * minute, 40 * day])(
  'runs each time once and on time on an instance %i ms ahead',
  async (aheadMs) => {
    instance(aheadMs).start();
    await pass(10);
    expect(runs).toEqual(['00:05 at 00:05', '00:10 at 00:10']);
    expect((await record()).entries.map(({ state }) => state)).toEqual(['succeeded', 'succeeded']);
    expect(warnings()).toEqual([expect.stringContaining(`${aheadMs / 1_000} s ahead`)]);
  },
);

it('loses no time when a clock jumps eight hours ahead and is corrected', async () => {
  const { start, shift } = instance(0);
  start();
  for (const aheadMs of [0, 480 * minute, 0]) {
    shift(aheadMs);
    await pass(5);
  }
  expect(runs).toEqual(['00:05 at 00:05', '00:10 at 00:10', '00:15 at 00:15']);
});

function setStoreBack(behindMs: number, clocks: number): void {
  storeTime = () => ({ earliest: wall() - behindMs, latest: wall() - behindMs, clocks });
}

it.each([0, 480 * minute])(
  'keeps a job on time on an instance %i ms ahead when a lone member is set back',
  async (aheadMs) => {
    instance(aheadMs).start();
    await pass(5);
    setStoreBack(60 * minute, 1);
    await pass(20);
    expect(runs).toEqual(['05', '10', '15', '20', '25'].map((at) => `00:${at} at 00:${at}`));
  },
);

it.each([0, 480 * minute])(
  'continues from the record on a new instance %i ms ahead while a lone member is behind',
  async (aheadMs) => {
    const first = instance(0).start();
    await pass(6);
    await first.stop();
    setStoreBack(60 * minute, 1);
    instance(aheadMs).start();
    await pass(11);
    expect(runs).toEqual(['00:05 at 00:05', '00:10 at 00:12', '00:15 at 00:17']);
    expect(warnings()).toContainEqual(expect.stringContaining("synchronize the member's clock"));
  },
);

it('trusts the median of several members more than a record', async () => {
  const first = instance(0).start();
  await pass(6);
  await first.stop();
  setStoreBack(60 * minute, 3);
  instance(0).start();
  await pass(11);
  expect(runs.join()).not.toContain('00:10 at');
});

it('follows the local clock where the time is unknown', async () => {
  world.time = () => Promise.resolve({ kind: 'unknown' });
  instance(2 * minute).start();
  await pass(5);
  expect([runs, warnings()]).toEqual([['00:05 at 00:03'], []]);
});

it('does not let a slow clock make the record expire', async () => {
  instance(-40 * day).start();
  await pass(5);
  expect((await record()).seenAt).toBe(wall() - minute);
});

it('delays a single claim, until its time or until the client closes', async () => {
  const { client } = instance(4 * minute);
  const claim = () => client.schedules.claim('sync', new Date(wall() + 4 * minute));
  const claimed = claim().then(() => hhmm(wall()));
  await pass(5);
  expect(await claimed).toBe('00:05');
  const waiting = claim().catch((error: unknown) => error);
  await client.close();
  expect(await waiting).toMatchObject({ code: 'closed' });
});

it('keeps messages for their time, whatever the clocks of the publishers show', async () => {
  const messages = () => world.store.keys().filter((key) => key.includes('/messages/'));
  for (const aheadMs of [-day, day, 0]) await instance(aheadMs).client.topics.publish('news', 'a');
  await pass(61);
  expect(messages()).toHaveLength(3);
  await instance(0).client.topics.publish('news', 'b');
  await pass(1);
  expect(messages()).toHaveLength(1);
});

it('requests nothing while idle, and the time every ten minutes for a job', async () => {
  const { start } = instance(0);
  await pass(60);
  expect(requests).toBe(0);
  start();
  await pass(59);
  expect(requests).toBe(6);
});

it('does not take a slow response for skew', async () => {
  const time = new StoreTime(world.clock, async () => {
    const now = world.clock.wall();
    await pass(2);
    return { kind: 'median', earliest: now, latest: now, clocks: 1 };
  });
  await time.measure();
  expect(time.earliest()).toBe(world.clock.wall());
});

it.each([
  () => vi.useFakeTimers({ toFake: ['Date'] }),
  () => vi.setSystemTime(0),
  () => vi.spyOn(Date, 'now'),
])('keeps the date that a test has set (%#)', (mock) => {
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  mock();
  expect([new StoreTime(world.clock, world.time).earliest(), requests]).toEqual([world.clock.wall(), 0]);
});
