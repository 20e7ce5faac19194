import { internalsOf } from '@conclave/client/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { openVerdictRoot } from '../../fleet/verdict/verdict-row.js';
import { ann, billing } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { crash, type Pod, type PodOptions, terminate, VerdictWorld } from '../../testing/verdict-world.js';

type Work = NonNullable<PodOptions['work']>;

let world: VerdictWorld;
let isDown: boolean;
beforeEach(async () => {
  world = await VerdictWorld.open();
  isDown = false;
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

/** A route fails while the mode names it. */
const requests: Work = (mode, counter, now) => {
  for (const template of ['/pay', '/cart', '/items', '/user', '/search', '/help']) {
    const status = isDown || mode.includes(template) ? 500 : mode === 'denies' ? 401 : 200;
    counter.responded({ method: 'GET', template }, status, now, now);
  }
};
const jobs: Work = (mode, counter, now) => counter.finished('job', 'mail', mode === '/pay', now);
const probes: Work = (mode, counter, now) => counter.probed('/ready', mode === '/pay', now);

const withCalls =
  (fails: (mode: string) => boolean): Work =>
  (mode, counter, now) => {
    requests(mode, counter, now);
    counter.called('PAYMENT_URL', fails(mode), now);
  };

async function fleet(options: PodOptions = {}, names = ['a', 'b']) {
  const pods: Pod[] = [];
  for (const name of names) pods.push(await world.start(name, { work: requests, ...options }));
  await world.verdictAfter(60);
  return pods;
}

const activity = async () =>
  (await world.base.any.center.activity.list(ann, 'prod')).map(({ action }) => action);
const openRows = async () => (await world.base.store.kv.range(openVerdictRoot, { prefix: true })).entries;

describe('a bake', () => {
  it('lasts a minute, and states its evidence', async () => {
    await fleet();
    await world.release('good');
    expect(await world.verdictAfter(58)).toMatchObject({ state: 'pending', bake: { ms: 60_000 } });
    const { state, work } = (await world.verdictAfter(5))!;
    expect([state, work?.findings, await openRows()]).toEqual(['working', [], []]);
    const [{ kind, now, before } = expect.unreachable()] = work!.apps[0]!.work!;
    expect([kind, now.affected, before?.affected]).toEqual(['request', 0, 0]);
    expect(Math.abs(now.total - 2 * 6 * 60)).toBeLessThanOrEqual(24);
    expect(before?.total).toBeGreaterThan(500);
  });

  it.each([
    ['GET /pay', requests],
    ['job mail', jobs],
    ['probe /ready', probes],
  ])('rolls back when %s fails, and sees the failures end', async (route, work) => {
    await fleet({ work });
    await world.release('/pay');
    expect(await world.verdictAfter(30)).toMatchObject({
      recovery: 'ended',
      documents: [{ evidence: [{ state: 'failed', instances: ['a', 'b'] }] }],
      work: { findings: [{ effect: 'fails', comparison: { route } }], apps: [{ worst: [{ name: route }] }] },
    });
    expect([await world.history(), await openRows()]).toEqual([
      ['3 restores 1', '2 failed', '1 untested'],
      [],
    ]);
  });

  it.each([
    ['/pay', 'untested'],
    ['good', 'working'],
  ])('keeps %s, with which a successor must pass a probe, and calls it %s', async (mode, state) => {
    const [old = expect.unreachable()] = await fleet({ work: probes }, ['a']);
    await world.release(mode);
    await terminate(old);
    (await world.start('b', { work: probes, isStarting: true })).client.markUp();
    expect(await world.verdictAfter(70)).toMatchObject({ state });
    expect(await world.history()).toHaveLength(2);
  });

  it('says when the failures continue after its rollback', async () => {
    await fleet();
    await world.release('good');
    isDown = true;
    expect(await world.verdictAfter(20)).toMatchObject({ state: 'failed', recovery: 'pending' });
    expect(await world.verdictAfter(30)).toMatchObject({ recovery: 'continues' });
  });

  it('does not say that the failures have ended while a failing instance has yet to apply the rollback', async () => {
    let running = 'first';
    await world.start('stuck', {
      work: (_, counter, now) => requests(running, counter, now),
      handle: (mode) => (mode === '/pay' ? (running = mode) : new Promise(() => undefined)),
    });
    await fleet({}, ['a']);
    await world.release('/pay');
    expect(await world.verdictAfter(50)).toMatchObject({ state: 'failed', recovery: 'unknown' });
  });

  it('waits for the past of an only instance that is busy for three seconds', async () => {
    const [{ clock } = expect.unreachable()] = await fleet({}, ['a']);
    clock.suspend();
    world.base.conclave.clock.setTimer(3_000, () => clock.resume());
    await world.release('/pay');
    await world.verdictAfter(30);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it('shows in the verdict and the history that a user has rolled back a release that had passed', async () => {
    await fleet();
    await world.release('good');
    expect((await world.verdictAfter(63))?.afterVerdict).toBeUndefined();
    const { rollbacks, history } = world.base.any.center;
    await world.base.whileTimePasses(rollbacks.rollback(ann, billing));
    expect(await world.verdictAfter(1, 2n)).toMatchObject({ state: 'working', afterVerdict: 'rolled-back' });
    expect((await history.releases(ann, billing))[1]).toMatchObject({ afterVerdict: 'rolled-back' });
  });

  it('rolls back failing requests of an instance whose calls were already failing', async () => {
    await fleet({ work: withCalls(() => true) });
    await world.release('/pay');
    await world.verdictAfter(30);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it('takes successful calls for no evidence', async () => {
    await fleet({ work: (_, counter, now) => counter.called('PAYMENT_URL', false, now) });
    await world.release('good');
    const { work } = (await world.verdictAfter(63))!;
    expect(work?.apps).toMatchObject([{ isExercised: false, canaries: { requests: 0 }, work: [] }]);
  });

  it('ignores a burst of six seconds', async () => {
    await fleet();
    await world.release('good');
    await world.verdictAfter(55);
    isDown = true;
    await world.verdictAfter(6);
    isDown = false;
    expect(await world.verdictAfter(10)).toMatchObject({ state: 'working' });
  });

  it.each(['denies', '/pay'])('keeps %s if it expects errors, but does not call it working', async (mode) => {
    await fleet();
    await world.release(mode, { policy: { rollBack: true }, expectErrors: 'payments are off' });
    expect(await world.verdictAfter(63)).toMatchObject({
      state: 'untested',
      work: { findings: [{ effect: 'expected' }] },
    });
    expect(await activity()).toContain('errors-expected');
  });

  it.each([
    ['good', 'working', []],
    ['/pay', 'untested', [{ effect: 'already-failing' }]],
  ])('keeps the hotfix %s, 10 s into an outage', async (mode, state, findings) => {
    await fleet();
    await world.release('/pay /cart', {});
    await world.verdictAfter(10);
    await world.release(mode);
    expect(await world.verdictAfter(63)).toMatchObject({ state, work: { findings } });
  });

  it('rolls a second attempt back, 6 s after the undo of a release that failed everywhere', async () => {
    await fleet();
    await world.release('/pay /cart /items /user /search /help', {});
    await world.verdictAfter(40);
    await world.release('first', {});
    await world.verdictAfter(6);
    await world.release('/pay');
    await world.verdictAfter(25);
    expect(await world.history()).toEqual([
      '5 restores 3',
      '4 failed',
      '3 working',
      '2 failed',
      '1 untested',
    ]);
  });

  it('keeps a partial hotfix during an outage that has outlasted a rollback', async () => {
    let isBlocked = false;
    await fleet({
      work: (mode, ...rest) => requests(isBlocked && mode !== '/pay' ? '/pay /cart' : mode, ...rest),
    });
    await world.release('good', {});
    isBlocked = true;
    await world.verdictAfter(20);
    await world.release('first', {});
    await world.verdictAfter(8);
    await world.release('/pay');
    expect(await world.verdictAfter(63)).toMatchObject({
      state: 'untested',
      work: { findings: [{ effect: 'already-failing' }] },
    });
  });

  it('is not disabled by a route that always fails, or by one failing instance', async () => {
    await world.start('sick', { work: (_, ...rest) => requests('/pay /cart /user', ...rest) });
    await fleet({ work: (mode, ...rest) => requests(`${mode} /help`, ...rest) });
    await world.release('good');
    await world.verdictAfter(63);
    await world.release('/pay');
    await world.verdictAfter(20);
    expect(await world.history()).toEqual(['4 restores 2', '3 failed', '2 working', '1 untested']);
  });

  it.each([
    ['1', 'failed', 'fails'],
    ['2', 'untested', 'no-past'],
  ])('compares a new process of build %s with the past of that build only', async (build, state, effect) => {
    const pods = await fleet({ build: '1' });
    await world.release('/pay');
    await world.start('c', { build, work: requests });
    for (const pod of pods) await terminate(pod);
    expect(await world.verdictAfter(65)).toMatchObject({ state, work: { findings: [{ effect }] } });
  });

  it.each([
    ['succeeded', ['3 restores 1', '2 failed', '1 untested']],
    ['failed', ['2 untested', '1 untested']],
  ])('compares a task with the last runs of its build, whose jobs %s', async (before, history) => {
    const work: Work = (mode, counter, now) => jobs(before === 'failed' ? '/pay' : mode, counter, now);
    const run = async (name: string) => {
      const { client, clock } = await world.start(name, { work });
      await world.verdictAfter(9);
      await client.close();
      clock.suspend();
    };
    for (const name of ['a', 'b', 'c', 'd']) await run(name);
    await world.release('/pay');
    for (const name of ['e', 'f', 'g', 'h', 'i', 'j', 'k']) await run(name);
    await world.verdictAfter(35);
    expect(await world.history()).toEqual(history);
  });

  it('reports failures that a short past cannot prove, and does not call them working', async () => {
    let count = 0;
    await world.start('a', {
      work: (mode, counter, now) => counter.finished('job', 'mail', mode === 'new' && ++count % 3 === 0, now),
    });
    await world.verdictAfter(11);
    await world.release('new');
    expect(await world.verdictAfter(95)).toMatchObject({
      state: 'untested',
      work: { findings: [{ effect: 'no-past' }] },
    });
  });

  it.each([
    ['failed', true, [{ comparison: { route: 'query orders', errorCodes: { 42501: expect.any(Number) } } }]],
    ['working', false, []],
  ])(
    'is %s when queries fail and the release has rebuilt their pool: %s',
    async (state, isRebuilt, findings) => {
      let pod: Pod | undefined = undefined;
      const recorder = () => pod && internalsOf(pod.client.config)?.work;
      pod = await world.start('a', {
        work: (mode) =>
          recorder()?.record('query', 'orders', mode === 'new' ? 'failed' : 'succeeded', '42501'),
        handle: () => isRebuilt && recorder()?.noteRebuild('orders'),
      });
      recorder()?.noteRebuild('orders');
      await world.verdictAfter(60);
      await world.release('new');
      expect(await world.verdictAfter(63)).toMatchObject({ state, work: { findings } });
    },
  );

  it('continues under another center, with the past from before the release', async () => {
    await fleet();
    await world.release('/pay');
    await world.verdictAfter(2);
    world.base.any.clock.suspend();
    await world.base.startCenter();
    await world.verdictAfter(40);
    expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
  });

  it("shows another team only that its app's work is worse", async () => {
    await fleet({ app: 'blog' });
    await world.release('/pay');
    const verdict = await world.verdictAfter(30, undefined, userWith('vic', 'config:viewer:prod/shop/*'));
    expect(verdict?.work).toEqual({ apps: [], findings: [{ signal: 'server-errors', effect: 'fails' }] });
    expect(JSON.stringify(verdict)).not.toMatch(/blog|pay/);
  });
});

describe('the early end of a bake', () => {
  it.each([
    ['good', 'working'],
    ['/pay', 'untested'],
  ])('by a timeout takes the evidence so far: %s is %s', async (mode, state) => {
    await fleet();
    await world.release(mode, { policy: { rollBack: true, timeoutMs: 6_000 } });
    expect(await world.verdictAfter(8)).toMatchObject({ state });
  });

  it.each([
    ['good', 'a release', 'working', () => world.release('next', {})],
    ['/pay', 'a release', 'superseded', () => world.release('next', {})],
    ['good', 'a rollback', 'superseded', () => world.base.any.center.rollbacks.rollback(ann, billing)],
  ])('of %s by %s is %s', async (mode, _, state, replace) => {
    await fleet();
    await world.release(mode);
    await world.verdictAfter(6);
    await replace();
    expect(await world.verdictAfter(1, 2n)).toMatchObject({ state });
  });
});

describe('a verdict without a rollback', () => {
  it('waits for work that looks worse, and lists the release while it is current', async () => {
    await fleet();
    await world.release('/pay', { policy: {} });
    await world.verdictAfter(20);
    expect(await world.history()).toEqual(['2 failed', '1 untested']);
    const troubled = await world.base.any.center.app.get(InstanceService).troubledProgress(ann, 'prod');
    expect(troubled).toMatchObject([{ release: '2', hasObservedFailure: true }]);
  });

  it.each([
    ['failed work', () => (isDown = true), { findings: [{ effect: 'fails' }] }],
    ['deaths', (pods: Pod[]) => Promise.all(pods.map(crash)), { evidence: [{ cause: 'crashed', count: 2 }] }],
  ])('is quick, and reports %s in the first minute', async (_, harm, laterFailure) => {
    const pods = await fleet();
    await world.release('good', { policy: {} });
    expect(await world.verdictAfter(5)).toMatchObject({ state: 'working' });
    await world.verdictAfter(30);
    await harm(pods);
    expect(await world.verdictAfter(20)).toMatchObject({ state: 'working', laterFailure });
    const troubled = await world.base.any.center.app.get(InstanceService).troubledProgress(ann, 'prod');
    expect(troubled).toMatchObject([{ release: '2', hasObservedFailure: true }]);
    expect((await activity()).filter((action) => action === 'release-failed')).toHaveLength(1);
    expect([await world.history(), await openRows()]).toEqual([['2 working', '1 untested'], []]);
  });

  it('writes nothing after the first minute', async () => {
    await fleet();
    await world.release('good', { policy: {} });
    await world.verdictAfter(65);
    const { revision } = await world.base.store.kv.range('none');
    isDown = true;
    expect((await world.verdictAfter(30))?.laterFailure).toBeUndefined();
    expect((await world.base.store.kv.range('none')).revision).toBe(revision);
  });
});

it('does not bake a key that no instance reads', async () => {
  await fleet();
  const { base } = world;
  await base.edit({ unread: 1 }, [billing]);
  await base.whileTimePasses(
    base.any.center.releases.release(ann, { env: 'prod', documents: [billing], policy: { rollBack: true } }),
  );
  expect([(await world.verdictAfter(5))?.state, await openRows()]).toEqual(['untested', []]);
});
