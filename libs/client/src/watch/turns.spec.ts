import { describe, expect, it } from 'vitest';
import { type Clock, nextTurn } from '../base/runtime.js';
import { op } from '../kv/operations.js';
import { FakeWorld } from '../testing/fake-client.js';
import { type StateView } from './state.js';

async function putKeys(world: FakeWorld, from: number, count: number): Promise<void> {
  const puts = Array.from({ length: count }, (_, at) => op.put(`s/${from + at}`, 'v'));
  await world
    .client()
    .kv.txn()
    .do(...puts)
    .commit();
}

/** A clock on which a few steps take a whole slice. */
function slowClock({ clock }: FakeWorld): Clock {
  let readings = 0;
  return {
    monotonic: () => clock.monotonic() + 2 * readings++,
    wall: () => clock.wall(),
    setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
  };
}

describe('watches with much to do', () => {
  it('decode a first state over many turns, and show it whole', async () => {
    const world = new FakeWorld();
    for (const from of [0, 100, 200]) await putKeys(world, from, 100);
    let decoded = 0;
    const decode = (): number => (world.clock.stall(1), decoded++);
    const sizes: number[] = [];
    world
      .client()
      .watch.state('s/', { codec: { decode } })
      .subscribe((view) => sizes.push(view.entries.size));
    while (decoded === 0) await nextTurn();
    expect(decoded).toBeLessThanOrEqual(64);
    await world.client().kv.delete('s/0');
    await world.clock.advance(0);
    expect(sizes).toEqual([300, 299]);
  });

  it('let the event loop turn between slow subscribers', async () => {
    const world = new FakeWorld();
    const { watch } = world.client();
    let told = 0;
    for (let count = 0; count < 5; count++)
      watch.events(`s/${count}`, { initial: true }).subscribe(() => (world.clock.stall(10), told++));
    while (told === 0) await nextTurn();
    expect(told).toBe(1);
    await world.clock.settle();
    expect(told).toBe(5);
  });

  it('show whole revisions in order and audit them rightly, wherever they are interrupted', async () => {
    const world = new FakeWorld();
    const views: StateView<Uint8Array>[] = [];
    world
      .client('', slowClock(world))
      .watch.state('s/', { resyncEvery: 100 })
      .subscribe((view) => views.push(view));
    await world.clock.settle();
    for (let round = 0; round < 8; round++) {
      await putKeys(world, round * 128, 128);
      await world.clock.advance(100);
    }
    await world.client().kv.delete('s/', { prefix: true });
    for (let round = 0; round < 10; round++) await world.clock.advance(100);
    expect(views.map((view) => view.entries.size / 128)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 0]);
    expect(world.warnings).toEqual([]);
  });
});
