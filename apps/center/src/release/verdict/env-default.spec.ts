import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ann, billing } from '../../testing/rollout-world.js';
import { crash, type Pod, VerdictWorld } from '../../testing/verdict-world.js';
import { EnvPolicyService } from './env-policy.service.js';

let world: VerdictWorld;
beforeEach(async () => {
  world = await VerdictWorld.open();
  await world.enableDefault();
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

const failLater = ({ clock }: Pod) =>
  new Promise((_, reject) => clock.setTimer(8_000, () => reject(new Error('unusable'))));
const stateAfter = async (seconds: number) => (await world.verdictAfter(seconds))?.state;

describe("an environment's default", () => {
  it('is not found for an unknown environment', async () => {
    const policies = world.base.any.center.app.get(EnvPolicyService);
    await expect(policies.read(ann, 'prdo')).rejects.toMatchObject({ code: 'not-found' });
  });

  it('rolls back a release without a policy', async () => {
    await world.start('a');
    await world.release('bad', {});
    await stateAfter(1.5);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it('can be bypassed only with a reason, which is audited', async () => {
    await world.start('a');
    for (const policy of [{ rollBack: false }, { percentage: 0 }])
      await expect(world.release('bad', { policy })).rejects.toMatchObject({
        code: 'invalid',
        field: 'skipRollback',
      });
    await world.release('bad', { skipRollback: 'migration' });
    await stateAfter(5);
    expect(await world.history()).toEqual(['2 failed', '1 untested']);
    expect(await world.base.any.center.activity.list(ann, 'prod')).toContainEqual(
      expect.objectContaining({ action: 'rollback-skipped', comment: 'migration' }),
    );
  });

  it('ignores an instance that was already failing, and still protects the others', async () => {
    await world.start('a');
    const sick = await world.start('b', { handle: () => Promise.reject(new Error('disk')) });
    sick.client.config.addHealthCheck(() => false);
    await stateAfter(20);
    await world.release('good', {});
    expect(await world.verdictAfter(63)).toMatchObject({
      state: 'working',
      documents: [{ evidence: [{ state: 'ignored', instances: ['b'] }, { count: 1 }] }],
    });
    await world.release('better', { policy: { percentage: 100 } });
    expect(await world.verdictAfter(63)).toMatchObject({ state: 'failed', notRolledBack: 'not-caused' });
    await world.release('bad', {});
    expect((await world.verdictAfter(5))?.rollback).toBeDefined();
  });

  it('does not take an instance that fails with every release for a failure of the previous one', async () => {
    await world.start('a');
    const sick = await world.start('b', { handle: () => Promise.reject(new Error('disk')) });
    sick.client.config.addHealthCheck(() => false);
    await stateAfter(20);
    for (const mode of ['good', 'bad', 'bad too']) {
      await world.release(mode, {});
      await stateAfter(7);
    }
    expect(await world.history()).toEqual([
      '6 restores 4',
      '5 failed',
      '4 restores 2',
      '3 failed',
      '2 working',
      '1 untested',
    ]);
  });

  it('never returns to a release that an instance has failed with after its verdict', async () => {
    await world.start('a');
    await world.start('b', { handle: (mode, pod) => mode === 'good' && failLater(pod) });
    await world.release('good', { policy: { percentage: 50, bakeMs: 3_000 } });
    expect(await stateAfter(10)).toBe('working');
    await world.release('bad hotfix', {});
    expect(await world.verdictAfter(5)).toMatchObject({ state: 'failed', notRolledBack: 'previous-failed' });
  });

  it('does not act on a crash loop under new names, while the sound instances run', async () => {
    await world.start('a');
    await stateAfter(60);
    await crash(await world.start('b-4710', { isStarting: true }));
    await world.release('good', {});
    for (const name of ['b-4711', 'b-4712']) await crash(await world.start(name, { isStarting: true }));
    expect(await world.verdictAfter(63)).toMatchObject({ state: 'failed', notRolledBack: 'not-caused' });
  });

  it('never returns to a release that has failed', async () => {
    const a = await world.start('a');
    await world.release('bad', { skipRollback: 'test' });
    await stateAfter(1);
    await a.client.close();
    await world.start('b');
    await world.release('bad hotfix', {});
    expect(await world.verdictAfter(5)).toMatchObject({ state: 'failed', notRolledBack: 'previous-failed' });
  });

  it('returns to a manual rollback whose verdict has failed for a late effect of the undone release', async () => {
    const a = await world.start('a');
    await world.release('leak', {});
    await stateAfter(3);
    await world.base.any.center.rollbacks.rollback(ann, billing);
    await stateAfter(1);
    await crash(a);
    expect(await stateAfter(1)).toBe('failed');
    await world.start('a');
    await stateAfter(75);
    await world.release('bad', {});
    expect(await world.verdictAfter(5)).toMatchObject({ state: 'failed', rollback: { isUnproven: true } });
    expect((await world.history()).slice(0, 3)).toEqual(['5 restores 3', '4 failed', '3 restores 1 failed']);
  });

  it('keeps a hotfix for a fleet that was not up', async () => {
    await world.start('a', { isStarting: true });
    await world.release('hotfix', { policy: { timeoutMs: 5_000 } });
    expect(await world.verdictAfter(7)).toMatchObject({
      state: 'timed-out',
      notRolledBack: 'previous-unproven',
    });
  });

  it("shows another app's failure, and waits for the own instances", async () => {
    await world.start('a');
    await world.start('b', { app: 'blog', handle: () => Promise.reject(new Error('unusable')) });
    await world.release('slow', {});
    expect(await stateAfter(62)).toBe('pending');
    expect(await world.verdictAfter(6)).toMatchObject({ state: 'failed', notRolledBack: 'not-caused' });
    await world.release('bad slow', {});
    expect((await world.verdictAfter(10))?.rollback).toBeDefined();
  });

  it("still finds a crash just after the own handlers, when another app's failure comes first", async () => {
    await world.start('b', { app: 'blog', handle: () => Promise.reject(new Error('unusable')) });
    const { clock } = await world.startMortal('a');
    await world.release('good', {});
    await stateAfter(2);
    clock.suspend();
    await stateAfter(45);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it('is reversed only by naming the failed release, and does not apply to that undo', async () => {
    await world.start('a');
    await world.release('bad', {});
    await stateAfter(5);
    const { rollbacks } = world.base.any.center;
    await expect(rollbacks.rollback(ann, billing)).rejects.toThrow('already been rolled back');
    await expect(
      rollbacks.rollback(ann, { ...billing, to: '2', policy: { rollBack: true } }),
    ).rejects.toMatchObject({
      code: 'invalid',
    });
    await rollbacks.rollback(ann, { ...billing, to: '2', policy: {} });
    await stateAfter(5);
    expect((await world.history())[0]).toBe('4 restores 2 failed');
  });
});
