import { type CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { servingRequests } from '../../e2e/center/served-requests.js';
import {
  billing,
  connect,
  documents,
  env,
  expectExit,
  historyOf,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startInstance,
  startStore,
  untilApplied,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { conclaveProgram, type MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';
import { switchWithCenter } from '../story.js';
import { expectOneRollback, wait, waitAndRollBack } from './one-rollback.js';

/** The number of verdicts that centers have written. */
async function conclusions(center: CenterClient): Promise<number> {
  const { entries } = await center.audit({ env });
  return entries.filter(({ action }) => action === 'release-concluded').length;
}

async function startWithFirstRelease(
  program = conclaveProgram,
): Promise<{ member: MemberProcess; center: CenterClient }> {
  const member = await startStore('conclave', program);
  await releaseFirst(centerOf(member));
  return { member, center: centerOf(member) };
}

/** Resolves when the center has counted work during the bake of the second release. */
async function startBake(member: MemberProcess, status: () => number): Promise<void> {
  const center = centerOf(member);
  const { config } = await startInstance(member, { config: servingRequests(status) });
  config.document$('billing').subscribe();
  await untilApplied(center, 1);
  await center.editDraft(billing, { set: { size: 2 } });
  await center.release({ env, documents, policy: { rollBack: true, bakeMs: 600_000 } });
  await expect
    .poll(() => center.verdict(billing), patience)
    .toMatchObject({ state: 'pending', bake: { ms: 600_000 }, work: { apps: [{ app: 'shop' }] } });
}

const expectedAdvice = {
  untested: /not confirmed: .* of lazy .*the new one is untested.*\n +pod: its resource has no 'verify'/,
  baking:
    /not confirmed: a rollback can still restore .* of verified .*\n +pod: it runs a release that is still baking/,
};

export function verdicts(commit: string): void {
  it('rolls back once for its SDK, with either CLI, and with its center next to a new one', async () => {
    const { member, center } = await startWithFirstRelease();
    const previous = releasedProgram(commit);
    await startInstance(member, { sdk: loadReleasedSdk(commit) });
    await expectOneRollback(conclaveProgram, member, waitAndRollBack);
    await expectOneRollback(previous, member, waitAndRollBack);

    const older = await startCenter(member, previous);
    await center.changeEnvPolicy(env, { rollbackOnFailure: true });
    await expectOneRollback(conclaveProgram, older, wait);
    await expectOneRollback(previous, member, wait);
    await expect.poll(() => conclusions(center), patience).toBe(5);
  });

  it('does not advise revoking with its CLI while a secret of its SDK is untested or baking', async () => {
    const { member, center } = await startWithFirstRelease();
    const draft = (path: string, value: string) => center.secrets.set(billing, [{ path, value }]);
    for (const path of ['lazy', 'verified']) await draft(path, `first-${path}`);
    const flags = { app: 'shop', namespace: 'flags' };
    await center.createNamespace('shop', { name: 'flags' });
    await center.editDraft({ env, ...flags }, { set: { beta: false } });
    const shortBake = { rollBack: true, bakeMs: 100 };
    await center.release({ env, documents: [...documents, flags], policy: shortBake });
    const appKey = (await center.secrets.revealAppKey(billing)).value;
    const sdk = loadReleasedSdk(commit);
    const { config } = connect(member, sdk, instanceOf('pod', { appKey }));
    config.document$('flags').subscribe();
    for (const [name, verify] of Object.entries({ lazy: undefined, verified: () => undefined })) {
      const login = sdk.configClass<{ password: string }>({
        name,
        namespace: 'billing',
        properties: { password: { path: name } },
        validate: ({ password }) => ({ value: { password: String(password) } }),
      });
      const hooks = { create: () => ({}), verify, dispose: () => undefined };
      await config.resource(await config.ref(login), { name, ...hooks });
    }
    await untilApplied(center, 2);
    const advice = () => expectExit(0, releasedProgram(commit), member, 'verdict shop/billing');
    // The advice depends on the bakes of all namespaces that the instance reads, and the CLI can start before they end.
    const untilBaked = (name: typeof flags, release: string): Promise<void> =>
      expect
        .poll(async () => (await center.verdict({ env, ...name }, release))?.state ?? 'pending', patience)
        .not.toBe('pending');
    const rotate = async (path: string): Promise<void> => {
      await draft(path, `second-${path}`);
      const released = await center.release({ env, documents, policy: shortBake });
      await untilBaked(billing, released.documents[0].release!);
    };

    await untilBaked(flags, '1');
    await rotate('lazy');
    expect(await advice()).toMatch(expectedAdvice.untested);
    await rotate('verified');
    expect(await advice()).toMatch(/of verified .*; you can revoke it/);

    await center.editDraft({ env, ...flags }, { set: { beta: true } });
    await center.release({ env, documents: [flags], policy: { rollBack: true, bakeMs: 600_000 } });
    expect(await advice()).toMatch(expectedAdvice.baking);
  });
}

async function expectBakeAfterDowngrade(commit: string): Promise<void> {
  const { member, center } = await startWithFirstRelease();
  await startBake(member, () => 200);
  await switchWithCenter(releasedProgram(commit), [member]);
  const bakedMs = async () => (await center.verdict(billing))?.bake?.bakedMs;
  const before = await bakedMs();
  await expect.poll(bakedMs, patience).toBeGreaterThan(before!);
  expect(await center.verdict(billing)).toMatchObject({ state: 'pending', bake: { ms: 600_000 } });
}

/** The release's center then watches that rollback, after a downgrade. */
async function expectRollbackAfterUpgrade(commit: string): Promise<void> {
  const { member, center } = await startWithFirstRelease(releasedProgram(commit));
  let isFailing = false;
  await startBake(member, () => (isFailing ? 500 : 200));

  await switchWithCenter(conclaveProgram, [member]);
  isFailing = true;
  // The baseline shows that this center has read what the previous center stored.
  const failed = {
    state: 'failed',
    work: { findings: [{ effect: 'fails', comparison: { route: 'POST /pay', past: { affected: 0 } } }] },
    rollback: { documents: [{ release: '3' }] },
  };
  await expect
    .poll(() => center.verdict(billing, '2'), patience)
    .toMatchObject({ ...failed, recovery: 'pending' });

  await switchWithCenter(releasedProgram(commit), [member]);
  isFailing = false;
  await expect
    .poll(() => center.verdict(billing, '2'), patience)
    .toMatchObject({ ...failed, recovery: 'ended' });
  expect(await historyOf(center)).toEqual(['1', '2', '3 restores 1']);
  await expect.poll(() => conclusions(center), patience).toBe(1);
}

/** The release's CLI and center know no failure that may be intended, and must still not take it for a success. */
async function expectIntendedFailureToShow(commit: string): Promise<void> {
  const { member, center } = await startWithFirstRelease();
  const previous = releasedProgram(commit);
  let status = 200;
  const { config } = await startInstance(member, { config: servingRequests(() => status) });
  config.document$('billing').subscribe(({ tree }) => (status = tree['size'] === 2 ? 401 : 200));
  await untilApplied(center, 1);
  await center.editDraft(billing, { set: { size: 2 } });
  expect(await expectExit(4, previous, member, `${waitAndRollBack} --bake 3s`)).toContain('verdict: failed');
  expect(await center.verdict(billing)).toMatchObject({ state: 'failed', mayBeIntended: true });

  await switchWithCenter(previous, [member]);
  expect(await expectExit(4, previous, member, 'verdict shop/billing')).toContain('got a 4xx response');
  expect(await center.progress(billing)).toMatchObject({ release: '2', hasObservedFailure: true });
}

export function continuedBakes(commit: string): void {
  it('continues a bake after a downgrade, rolls back its baking release after an upgrade, and shows a newer kind of failure', async () => {
    // They mostly wait, so they run at the same time.
    await Promise.all([
      expectBakeAfterDowngrade(commit),
      expectRollbackAfterUpgrade(commit),
      expectIntendedFailureToShow(commit),
    ]);
  });

  it('keeps the watch of a restart-only value after a downgrade', async () => {
    const { member, center } = await startWithFirstRelease();
    const start = async (instanceId: string, status: number): Promise<void> => {
      const config = { ...servingRequests(() => status), instanceId, restartOnly: ['size'] };
      (await startInstance(member, { config })).config.current$('billing').subscribe();
    };
    await start('old', 200);
    await untilApplied(center, 1);
    await center.editDraft(billing, { set: { size: 2 } });
    await center.release({ env, documents, policy: { rollBack: true } });
    await expect.poll(() => center.verdict(billing), patience).toMatchObject({ state: 'untested' });

    await switchWithCenter(releasedProgram(commit), [member]);
    await start('new', 500);
    await expect
      .poll(() => center.verdict(billing), patience)
      .toMatchObject({ state: 'untested', laterFailure: { firstRun: {} } });
    expect([await historyOf(center), await conclusions(center)]).toEqual([['1', '2'], 2]);
  });
}

export function sharedProcess(commit: string): void {
  it.each(['first', 'second'])(
    'rolls back failing requests if its SDK loads %s in a process',
    async (position) => {
      const { member, center } = await startWithFirstRelease();
      const copies = [loadReleasedSdk(commit), currentSdk];
      let status = 200;
      for (const sdk of position === 'first' ? copies : copies.reverse()) {
        const { config } = await startInstance(member, {
          sdk,
          config: { instanceId: sdk === currentSdk ? 'new' : 'old' },
        });
        config.document$('billing').subscribe(({ tree }) => (status = tree['hosts'] === 0 ? 500 : 200));
      }
      const server = createServer((_, response) => response.writeHead(status).end());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close().closeAllConnections());
      const request = () => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
      for (let count = 0; count < 100; count++) await request();
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 2 });
      await center.editDraft(billing, { set: { hosts: 0 } });
      await center.release({ env, documents, policy: { rollBack: true } });
      await expect
        .poll(() => request().then(() => center.verdict(billing, '2')), patience)
        .toMatchObject({ state: 'failed', rollback: { documents: [{ release: '3' }] } });
    },
  );
}
