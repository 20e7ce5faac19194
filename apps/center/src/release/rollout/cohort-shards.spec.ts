import { ConclaveError, UnauthorizedError, UnavailableError } from '@conclave/client';
import { decodeGray, decodeShard } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Instances } from '../../fleet/instance/instances.js';
import { ann, billing, RolloutWorld } from '../../testing/rollout-world.js';
import { CohortWrites } from './cohort-writes.js';

const half = { steps: ['50%'], bakeMs: 5_000, manual: true };

let world: RolloutWorld;
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

/** Two instances are enough for shards. */
async function open(instances: number): Promise<void> {
  world = await RolloutWorld.open(instances, 1, { hasRoutes: true });
  world.any.center.app.get(CohortWrites).shardSize = 2;
}

async function stored(part: string): Promise<string[]> {
  const { entries } = await world.store.kv.range('/conclave/config/', { prefix: true });
  return entries.filter(({ key }) => key.includes(part)).map(({ text }) => text);
}

/** All clients share this store. */
function failShardReads(error: Error, fromRevision = 0n) {
  const { store } = world.store;
  const range = store.range.bind(store);
  return vi
    .spyOn(store, 'range')
    .mockImplementation((request, options) =>
      Buffer.from(request.key).includes('/cohorts/') && request.revision >= fromRevision
        ? Promise.reject(error)
        : range(request, options),
    );
}

describe('a cohort in shards', () => {
  it('reaches exactly its canaries with all namespaces at once, and the center knows what they should run', async () => {
    world = await RolloutWorld.open(40, 1, { hasRoutes: true });
    const seen = new Set<string>();
    world.onReceive = ({ versions }) => seen.add(versions.join());
    const rollout = await world.rollOut({ steps: ['1', '50%', '100%'], bakeMs: 5_000 });
    await world.conclave.advance('9s');
    expect(decodeGray((await stored('/gray/'))[0], 'rule')).toMatchObject({
      match: { instances: [] },
      cohort: { shards: 2, size: 20 },
    });
    expect([...world.running(2)].sort()).toEqual((await stored('/cohorts/')).flatMap(decodeShard).sort());
    const instances = world.any.center.app.get(Instances);
    const described = await instances.describe('prod', await instances.reports('prod'));
    expect(new Set(described.map(({ state }) => state))).toEqual(new Set(['up-to-date']));

    await world.conclave.advance('15s');
    expect(await world.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'promoted', selected: 40 });
    expect([...seen].filter((versions) => versions !== '1,1')).toEqual(['2,2']);
    expect(await stored('/cohorts/')).toEqual([]);
  });

  it("applies to an HTTP request with a canary's id", async () => {
    await open(4);
    await world.rollOut(half);
    const url = '/api/v1/envs/prod/apps/shop/config?namespace=billing&format=yaml&instance=';
    const read = async (id: string) => (await world.any.center.app.inject({ url: url + id })).body;
    expect([await read('pod-1'), await read('pod-3')]).toEqual(['version: 2\n', 'version: 1\n']);
  });

  it('includes the instances of other apps, and is deleted after a release has ended the rollout', async () => {
    await open(2);
    for (const app of ['cart', 'mail']) await world.startInstance(`${app}-1`, { app });
    await world.conclave.advance('2s');
    await world.rollOut({ ...half, steps: ['100%'] });
    await world.conclave.advance('2s');
    expect([world.running(2).length, (await stored('/cohorts/')).length]).toEqual([4, 3]);
    await world.release({ version: 3 }, [billing]);
    await world.conclave.advance('2s');
    expect([world.running(3).length, await stored('/cohorts/')]).toEqual([4, []]);
  });

  it('does not select a former canary through the shard of an earlier step', async () => {
    await open(2);
    await world.startInstance('cart-1', { app: 'cart', labels: { zone: 'a' } });
    await world.startInstance('pod-3', { labels: { zone: 'a' } });
    await world.conclave.advance('2s');
    await world.rollOut({ ...half, steps: ['100%'], labels: { zone: ['a'] } });
    await world.conclave.advance('2s');
    expect(world.running(2)).toEqual(['pod-1', 'cart-1', 'pod-3']);
    await world.whileTimePasses(world.terminate('cart-1'));
    await world.conclave.advance('2s');
    await world.startInstance('cart-1', { app: 'cart', labels: { zone: 'b' } });
    await world.conclave.advance('2s');
    expect(await stored('/cart/_center/cohorts/')).toHaveLength(1);
    expect(world.running(1)).toEqual(['pod-2', 'cart-1']);
  });

  it('is read at the newest revision after a compaction', async () => {
    await open(4);
    failShardReads(new ConclaveError('compacted', 'compacted', false), 1n);
    await world.rollOut(half);
    await world.conclave.advance('1s');
    expect(world.running(2)).toEqual(['pod-1', 'pod-2']);
  });

  it('aborts its rollout if the canaries may not read it, and blocks no later release', async () => {
    await open(4);
    failShardReads(new UnauthorizedError('denied', { reason: 'PermissionDenied' }));
    const rollout = await world.rollOut({ steps: ['100%'], bakeMs: 1_000, deadlineMs: 10_000 });
    await world.conclave.advance('15s');
    expect(await world.any.rollouts.get(ann, rollout)).toMatchObject({
      state: 'aborted',
      reason: { code: 'not-applied' },
    });
    await world.release({ version: 3 }, [billing]);
    await world.conclave.advance('1s');
    expect(world.running(3)).toHaveLength(4);
  });

  it('is read again after a failure, and the namespaces are stale only until then', async () => {
    await open(4);
    const { client } = world.instances.get('pod-1')!;
    const failing = failShardReads(new UnavailableError('no leader'));
    const freshness = async () =>
      [...(await firstValueFrom(client.config.status$)).values()].map((each) => each.freshness.kind);
    await world.rollOut(half);
    await world.conclave.advance('1s');
    expect([world.running(2), await freshness()]).toEqual([[], ['stale', 'stale']]);
    failing.mockRestore();
    await world.conclave.advance('5s');
    expect([world.running(2), await freshness()]).toEqual([
      ['pod-1', 'pod-2'],
      ['live', 'live'],
    ]);
  });
});
