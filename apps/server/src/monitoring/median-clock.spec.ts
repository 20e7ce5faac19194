import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { ClockSkew } from './clock-skew.js';
import { MedianClock } from './median-clock.js';
import { RetentionClock } from './retention-clock.js';

type Peer = number | 'down';

/** The numbers are how far each clock is ahead. The first is the member's own. */
function cluster(clocks: Peer[]) {
  const clock = new ManualClock();
  clock.wall = () => clock.now() + Number(clocks[0]);
  const skew = new ClockSkew(clock, { warn: () => undefined }, (id) => {
    const peer = clocks[Number(id)];
    if (peer === 'down') return Promise.reject(new Error('unreachable'));
    return Promise.resolve(clock.now() + peer!);
  });
  const median = new MedianClock({
    clock,
    skew,
    ownId: '0',
    voters: () => Promise.resolve(Object.keys(clocks)),
  });
  const read = async () => {
    const time = await median.read();
    return time.kind === 'median' ? [time.earliest - clock.now(), time.latest - clock.now()] : time.kind;
  };
  return { clock, skew, median, read };
}

it.each<[Peer[], unknown, number]>([
  [[9_000], [9_000, 9_000], 0],
  [[9_000, 0, 0], [0, 0], 9_000],
  [[-9_000, 0, 0], [0, 0], -9_000],
  [[0, 9_000, 0], [0, 0], 0],
  [[9_000, 0, 'down'], [0, 9_000], 9_000],
  [[9_000, 'down', 'down'], 'pending', 0],
])('finds the median of %j', async (clocks, time, offsetMs) => {
  const { read, median } = cluster(clocks);
  expect([await read(), median.offsetMs()]).toEqual([time, offsetMs]);
});

it('gives compaction both of two clocks, and keeps the later one without a majority', async () => {
  const clocks: Peer[] = [-9_000, 0, 'down'];
  const { clock, skew, median, read } = cluster(clocks);
  const retention = new RetentionClock(clock);
  retention.follow(median, Promise.resolve());
  await read();
  expect([retention.wall() - clock.now(), retention.latestWall() - clock.now()]).toEqual([-9_000, 0]);
  clocks[1] = 'down';
  await skew.measure('1');
  clock.advance(1_000);
  expect(retention.latestWall()).toBe(clock.now());
});

it('ignores a jump of its own clock at once, also while another member is down', async () => {
  const clocks: Peer[] = [0, 0, 0];
  const { clock, skew, read } = cluster(clocks);
  await read();
  clocks.splice(0, 2, 9_000, 'down');
  clock.advance(60_000);
  await skew.measure('1');
  expect(await read()).toEqual([0, 0]);
});

it.each([[[0]], [[0, 0, 0]]])('reports how many clocks it has compared: %j', async (clocks) => {
  expect(await cluster(clocks).median.read()).toMatchObject({ clocks: clocks.length });
});
