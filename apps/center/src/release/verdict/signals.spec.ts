import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ann, billing, limits } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { crash, type PodOptions, VerdictWorld } from '../../testing/verdict-world.js';
import { StatusService } from '../status/status.service.js';

type Work = NonNullable<PodOptions['work']>;

let world: VerdictWorld;
beforeEach(async () => {
  world = await VerdictWorld.open();
  await world.enableDefault();
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

/** Five requests a second, whose status is the mode if that is a number. */
const requests: Work = (mode, counter, now) => {
  for (let count = 0; count < 5; count += 1)
    counter.responded({ method: 'POST', template: '/pay' }, Number(mode) || 200, now, now);
};

/** Each request makes a call. The result has its key, and whether it fails; undefined stands for no call. */
const calling =
  (callOf: (mode: string, at: number) => readonly [string | undefined, boolean] | undefined): Work =>
  (mode, counter, now) => {
    requests(mode, counter, now);
    for (let at = 0; at < 5; at += 1) {
      const call = callOf(mode, at);
      if (call !== undefined) counter.called(...call, now);
    }
  };

async function start(work: Work): Promise<void> {
  await world.start('a', { work });
  await world.verdictAfter(30);
}

async function issues() {
  const { envs } = await world.base.any.center.app.get(StatusService).read(ann, 'prod');
  return envs[0]!.issues;
}

const failure = { kind: 'release', state: 'failed', severity: 'error', cause: 'observed' };
const activity = async () =>
  (await world.base.any.center.activity.list(ann, 'prod')).map(({ action }) => action);

describe('a suspected crash loop', () => {
  const restart = async (work: Work): Promise<void> => {
    await crash(await world.start('a'));
    await world.start('a', { work });
    await world.verdictAfter(30);
  };

  it('prevents only the rollback of a release whose requests fail', async () => {
    await restart(requests);
    await world.release('500', {});
    expect(await world.verdictAfter(25)).toMatchObject({
      state: 'failed',
      notRolledBack: 'previous-unproven',
      work: { findings: [{ signal: 'server-errors', effect: 'fails' }] },
    });
  });

  it('does not hide those failures next to a healthy instance that has no work', async () => {
    await world.start('b');
    await world.verdictAfter(60);
    await restart(requests);
    await world.release('500', {});
    expect(await world.verdictAfter(70)).toMatchObject({ state: 'failed', notRolledBack: 'not-caused' });
  });

  it('does not fail a hotfix for requests that were already failing', async () => {
    await restart((_, counter, now) => requests('500', counter, now));
    await world.release('hotfix', {});
    expect(await world.verdictAfter(65)).toMatchObject({ state: 'untested' });
  });
});

describe('failed calls', () => {
  // The release changes the key `mode`.
  it.each(['mode', 'MODE'])('to the changed address %s roll the release back', async (key) => {
    await start(calling((mode) => [key, mode === 'new']));
    await world.release('new', {});
    expect(await world.verdictAfter(25)).toMatchObject({
      state: 'failed',
      recovery: 'ended',
      work: { findings: [{ signal: 'failed-calls', effect: 'fails', comparison: { route: `call ${key}` } }] },
    });
    expect([(await world.history())[0], await issues()]).toEqual(['3 restores 1', []]);
  });

  it.each<[string, Parameters<typeof calling>[0]]>([
    ['to another address', (mode) => ['PAYMENT_URL', mode === 'new']],
    ['that are not over half', (mode, at) => ['mode', mode === 'new' && at < 2]],
    ['of which over 5% failed before', (mode, at) => ['mode', mode === 'new' || at === 0]],
  ])('%s fail the release, which stays current', async (_, callOf) => {
    await start(calling(callOf));
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({ state: 'failed', mayBeIntended: true });
    expect((await world.history())[0]).toBe('2 failed');
  });

  it('to an address in no config key only warn', async () => {
    await start(calling((mode) => [undefined, mode === 'new']));
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({
      state: 'untested',
      work: { findings: [{ effect: 'warns' }] },
    });
  });
});

describe('calls that stop while the work continues', () => {
  it('fail the release, which stays current', async () => {
    await start(calling((mode) => (mode === 'new' ? undefined : ['mode', false])));
    await world.release('new', {});
    const verdict = await world.verdictAfter(65);
    expect(verdict).toMatchObject({
      state: 'failed',
      mayBeIntended: true,
      work: { findings: [{ signal: 'lost-traffic', comparison: { route: 'call mode' } }] },
    });
    expect(verdict!.work!.findings[0]!.comparison!.canary.affected).toBeGreaterThan(250);
  });

  it('are no signal if they continue under another key', async () => {
    await start(calling((mode) => [mode === 'new' ? 'API_URL' : 'mode', false]));
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({ state: 'working' });
  });

  it('are no signal if they had ended before the release, as the connections of a pool do', async () => {
    let calls = 0;
    await start(calling(() => (calls++ < 40 ? ['mode', false] : undefined)));
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({ state: 'working' });
  });
});

describe('lost traffic', () => {
  const losing: Work = (mode, ...rest) => void (mode !== 'new' && requests(mode, ...rest));

  it('fails the release of an only instance', async () => {
    await start(losing);
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({
      state: 'failed',
      work: { findings: [{ signal: 'lost-traffic', effect: 'fails' }] },
    });
  });

  it('is no signal if it has moved to another instance with the release', async () => {
    await world.start('b', { work: requests });
    await start(losing);
    await world.release('new', {});
    expect(await world.verdictAfter(65)).toMatchObject({ state: 'working' });
  });
});

describe('a failure that may be intended', () => {
  beforeEach(() => start(requests));

  const rerun = (expectErrors: string, caller = ann) =>
    world.base.any.center.releases.release(caller, {
      env: 'prod',
      documents: [billing],
      skipUnchanged: true,
      expectErrors,
    });

  it.each([
    ['401', 'client-errors'],
    ['503', 'unavailable'],
  ])('is decided for %s at the end of the bake, with the counts of all of it', async (mode, signal) => {
    await world.release(mode, {});
    expect(await world.verdictAfter(55)).toMatchObject({ state: 'pending' });
    const verdict = (await world.verdictAfter(10))!;
    expect(verdict).toMatchObject({ state: 'failed', mayBeIntended: true, rollback: undefined });
    const { findings, apps } = verdict.work!;
    const total = apps[0]!.canaries.requests;
    expect(findings).toMatchObject([
      { signal, effect: 'fails', comparison: { canary: { affected: total, total } } },
    ]);
    expect(total).toBeGreaterThanOrEqual(295);
    expect(await issues()).toMatchObject([{ ...failure, release: '2' }]);
    expect(await activity()).toContain('release-failed');
  });

  it('remains a target for a later rollback', async () => {
    await world.release('401', {});
    await world.verdictAfter(65);
    await world.release('500', {});
    await world.verdictAfter(20);
    expect((await world.history()).slice(0, 3)).toEqual(['4 restores 2', '3 failed', '2 failed']);
  });

  it('ends when any namespace that it blames is released again', async () => {
    await world.base.edit({ unread: 1 }, [limits]);
    await world.release('401', { documents: [billing, limits] });
    await world.verdictAfter(65);
    expect(await issues()).toMatchObject([failure, failure]);
    await world.release('good', {});
    await world.verdictAfter(1);
    expect(await issues()).toEqual([]);
  });

  it('is cleared once, by a releaser who expects errors and has nothing to release', async () => {
    await world.release('401', {});
    await world.verdictAfter(65);
    await expect(rerun('mine', userWith('ed', 'config:editor:prod/shop/*'))).rejects.toMatchObject({
      code: 'forbidden',
    });
    expect((await rerun('the key is revoked')).cleared).toEqual([
      { app: 'shop', namespace: 'billing', release: '2' },
    ]);
    expect((await rerun('again')).cleared).toBeUndefined();
    expect(await world.verdictAfter(1)).toMatchObject({ state: 'failed', cleared: 'the key is revoked' });
    expect(await issues()).toEqual([]);
    expect((await activity()).filter((action) => action === 'errors-expected')).toHaveLength(1);
  });
});

it('lists a release that has timed out until it is replaced, however long that takes', async () => {
  await world.start('a');
  await world.release('slow', { policy: { timeoutMs: 1_000 }, skipRollback: 'test' });
  expect(await world.verdictAfter(10)).toMatchObject({ state: 'timed-out' });
  world.base.any.clock.wall = () => world.base.conclave.clock.wall() + 7 * 24 * 3_600_000;
  expect(await issues()).toMatchObject([failure]);
});
