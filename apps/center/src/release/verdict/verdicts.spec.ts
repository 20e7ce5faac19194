import { op } from '@conclave/client';
import { instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Instances } from '../../fleet/instance/instances.js';
import { ann, billing, limits } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { crash, type Pod, terminate, VerdictWorld } from '../../testing/verdict-world.js';

let world: VerdictWorld;
beforeEach(async () => {
  world = await VerdictWorld.open();
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

const stateAfter = async (seconds: number) => (await world.verdictAfter(seconds))?.state;
const evidence = async () => (await world.verdictAfter(0))?.documents[0]?.evidence;

describe('a verdict', () => {
  it('is working once every handler has succeeded, and groups equal instances', async () => {
    for (const name of ['a', 'b']) await world.start(name);
    await world.release('slow', { policy: {} });
    expect(await stateAfter(7)).toBe('pending');
    expect(await stateAfter(3)).toBe('working');
    expect(await evidence()).toEqual([
      { state: 'working', app: 'shop', count: 2, instances: ['a', 'b'], checks: { handler: 1 } },
    ]);
    expect(await world.history()).toEqual(['2 working', '1 untested']);
  });

  it('is untested without instances, also without a policy', async () => {
    await world.release('bad');
    expect(await stateAfter(1)).toBe('untested');
    await world.release('other', {});
    expect(await world.verdictAfter(1)).toMatchObject({ state: 'untested', policy: { rollBack: 'never' } });
  });

  it.each([
    ['bad', 'handler', 'RangeError'],
    ['invalid', 'rejected', 'mode is invalid'],
  ])(
    "rolls back once for the value %s, in the releaser's name, and keeps the reason",
    async (mode, cause, reason) => {
      await world.base.startCenter();
      await world.start('a');
      await world.release(mode, { policy: { rollBack: true }, preflight: { override: 'tests the verdict' } });
      expect(await world.verdictAfter(20)).toMatchObject({ rollback: { documents: [{ release: '3' }] } });
      expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
      expect(await evidence()).toMatchObject([{ cause, reason: expect.stringContaining(reason) as string }]);
      expect((await world.base.any.center.history.releases(ann, billing))[0]?.releasedBy).toEqual(ann.actor);
    },
  );

  it('rolls nothing back unless its policy says so, and tolerates failures within the percentage', async () => {
    await world.start('a');
    await world.start('b', { handle: () => undefined });
    await world.release('bad', { policy: {} });
    expect(await stateAfter(1)).toBe('failed');
    await world.release('bad too', { policy: { percentage: 50, rollBack: true } });
    await stateAfter(63);
    expect(await world.history()).toEqual(['3 working', '2 failed', '1 untested']);
  });

  it('is superseded by a rollback, whose success is not its own', async () => {
    await world.start('a');
    await world.release('bad slow');
    await world.base.any.center.rollbacks.rollback(ann, billing);
    await stateAfter(10);
    expect(await world.history()).toEqual(['3 restores 1 working', '2 superseded', '1 untested']);
  });

  it('says when its rollback restores a release without a result', async () => {
    await world.start('a');
    await world.release('good');
    await stateAfter(1);
    await world.release('bad');
    expect((await world.verdictAfter(7))?.rollback?.isUnproven).toBe(true);
  });

  it('leaves the namespace of its group that has a newer release', async () => {
    await world.start('a');
    await world.base.edit({ version: 2 }, [limits]);
    await world.release('bad slow', { documents: [limits, billing], policy: { rollBack: true } });
    await world.base.release({ version: 3 }, [limits]);
    expect((await world.verdictAfter(7))?.rollback).toMatchObject({
      documents: [{ namespace: 'billing' }],
      movedOn: [{ namespace: 'limits' }],
    });
  });

  it('is decided less often in a large fleet', async () => {
    const { store, conclave, any } = world.base;
    await world.start('a', { isStarting: true });
    const { text } = (await store.kv.get(instanceKey({ ...billing, instance: 'a' })))!;
    const report = (at: number) => op.put(instanceKey({ ...billing, instance: `pod-${at}` }), text);
    for (let from = 0; from < 2_000; from += 100)
      await store.kv
        .txn()
        .do(...Array.from({ length: 100 }, (_, at) => report(from + at)))
        .commit();
    await world.release('good');
    const readers = vi.spyOn(any.center.app.get(Instances), 'readers');
    for (let at = 0; at < 20; at += 1) {
      await store.kv.txn().do(report(at)).commit();
      await conclave.advance(100);
    }
    expect(readers.mock.calls.length).toBeGreaterThan(2);
    expect(readers.mock.calls.length).toBeLessThan(8);
  });

  it("counts another team's instances without their names and reasons", async () => {
    await world.start('private-name', { app: 'blog' });
    await world.release('bad');
    const verdict = await world.verdictAfter(1, undefined, userWith('vic', 'config:viewer:prod/shop/*'));
    expect(verdict?.documents[0]?.evidence).toEqual([
      { state: 'failed', cause: 'handler', count: 1, instances: [] },
    ]);
    expect(verdict?.rollback).toBeDefined();
  });
});

describe('a changing fleet', () => {
  async function releaseToTwo(policy = {}) {
    const pods = [await world.start('a'), await world.start('b')] as const;
    await world.release('slow', { policy: { rollBack: true, ...policy } });
    await stateAfter(1);
    return pods;
  }

  it('keeps the release after one death that others survive, and bakes it again', async () => {
    const [a] = await releaseToTwo();
    await stateAfter(30);
    await crash(a);
    expect(await stateAfter(55)).toBe('pending');
    expect(await stateAfter(8)).toBe('working');
    expect((await evidence())?.[1]).toMatchObject({ state: 'untested', cause: 'crashed', instances: ['a'] });
  });

  it('rolls the release back at the second death, also of the same instance', async () => {
    const [a] = await releaseToTwo();
    a.clock.suspend();
    const successor = await world.start('a');
    expect(await stateAfter(40)).toBe('pending');
    await crash(successor);
    expect((await world.verdictAfter(1))?.rollback).toBeDefined();
    expect((await evidence())?.[0]).toMatchObject({ cause: 'crashed', instances: ['a'] });
  });

  it('rolls it back at the first death if only another build survives', async () => {
    await world.start('web', { build: 'web' });
    const worker = await world.start('worker', { build: 'worker' });
    await world.release('good');
    await stateAfter(40);
    await crash(worker);
    expect((await world.verdictAfter(1))?.rollback).toBeDefined();
  });

  it('keeps it when only a new build dies', async () => {
    await releaseToTwo();
    await crash(await world.start('c', { build: 'next' }));
    expect(await world.verdictAfter(70)).toMatchObject({ state: 'failed', notRolledBack: 'not-caused' });
  });

  it('rolls back for the successor of an instance that had long run the previous release', async () => {
    const first = await world.start('a');
    await stateAfter(90);
    await crash(first);
    const successor = await world.start('a');
    await world.release('good');
    await stateAfter(5);
    await crash(successor);
    expect((await world.verdictAfter(1))?.rollback).toBeDefined();
  });

  it('keeps a hotfix for a crash loop whose process was up at the release', async () => {
    await crash(await world.start('a'));
    const doomed = await world.start('a');
    await world.release('hotfix');
    await stateAfter(5);
    await crash(doomed);
    expect(await world.verdictAfter(1)).toMatchObject({ notRolledBack: 'previous-unproven' });
  });

  it.each([{}, { timeoutMs: 2_500 }])(
    'fails when its instances die just after their handlers, with the policy %o',
    async (policy) => {
      const { clock } = await world.startMortal('a');
      await world.release('good', { policy: { rollBack: true, ...policy } });
      await stateAfter(2);
      clock.suspend();
      await stateAfter(40);
      expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
    },
  );

  it.each(['shop', 'warehouse'])('finds such a crash in %s, although another app survives', async (app) => {
    for (const name of ['a', 'b', 'c']) await world.startMortal(name, { app: 'blog' });
    const { clock } = await world.startMortal('d', { app });
    await world.release('good');
    await stateAfter(2);
    clock.suspend();
    expect(await stateAfter(40)).toBe('failed');
  });

  it('observes the successor of an only instance that was stopping', async () => {
    (await world.start('a')).client.stopAcquiring();
    await stateAfter(1);
    await world.release('good');
    await stateAfter(2);
    (await world.start('b', { isStarting: true })).clock.suspend();
    expect(await stateAfter(40)).toBe('failed');
  });

  it('waits for an expired report to return', async () => {
    const [a] = await releaseToTwo();
    a.clock.suspend();
    expect(await stateAfter(25)).toBe('pending');
    a.clock.resume();
    expect(await stateAfter(70)).toBe('working');
  });

  it('does not blame the release for an instance that had died before', async () => {
    await world.start('b');
    (await world.start('a')).clock.suspend();
    await stateAfter(8);
    await world.release('good');
    expect(await stateAfter(72)).toBe('working');
  });

  it.each([{ isStarting: true }, { isPreload: true }] as const)(
    'keeps a hotfix although a process that began before it crashes: %o',
    async (options) => {
      (await world.start('a', options)).clock.suspend();
      await world.release('hotfix');
      await world.start('b');
      expect(await stateAfter(80)).toBe('untested');
    },
  );

  it.each([
    [0, 'before', 0],
    [1, 'after', 60_000],
  ])(
    'counts %i deaths if a preloaded process that began %s it reports late and crashes',
    async (deaths, _, laterMs) => {
      await world.start('b');
      const { kv } = world.base.store;
      const report = JSON.parse((await kv.get(instanceKey({ ...billing, instance: 'b' })))!.text);
      await world.release('slow');
      const key = instanceKey({ ...billing, instance: 'a' });
      const late = { ...report, startedAt: report.startedAt + laterMs, capabilities: ['preload'] };
      await kv.put(key, JSON.stringify({ ...late, crashed: true }));
      await kv.delete(key);
      await stateAfter(10);
      expect((await evidence())?.filter(({ cause }) => cause === 'crashed')).toHaveLength(deaths);
    },
  );

  it.each([
    ['untested', 'been stopped', terminate],
    ['working', 'finished', ({ client }: Pod) => client.close()],
  ])('is %s when all instances have %s after their handlers', async (state, _, end) => {
    const pods = await releaseToTwo();
    await stateAfter(10);
    for (const pod of pods) await end(pod);
    await stateAfter(60);
    expect(await world.history()).toEqual([`2 ${state}`, '1 untested']);
  });

  it.each([
    [10, 'finishes', ({ client }: Pod) => client.close(), ['2 untested', '1 untested']],
    [10, 'crashes', crash, ['3 restores 1', '2 failed', '1 untested']],
    [70, 'crashes', crash, ['2 untested', '1 untested']],
  ])('follows a release %i s after a task, whose next run %s', async (seconds, _, end, history) => {
    await (await world.start('run-1')).client.close();
    await stateAfter(seconds);
    await world.release('good');
    await stateAfter(20);
    await end(await world.start('run-2', { isStarting: true }));
    await stateAfter(45);
    expect(await world.history()).toEqual(history);
  });

  it('awaits no replacement while another instance runs the release', async () => {
    await terminate((await releaseToTwo())[0]);
    await world.start('c', { isStarting: true });
    expect(await stateAfter(67)).toBe('working');
  });

  it('never times out in a bake, although the only replacement does not come up', async () => {
    const pods = await releaseToTwo();
    await stateAfter(10);
    for (const pod of pods) await terminate(pod);
    await world.start('c', { isStarting: true });
    expect(await stateAfter(100)).toBe('pending');
    expect(await stateAfter(20)).toBe('untested');
  });

  it('rolls back at the deadline for a stuck handler, but not for an instance that is starting', async () => {
    const policy = { rollBack: true, timeoutMs: 4_000 };
    await world.start('a');
    await world.start('b', { isStarting: true });
    await world.release('good', { policy });
    expect(await world.verdictAfter(6)).toMatchObject({ state: 'timed-out', notRolledBack: 'not-caused' });
    await world.release('slow', { policy: { ...policy, timeoutMs: 3_000 } });
    await stateAfter(6);
    expect(await world.history()).toEqual(['4 restores 2', '3 timed-out', '2 timed-out', '1 untested']);
  });

  it('ends the wait for an instance that never comes up', async () => {
    await world.start('a', { isStarting: true });
    await world.release('good');
    expect(await stateAfter(650)).toBe('pending');
    expect(await stateAfter(15)).toBe('timed-out');
  });
});

describe('a center that takes over', () => {
  async function killCenterAfter(seconds: number) {
    await stateAfter(seconds);
    world.base.any.clock.suspend();
  }

  it('counts only the observed time', async () => {
    await world.start('a', { isStarting: true });
    await world.release('good', { policy: { timeoutMs: 20_000 } });
    await killCenterAfter(12);
    await world.base.conclave.advance('2m');
    await world.base.startCenter();
    expect(await stateAfter(7)).toBe('pending');
    expect(await stateAfter(5)).toBe('timed-out');
  });

  it('does not take a report that has expired meanwhile for a scale-down', async () => {
    await world.start('b');
    for (const name of ['a', 'c']) await world.start(name, { handle: (_, { clock }) => clock.suspend() });
    await world.release('good');
    await killCenterAfter(1);
    await world.base.conclave.advance('20s');
    await world.base.startCenter();
    expect(await stateAfter(30)).toBe('failed');
  });

  it('finds a crash that no center has seen', async () => {
    const a = await world.start('a');
    await world.release('slow');
    await killCenterAfter(1);
    a.clock.suspend();
    await crash(await world.start('a'));
    await world.base.startCenter();
    await stateAfter(20);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it.each([
    [
      'superseded',
      () =>
        world.base.store.kv.put(
          '/conclave/restores/1',
          JSON.stringify({ version: 1, at: 1, by: ann.actor, action: 'restored' }),
        ),
    ],
    ['failed', async () => world.base.store.kv.compact((await world.base.store.kv.range('a')).revision)],
  ])('rolls nothing back after a restore, with the verdict %s', async (state, restore) => {
    await world.start('a');
    await world.release('bad slow');
    await killCenterAfter(1);
    await restore();
    await world.base.startCenter();
    expect(await world.verdictAfter(20)).toMatchObject({ state, notRolledBack: 'history-lost' });
    expect(await world.history()).toHaveLength(2);
  });
});
