import { expect, it } from 'vitest';
import { FakeWorld } from '../testing/fake-client.js';

async function renewalsDuring(world: FakeWorld, ms: number): Promise<number> {
  const before = world.store.renewals;
  await world.clock.advance(ms);
  return world.store.renewals - before;
}

it('renews every TTL/10 while a lease has a claim, and every TTL/3 from the last of those renewals', async () => {
  const world = new FakeWorld();
  const lock = await world.client().locks.mutex('m').acquire();
  await world.clock.advance(0);
  expect(await renewalsDuring(world, 15_000)).toBe(10);
  await lock.release();
  expect(await renewalsDuring(world, 4_999)).toBe(0);
  expect(await renewalsDuring(world, 10_001)).toBe(3);
});

it('renews every TTL/10 for a claim that waits', async () => {
  const world = new FakeWorld();
  world.store.putKey('/queue/other', '');
  world
    .client()
    .locks.mutex('/queue', { raw: true })
    .acquire()
    .catch(() => undefined);
  await world.clock.advance(0);
  await world.clock.advance(0);
  expect(await renewalsDuring(world, 15_000)).toBe(10);
});

it('brings the next renewal forward for a claim that begins just after a renewal', async () => {
  const world = new FakeWorld();
  const session = await world.client().locks.session();
  await world.clock.advance(5_100);
  await world.client().locks.mutex('m', { session }).acquire();
  expect(await renewalsDuring(world, 1_399)).toBe(0);
  expect(await renewalsDuring(world, 1)).toBe(1);
});

it('gives a response TTL/3, although renewals are due more often', async () => {
  const world = new FakeWorld();
  const session = await world.client().locks.session();
  await world.client().locks.mutex('m', { session }).acquire();
  const kinds = new Set<string>();
  session.state$.subscribe(({ kind }) => kinds.add(kind));
  world.store.renewalMs = 4_900;
  await world.clock.advance(30_000);
  expect([...kinds]).toEqual(['alive']);
  world.store.renewalMs = 5_100;
  await world.clock.advance(12_000);
  expect([...kinds]).toEqual(['alive', 'suspect']);
});

it.each([0, 700, 1_499, 4_999])(
  'keeps a lock with default options through an outage of 11 s that begins after %d ms',
  async (afterMs) => {
    const world = new FakeWorld();
    const lock = await world.client().locks.mutex('m').acquire();
    await world.clock.advance(afterMs);
    world.store.partition();
    await world.clock.advance(11_000);
    world.store.heal();
    await world.clock.advance(15_000);
    expect(lock.isHeld()).toBe(true);
  },
);
