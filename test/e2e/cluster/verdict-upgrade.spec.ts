import { CenterClient } from '@conclave/center-api';
import type * as Sdk from '@conclave/client';
import { createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { servingRequests } from '../center/served-requests.js';
import {
  author,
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

const previousCommit = '0c23fc1';
const wait = 'release shop/billing --wait 100%';
const waitAndRollBack = `${wait} --rollback-on-failure`;

/** Releases a failing value, and returns its number once the instance runs the only rollback. */
async function expectOneRollback(
  program: string,
  server: { readonly url: string },
  line: string,
): Promise<string> {
  const center = clientOf(server);
  const before = await historyOf(center);
  const last = before.length;
  await untilApplied(center, last);
  await center.editDraft(billing, { set: { mode: `bad-${last}` } });
  expect(await expectExit(4, program, server, line)).toContain('resize threw RangeError');
  await untilApplied(center, last + 2);
  expect(await historyOf(center)).toEqual([...before, `${last + 1}`, `${last + 2} restores ${last}`]);
  return String(last + 1);
}

async function startOlderMember(): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
  onTestFinished(() => member.remove());
  member.program = releasedProgram(previousCommit);
  await member.startWithCenter();
  await releaseFirst(clientOf(member));
  return member;
}

describe.runIf(hasRelease(previousCommit))(`verdicts next to ${previousCommit}`, { timeout: 600_000 }, () => {
  it("rolls back once for its CLI, with the environment's default", async () => {
    const member = await startStore('conclave');
    const center = clientOf(member);
    await releaseFirst(center);
    await startInstance(member);
    await center.changeEnvPolicy(env, { rollbackOnFailure: true });

    // The CLI and the center both attempt this rollback. After the verdict, neither can add another.
    const raced = await expectOneRollback(releasedProgram(previousCommit), member, waitAndRollBack);
    await expect
      .poll(async () => (await center.verdict(billing, raced))?.state, patience)
      .toMatch(/failed|superseded/);
    const release = await expectOneRollback(releasedProgram(previousCommit), member, wait);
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
    const [older, center] = [clientOf(member), clientOf(standalone)];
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
    const password = 'first password';
    const [root, bob] = ['root', 'bob'].map(
      (name) => new CenterClient({ url: member.url, author, user: { name, password } }),
    );
    await root.createAdministrator({ password });
    await root.enableAuthentication({ mayShutOut: 10 });
    await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
    await root.approvals.setProtected(env, true);
    await root.editDraft(billing, { set: { mode: 'other' } });
    // The ID binds an override.
    const release = { env, documents, preflight: { override: 'no instance runs' } };
    await expect(root.release(release)).rejects.toThrow('awaits approval');
    const [{ id }] = (await root.approvals.list(env)).requests;
    await bob.approvals.approve({ env, id });

    await member.stop();
    member.program = conclaveProgram;
    await member.startWithCenter();
    await root.changeEnvPolicy(env, { rollbackOnFailure: true });
    expect((await root.approvals.list(env)).requests).toMatchObject([{ id, state: 'approved' }]);
    expect(await root.release({ ...release, policy: { rollBack: true } })).toMatchObject({
      documents: [{ release: '2' }],
      policy: { rollBack: 'requested' },
    });
    const { rows } = await root.incidents.timeline(billing, { only: 'releases' });
    expect(rows[0]).toMatchObject({ approval: { id, by: 'bob' } });
  });
});

describe.runIf(hasRelease(previousCommit))(`requests next to ${previousCommit}`, { timeout: 600_000 }, () => {
  it('abort a rollout that its center has started, which can read the result after a downgrade', async () => {
    const member = await startOlderMember();
    const center = clientOf(member);
    for (const instanceId of ['pod-1', 'pod-2']) {
      let mode: unknown;
      const served = servingRequests(() => (mode === 'other' ? 500 : 200));
      const config = { app: 'shop', env, instanceId, cache: false, environment: {}, ...served } as const;
      const client = createClient({ endpoints: [member.address], config, onWarning: () => undefined });
      onTestFinished(() => client.close({ drain: '1s' }));
      client.config.document$('billing').subscribe(({ tree }) => (mode = tree['mode']));
    }
    await expect.poll(() => center.instances(env), patience).toHaveLength(2);
    await center.editDraft(billing, { set: { mode: 'other' } });
    const rollout = await center.rollouts.start({ env, documents, plan: { steps: ['1'] } });
    for (const program of [conclaveProgram, releasedProgram(previousCommit)]) {
      await member.stop();
      member.program = program;
      await member.startWithCenter();
      await expect
        .poll(() => center.rollouts.get(rollout), patience)
        .toMatchObject({ state: 'aborted', reason: { detail: expect.stringContaining('POST /pay') } });
    }
  });
});

describe.runIf(hasRelease(previousCommit))(
  `preflight next to ${previousCommit}`,
  { timeout: 600_000 },
  () => {
    it('costs one instance of either SDK, and leaves notes that its center ignores', async () => {
      const member = await startOlderMember();
      const [older, center] = [clientOf(member), clientOf(await startCenter(member))];
      const olderSdk = (await import(releasedSdk(previousCommit))) as typeof Sdk;
      const crashed: string[] = [];
      for (const [build, create] of Object.entries({ old: olderSdk.createClient, new: createClient })) {
        for (const instanceId of [`${build}-1`, `${build}-2`]) {
          const config = { app: 'shop', env, instanceId, build, cache: false, environment: {} } as const;
          const client = create({ endpoints: [member.address], config, onWarning: () => undefined });
          onTestFinished(() => client.close());
          client.config.addValidator((views) => {
            if (views.get('billing')?.tree['mode'] !== 'crash') return [];
            crashed.push(build);
            return client.config.close({ crashed: true }).then(() => []);
          });
          client.config.document$('billing').subscribe();
        }
      }
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 4 });
      const check = async (through: CenterClient, mode: string) => {
        await through.editDraft(billing, { set: { mode } });
        const { preflight } = await through.release({
          env,
          documents,
          dryRun: true,
          preflight: { block: true },
        });
        return preflight?.groups.map(({ state }) => state);
      };
      expect(await check(center, 'crash')).toEqual(['rejected', 'rejected']);
      expect(await check(older, 'other')).toEqual(['passed', 'passed']);
      expect(await check(center, 'other')).toEqual(['passed', 'passed']);
      expect(await check(center, 'crash')).toEqual(['rejected', 'rejected']);
      expect(crashed.sort()).toEqual(['new', 'old']);
      expect(await older.instances(env)).toHaveLength(2);
    });
  },
);
