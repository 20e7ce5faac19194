import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type CenterClient } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { conclaveProgram, hasProgram, type MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { Operator } from '../cli/operator.js';
import {
  billing,
  documents,
  env,
  expectExit,
  historyOf,
  patience,
  releaseFirst,
  startCenter,
  startInstance,
  startStore,
  untilApplied,
} from './shop-fixture.js';
import { centerOf } from './upgrade-center.js';

/** Publishes release 2, which stays pending until the returned function fails it. */
async function releasePending(member: MemberProcess, center: CenterClient): Promise<() => void> {
  let fail!: () => void;
  await releaseFirst(center);
  await startInstance(member, { delay: new Promise((resolve) => (fail = resolve)) });
  await untilApplied(center, 1);
  await center.editDraft(billing, { set: { mode: 'bad' } });
  await center.release({ env, documents, policy: { rollBack: true, timeoutMs: 600_000 } });
  return fail;
}

describe('a pending verdict', { timeout: 400_000 }, () => {
  it('rolls nothing back after a snapshot restore, although the instance fails', async () => {
    const member = await startStore('conclave');
    const center = centerOf(member);
    const fail = await releasePending(member, center);
    const backup = join(member.directory, 'backup.db');
    await new Operator(member.address).run(['snapshot', 'save', backup]);
    expect(await center.verdict(billing)).toMatchObject({ state: 'pending' });
    await member.stop();
    fail();
    rmSync(member.dataDirectory, { recursive: true });
    await restoreMember(member, backup);
    member.environment = { CONCLAVE_RESTORE_GRACE: '1h' };
    void member.startExpectingEnd();
    const probe = async (path: string): Promise<number> => (await fetch(`${member.url}/${path}`)).status;
    // A liveness probe must not restart a member that is waiting.
    await expect.poll(() => probe('livez'), patience).toBe(200);
    expect([await probe('readyz'), await probe('health')]).toEqual([503, 503]);
    await member.stop();
    member.environment = { CONCLAVE_RESTORE_GRACE: '1s' };
    await member.startWithCenter();

    await expectExit(4, conclaveProgram, member, 'verdict shop/billing');
    await expect.poll(() => center.progress(billing), patience).toMatchObject({ release: '2', failed: 1 });
    expect(await center.verdict(billing)).toMatchObject({
      state: 'superseded',
      notRolledBack: 'history-lost',
    });
    expect(await historyOf(center)).toEqual(['1', '2']);
  });

  it.runIf(hasProgram('etcd'))(
    'is concluded and rolled back on etcd by the next standalone center',
    async () => {
      const member = await startStore('etcd');
      const first = await startCenter(member);
      const fail = await releasePending(member, centerOf(first));
      await first.end('SIGKILL');
      fail();

      const second = await startCenter(member);
      expect(await expectExit(4, conclaveProgram, second, 'verdict shop/billing')).toContain(
        'verdict: failed',
      );
      await untilApplied(centerOf(second), 3);
      expect(await historyOf(centerOf(second))).toEqual(['1', '2', '3 restores 1']);
    },
  );
});
