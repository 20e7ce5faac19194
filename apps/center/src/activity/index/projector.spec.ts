import { candidatesPrefix, checkKey } from '@conclave/config-model';
import { expect, it, onTestFinished, vi } from 'vitest';
import { billing, SecretWorld } from '../../testing/secret-world.js';
import { openIndexDatabase } from './index-database.js';
import { Projector } from './projector.js';

it('writes the index for a release, but not for the keys of a preflight check', async () => {
  const world = await SecretWorld.open();
  const database = await openIndexDatabase(':memory:');
  const projector = new Projector(world.client, database);
  const stop = new AbortController();
  const running = projector.run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await Promise.allSettled([running]);
    await Promise.all([database.close(), world.close()]);
  });
  const reaches = async (revision: bigint) => {
    await expect.poll(() => projector.position$.value).toBeGreaterThanOrEqual(revision);
  };
  await reaches(1n);
  const transaction = vi.spyOn(database.writing, 'transaction');

  const check = { ...billing, check: 'a1' };
  for (const key of [`${candidatesPrefix(check)}0`, checkKey(check, 'pod-1')])
    await reaches((await world.client.kv.put(key, '{}')).revision);
  expect(transaction).not.toHaveBeenCalled();

  await world.save(billing, 'level: info\n');
  await reaches(BigInt((await world.release(billing)).revision!));
  expect(transaction).toHaveBeenCalled();
});
