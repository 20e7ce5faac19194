import { type CenterClient } from '@conclave/center-api';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { conclaveProgram, hasProgram, type MemberProcess } from '../../members/member-process.js';
import { runCommand } from '../server/command.js';
import {
  billing,
  clientOf,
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
} from './verdict-fixture.js';

/** Publishes release 2, which stays pending until the returned function fails it. */
async function releasePending(member: MemberProcess, center: CenterClient): Promise<() => void> {
  let fail!: () => void;
  await releaseFirst(center);
  await startInstance(member, new Promise((resolve) => (fail = resolve)));
  await untilApplied(center, 1);
  await center.editDraft(billing, { set: { mode: 'bad' } });
  await center.release({ env, documents, policy: { rollBack: true, timeoutMs: 600_000 } });
  return fail;
}

async function snapshot(...args: string[]): Promise<void> {
  const { code, stderr } = await runCommand(process.execPath, [conclaveProgram, 'snapshot', ...args]);
  expect(code, stderr).toBe(0);
}

describe('a pending verdict', { timeout: 400_000 }, () => {
  it('rolls nothing back after a snapshot restore, although the instance fails', async () => {
    const member = await startStore('conclave');
    const center = clientOf(member);
    const fail = await releasePending(member, center);
    const backup = join(member.directory, 'backup.db');
    await snapshot('save', backup, '--endpoints', member.address);
    expect(await center.verdict(billing)).toMatchObject({ state: 'pending' });
    await member.stop();
    fail();
    rmSync(member.dataDirectory, { recursive: true });
    await snapshot('restore', backup, ...member.identityFlags);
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
      const fail = await releasePending(member, clientOf(first));
      await first.end('SIGKILL');
      fail();

      const second = await startCenter(member);
      expect(await expectExit(4, conclaveProgram, second, 'verdict shop/billing')).toContain(
        'verdict: failed',
      );
      await untilApplied(clientOf(second), 3);
      expect(await historyOf(clientOf(second))).toEqual(['1', '2', '3 restores 1']);
    },
  );
});
