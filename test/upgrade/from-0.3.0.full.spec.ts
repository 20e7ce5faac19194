import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import { servingRequests } from '../e2e/center/served-requests.js';
import {
  billing,
  connect,
  documents,
  enableAuthentication,
  env,
  expectExit,
  historyOf,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startInstance,
  startStore,
} from '../e2e/cluster/shop-fixture.js';
import { centerOf } from '../e2e/cluster/upgrade-center.js';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { releasedProgram, releases } from '../members/released-program.js';
import { checkNotes } from './chapters/check-notes.js';
import { damagedRow } from './chapters/damaged-row.js';
import { handOffs } from './chapters/hand-offs.js';
import { expectOneRollback, wait, waitAndRollBack } from './chapters/one-rollback.js';
import { productionCluster } from './chapters/production-cluster.js';
import { releaseRules } from './chapters/release-rules.js';
import { rollingUpgrade } from './chapters/rolling-upgrade.js';
import { story, switchWithCenter } from './story.js';

const commit = releases['0.3.0'];

async function startOlderMember(): Promise<MemberProcess> {
  const member = await startStore('conclave', releasedProgram(commit));
  await releaseFirst(centerOf(member));
  return member;
}

story(commit, () => {
  rollingUpgrade(commit);
  damagedRow(commit);
  productionCluster(commit);
  releaseRules(commit);
  handOffs(commit);
  checkNotes(commit);

  it("rolls back once for its CLI, with the environment's default", async () => {
    const member = await startStore('conclave');
    const center = centerOf(member);
    await releaseFirst(center);
    await startInstance(member);
    await center.changeEnvPolicy(env, { rollbackOnFailure: true });

    // The CLI and the center both attempt this rollback. After the verdict, neither can add another.
    const raced = await expectOneRollback(releasedProgram(commit), member, waitAndRollBack);
    await expect
      .poll(async () => (await center.verdict(billing, raced))?.state, patience)
      .toMatch(/failed|superseded/);
    const release = await expectOneRollback(releasedProgram(commit), member, wait);
    expect(await center.verdict(billing, release)).toMatchObject({
      state: 'failed',
      rollback: { documents: [{ release: '5' }] },
    });
  });

  it('rolls back once with its center, alone or next to a new one, and writes rows that it can serve', async () => {
    const member = await startOlderMember();
    await startInstance(member);
    await expectOneRollback(conclaveProgram, member, waitAndRollBack);

    const standalone = await startCenter(member);
    const [older, center] = [centerOf(member), centerOf(standalone)];
    await center.changeEnvPolicy(env, { rollbackOnFailure: true });
    await older.lifecycle.changeEnv(env, { description: 'Edited', isProduction: true });
    expect(await center.envPolicy(env)).toMatchObject({ rollbackOnFailure: true });
    await expectOneRollback(conclaveProgram, member, waitAndRollBack);
    await expectOneRollback(conclaveProgram, standalone, wait);
    await expectOneRollback(conclaveProgram, standalone, waitAndRollBack);

    const actions = async (): Promise<string[]> =>
      (await older.audit({ env })).entries.map(({ action }) => action);
    await expect
      .poll(async () => (await actions()).filter((each) => each === 'release-concluded'), patience)
      .toHaveLength(2);
    expect(await actions()).toContain('env-rollback-enabled');
    for (const line of ['history shop/billing', 'timeline shop'])
      expect(
        (await expectExit(0, member.program, member, line)).match(/automatic rollback/g),
        line,
      ).toHaveLength(4);
    expect(await historyOf(older)).toHaveLength(9);
  });

  it('keeps the ID and the approval of a request that its center has created', async () => {
    const member = await startOlderMember();
    const { root, bob } = await enableAuthentication(member);
    await root.approvals.setProtected(env, true);
    await root.editDraft(billing, { set: { mode: 'other' } });
    // The ID binds an override.
    const release = { env, documents, preflight: { override: 'no instance runs' } };
    await expect(root.release(release)).rejects.toThrow('awaits approval');
    const [{ id }] = (await root.approvals.list(env)).requests;
    await bob.approvals.approve({ env, id });

    await switchWithCenter(conclaveProgram, [member]);
    await root.changeEnvPolicy(env, { rollbackOnFailure: true });
    expect((await root.approvals.list(env)).requests).toMatchObject([{ id, state: 'approved' }]);
    expect(await root.release({ ...release, policy: { rollBack: true } })).toMatchObject({
      documents: [{ release: '2' }],
      policy: { rollBack: 'requested' },
    });
    const { rows } = await root.incidents.timeline(billing, { only: 'releases' });
    expect(rows[0]).toMatchObject({ approval: { id, by: 'bob' } });
  });

  it('has its rollout aborted by failing requests, and reads the result after a downgrade', async () => {
    const member = await startOlderMember();
    const center = centerOf(member);
    for (const instanceId of ['pod-1', 'pod-2']) {
      let mode: unknown;
      const served = servingRequests(() => (mode === 'other' ? 500 : 200));
      const client = connect(member, currentSdk, instanceOf(instanceId, served));
      client.config.document$('billing').subscribe(({ tree }) => (mode = tree['mode']));
    }
    await expect.poll(() => center.instances(env), patience).toHaveLength(2);
    await center.editDraft(billing, { set: { mode: 'other' } });
    const rollout = await center.rollouts.start({ env, documents, plan: { steps: ['1'] } });
    for (const program of [conclaveProgram, releasedProgram(commit)]) {
      await switchWithCenter(program, [member]);
      await expect
        .poll(() => center.rollouts.get(rollout), patience)
        .toMatchObject({ state: 'aborted', reason: { detail: expect.stringContaining('POST /pay') } });
    }
  });
});
