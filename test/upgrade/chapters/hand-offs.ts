import { setImmediate as nextTurn } from 'node:timers/promises';
import * as currentSdk from '@conclave/client';
import { op } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect, patience } from '../../e2e/cluster/shop-fixture.js';
import { MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk } from '../../members/released-program.js';
import { storeKinds } from '../story.js';

async function watchersAt({ url }: MemberProcess): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(/^etcd_debugging_mvcc_watcher_total (\S+)/m.exec(metrics)?.[1]);
}

export function handOffs(commit: string): void {
  describe.for(storeKinds)('a contended mutex on %s', (kind) => {
    let member: MemberProcess;
    beforeAll(async () => {
      member = await MemberProcess.create(kind);
      await member.start();
    });
    afterAll(() => member.remove());

    it('passes in order between its SDK and the current one, across compactions', async () => {
      const released = loadReleasedSdk(commit);
      const clients = Array.from({ length: 6 }, (_, at) => connect(member, at % 2 ? released : currentSdk));
      const idleWatchers = await watchersAt(member);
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
      await expect.poll(() => watchersAt(member), patience).toBeLessThanOrEqual(idleWatchers);
    });

    it('is not granted to a waiter that loses its key together with the holder', async () => {
      const { locks, kv } = connect(member);
      const mutex = locks.mutex('joint');
      await mutex.acquire();
      const waiting = connect(member).locks.mutex('joint').acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(2);
      const deletions = (await mutex.queue()).map(({ key }) => op.delete(key));
      const { revision } = await kv
        .txn()
        .do(...deletions)
        .commit();
      expect((await waiting).token).toBeGreaterThan(revision);
    });

    it('ends the wait of a revoked session, and keeps the next waiter behind the holder', async () => {
      const mutex = connect(member).locks.mutex('revoked');
      const holder = await mutex.acquire();
      const second = connect(member);
      const session = await second.locks.session();
      const revoked = second.locks.mutex('revoked', { session }).acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(2);
      const third = connect(member).locks.mutex('revoked').acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(3);
      await Promise.all([
        expect(revoked).rejects.toMatchObject({ code: 'lease-expired' }),
        connect(member).leases.revoke(session.leaseId),
      ]);
      const { revision } = await holder.guardTxn((txn) => txn.do(op.put('written', '')));
      await holder.release();
      expect((await third).acquiredAt).toBeGreaterThan(revision);
    });
  });
}
