import { filter, firstValueFrom } from 'rxjs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type MemberProcess } from '../../../members/member-process.js';
import { etcdctl } from '../../../members/etcdctl.js';
import { hasEtcdctl, quickTargets } from '../../../members/targets.js';
import { ClusterFixture } from '../../cluster/cluster-fixture.js';
import { Belief } from './belief.js';
import { expectDocumented } from './failure-table.js';

it.runIf(hasEtcdctl).each(quickTargets)(
  'a holder keeps its lock when the leader of %s changes',
  async (kind) => {
    const fixture = await ClusterFixture.start(3, {}, kind);
    onTestFinished(() => fixture.end());
    const agreedLeader = (members?: readonly MemberProcess[]) => vi.waitFor(() => fixture.leader(members));
    const client = fixture.client();

    async function expectHeldThrough(change: () => Promise<void>, reachable: readonly MemberProcess[]) {
      const handle = await client.locks.mutex('m', { ttl: '20s' }).acquire();
      const belief = new Belief(handle);
      await change();
      await handle.verify();
      expect(belief.kinds).not.toContain('lost');
      const rival = fixture.client(reachable);
      expect(await rival.locks.mutex('m').tryAcquire()).toBeNull();
      await handle.release();
      expect(await rival.locks.mutex('m').tryAcquire()).not.toBeNull();
      await rival.close();
    }

    const leader = await agreedLeader();
    const heir = fixture.members.find((member) => member !== leader)!;
    await expectHeldThrough(async () => {
      const { header } = await fixture.status(heir);
      etcdctl(leader.address, 'move-leader', (header?.member_id ?? 0n).toString(16));
      expect(await agreedLeader()).toBe(heir);
    }, [heir]);
    expectDocumented('leadership transfer');

    const others = fixture.members.filter((member) => member !== heir);
    await expectHeldThrough(async () => {
      await heir.stop('SIGKILL');
      await agreedLeader(others);
      await firstValueFrom(client.connection$.pipe(filter(({ kind }) => kind === 'connected')));
    }, others);
    expectDocumented('leader killed');
  },
);
