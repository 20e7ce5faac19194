import { instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';

let world: RolloutWorld;
beforeEach(async () => void (world = await RolloutWorld.open(0, 2)));
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function start(name: string, end: 'up' | 'error' | 'kill' | 'signal'): Promise<void> {
  await world.startInstance(name, { start: { up: 'manual' }, restartOnly: ['version'] });
  await world.conclave.advance('2s');
  const { client, clock } = world.instances.get(name)!;
  if (end === 'up') client.markUp();
  else if (end === 'kill') clock.suspend();
  else {
    if (end === 'signal') await world.terminate(name);
    await world.exit(name, 1);
  }
  await world.conclave.advance(end === 'kill' ? '20s' : '4s');
}

const failedStarts = async (name = billing): Promise<number | undefined> =>
  (await world.any.center.instances.progress(ann, name)).failedStarts;

it('counts each death under one ID once, until a start with the release succeeds', async () => {
  await start('old', 'up');
  await world.release({ version: 2 }, [billing]);
  for (const end of ['error', 'kill', 'signal', 'error'] as const) await start('new', end);
  expect([await failedStarts(), await failedStarts(limits)]).toEqual([3, undefined]);
  await start('new', 'up');
  expect(await failedStarts()).toBeUndefined();
  await start('other', 'error');
  await world.conclave.advance('30s');
  expect(await failedStarts()).toBeUndefined();
});

it('counts a start that removes its row as a stop, and reports its death at the exit', async () => {
  await world.startInstance('new', { start: { up: 'manual' } });
  await world.conclave.advance('2s');
  world.instances.get('new')!.clock.suspend();
  const { kv } = world.store;
  const key = instanceKey({ ...billing, instance: 'new' });
  const row = JSON.parse((await kv.get(key))!.text);
  const counts = [];
  for (const mark of [{ stopping: true }, { crashed: true }]) {
    await kv.put(key, JSON.stringify({ ...row, ...mark }));
    await kv.delete(key);
    await world.conclave.advance('4s');
    counts.push(await failedStarts());
  }
  expect(counts).toEqual([undefined, 1]);
});

it('shows them in the overview of another center, hours later and without any instance', async () => {
  await start('new', 'error');
  for (const { clock } of world.centers) clock.suspend();
  await world.conclave.advance('7200s');
  await world.startCenter();
  await world.conclave.advance('3s');
  expect(await world.any.center.instances.troubledProgress(ann, 'prod')).toContainEqual(
    expect.objectContaining({ namespace: 'billing', failedStarts: 1 }),
  );
});

it('does not count a crash loop that is older than the release', async () => {
  await start('old', 'up');
  await start('new', 'error');
  await world.release({ version: 2 }, [billing]);
  await start('new', 'error');
  expect(await failedStarts()).toBeUndefined();
});
