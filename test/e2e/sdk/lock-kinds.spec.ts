import { type DistributedMutex, type LockHandle, op } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Fixture } from '../../members/member-fixture.js';
import { targets } from '../../members/targets.js';

const patience = { timeout: 30_000 };

async function queued(lock: DistributedMutex, length: number): Promise<void> {
  await expect.poll(() => lock.queue(), patience).toHaveLength(length);
}

describe.each(targets)('multi-locks and semaphores on %s', (kind) => {
  let fixture: Fixture;
  beforeAll(async () => {
    fixture = await Fixture.start(kind);
  });
  afterAll(() => fixture.end());

  it('lose no update with overlapping names and callers', async () => {
    const clients = [fixture.client(), fixture.client()];
    const { kv } = clients[0];
    const read = async (name: string): Promise<number> => Number((await kv.get(name))?.text ?? 0);
    const increment = async ({ names }: LockHandle): Promise<void> => {
      for (const name of names) await kv.put(name, String((await read(name)) + 1));
    };
    const lists = ['ab', 'ba', 'bc', 'ca', 'cba', 'a', 'b', 'c'];
    await Promise.all(
      clients.flatMap(({ locks }) =>
        lists.map(async (names) => {
          for (let turn = 0; turn < 3; turn++) await locks.mutex([...names]).run(increment);
        }),
      ),
    );
    expect(await Promise.all(['a', 'b', 'c'].map(read))).toEqual([30, 30, 24]);
  });

  it('fit 32 names in two scopes into the transactions', async () => {
    const config = { app: 'shop', env: 'prod', cache: false, report: false } as const;
    const { locks } = fixture.client({ config, scope: 'app', migrateFrom: 'global' });
    const mutex = locks.mutex(Array.from({ length: 32 }, (_, at) => `wide/${at}`));
    const first = await mutex.tryAcquire();
    const puts = Array.from({ length: 64 }, (_, at) => op.put(`written/${at}`, ''));
    const second = mutex.run((held) => held.guardTxn((txn) => txn.do(...puts)));
    await queued(mutex, 2);
    await first?.release();
    expect([(await second).succeeded, await mutex.queue()]).toEqual([true, []]);
  });

  it.each([3, 10])('admit %i holders, and one waiter for each that leaves', async (limit) => {
    const [own, other] = [fixture.client(), fixture.client()];
    const [semaphore, remote] = [own, other].map(({ locks }) => locks.semaphore(`pool-${limit}`, { limit }));
    const crashing = await remote.acquire();
    const holders = await Promise.all(Array.from({ length: limit - 1 }, () => semaphore.acquire()));
    expect(await semaphore.tryAcquire()).toBeNull();
    const served: number[] = [];
    for (const waiter of [1, 2, 3]) {
      void semaphore.acquire().then((held) => [served.push(waiter), holders.push(held)]);
      await queued(semaphore, limit + waiter);
    }
    expect(served).toEqual([]);
    await own.leases.revoke(crashing.leaseId);
    await expect.poll(() => served, patience).toEqual([1]);
    await holders.pop()?.release();
    await expect.poll(() => served, patience).toEqual([1, 2]);
    await holders[0].release();
    await expect.poll(() => served, patience).toEqual([1, 2, 3]);
  });
});
