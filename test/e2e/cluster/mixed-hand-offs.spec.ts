import { setImmediate as nextTurn } from 'node:timers/promises';
import { createClient, op } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { hasRelease, latestRelease, releasedSdk } from '../../members/released-program.js';

const patience = { timeout: 60_000 };

describe.for(['conclave', 'etcd'] as const)('a contended mutex on %s', { timeout: 300_000 }, (kind) => {
  const isMissing = !hasRelease(latestRelease) || (kind === 'etcd' && !hasProgram('etcd'));
  let member: MemberProcess | undefined;
  beforeAll(async () => {
    if (isMissing) return;
    member = await MemberProcess.create(kind);
    await member.start();
  });
  afterAll(() => member?.remove());

  function connect(create = createClient) {
    const client = create({ endpoints: [member!.address] });
    onTestFinished(() => client.close());
    return client;
  }

  async function watchers(): Promise<number> {
    const metrics = await (await fetch(`${member!.url}/metrics`)).text();
    return Number(/^etcd_debugging_mvcc_watcher_total (\S+)/m.exec(metrics)?.[1]);
  }

  it.skipIf(isMissing)(
    'passes in order between this SDK and the latest release, across compactions',
    async () => {
      const released = (await import(releasedSdk(latestRelease))) as { createClient: typeof createClient };
      const clients = Array.from({ length: 6 }, (_, at) =>
        connect(at % 2 ? released.createClient : createClient),
      );
      const idleWatchers = await watchers();
      const steps: bigint[] = [];
      await Promise.all(
        clients.map(async ({ locks, kv }) => {
          for (let turn = 1; turn <= 15; turn++)
            await locks.mutex('mixed').run(async (held) => {
              steps.push(held.token);
              await nextTurn();
              const { revision } = await held.guardTxn((txn) => txn.do(op.put('written', '')));
              if (turn % 5 === 0) await kv.compact(revision);
              steps.push(held.token);
            });
        }),
      );
      expect(new Set(steps).size).toBe(6 * 15);
      expect(steps).toEqual(steps.toSorted((a, b) => Number(a - b)));
      await expect.poll(watchers, patience).toBeLessThanOrEqual(idleWatchers);
    },
  );

  it.skipIf(isMissing)('is not granted to a waiter that loses its key together with the holder', async () => {
    const { locks, kv } = connect();
    const mutex = locks.mutex('joint');
    await mutex.acquire();
    const waiting = connect().locks.mutex('joint').acquire();
    await expect.poll(() => mutex.queue(), patience).toHaveLength(2);
    const deletions = (await mutex.queue()).map(({ key }) => op.delete(key));
    const { revision } = await kv
      .txn()
      .do(...deletions)
      .commit();
    expect((await waiting).token).toBeGreaterThan(revision);
  });

  it.skipIf(isMissing)(
    'ends the wait of a revoked session, and keeps the next waiter behind the holder',
    async () => {
      const mutex = connect().locks.mutex('revoked');
      const holder = await mutex.acquire();
      const second = connect();
      const session = await second.locks.session();
      const revoked = second.locks.mutex('revoked', { session }).acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(2);
      const third = connect().locks.mutex('revoked').acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(3);
      await Promise.all([
        expect(revoked).rejects.toMatchObject({ code: 'lease-expired' }),
        connect().leases.revoke(session.leaseId),
      ]);
      const { revision } = await holder.guardTxn((txn) => txn.do(op.put('written', '')));
      await holder.release();
      expect((await third).acquiredAt).toBeGreaterThan(revision);
    },
  );
});
