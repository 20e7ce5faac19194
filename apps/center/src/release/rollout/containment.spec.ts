import { type Rollout } from '@conclave/center-api';
import { configClass } from '@conclave/client';
import { decodeInstance, encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, describe, expect, it } from 'vitest';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';

const env = 'prod';
const plan = { steps: ['1', '100%'], bakeMs: 30_000 };
const Strict = configClass({
  name: 'Strict',
  namespace: 'shop/billing',
  validate: (value) => (value['version'] === 2 ? { violations: ['version: is unknown'] } : { value }),
});

let world: RolloutWorld;
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function after(time: `${number}s`, rollout: Rollout): Promise<Rollout> {
  await world.conclave.advance(time);
  return world.any.rollouts.get(ann, rollout);
}

async function start(more = {}): Promise<Rollout> {
  await world.edit({ version: 2 }, [billing]);
  return world.whileTimePasses(world.any.rollouts.start(ann, { env, documents: [billing], plan, ...more }));
}

async function startStrict(name: string, app = 'shop'): Promise<void> {
  await world.conclave
    .client({ config: { app, env, instanceId: name, report: true, build: '2' } })
    .config.ref(Strict);
  await world.conclave.advance('2s');
}

describe('the end of a bake', () => {
  it.each([
    ['crashes', 21],
    ['crashes', 29],
    ['turns unhealthy', 29],
  ])('keeps the content from other instances when the canary %s after %i s', async (event, seconds) => {
    world = await RolloutWorld.open(3);
    const rollout = await start();
    await world.conclave.advance(`${seconds}s`);
    const reached = new Set<string>();
    world.onReceive = ({ name, versions }) => void (versions[0] === 2 && reached.add(name));
    if (event === 'crashes') world.instances.get('pod-1')!.clock.suspend();
    else world.isHealthy = ({ name }) => name !== 'pod-1';
    expect(await after('60s', rollout)).toMatchObject({ state: 'aborted', step: 0 });
    expect([...reached]).toEqual([]);
  });

  it.each([
    ['pauses', 25, { state: 'paused', step: 0, reason: { code: 'returned' } }],
    ['restarts', 17, { state: 'running', step: 0 }],
  ] as const)('%s when the canary comes back from a freeze of %i s', async (_, seconds, expected) => {
    world = await RolloutWorld.open(3);
    const rollout = await start();
    await world.conclave.advance('10s');
    world.instances.get('pod-1')!.clock.suspend();
    await world.conclave.advance(`${seconds}s`);
    world.instances.get('pod-1')!.clock.resume();
    expect(await after('25s', rollout)).toMatchObject(expected);
    expect(world.running(2)).toEqual(['pod-1']);
  });

  it('waits a whole lease for a canary that takes no probes, and again after a leader change', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await start({ plan: { steps: ['1'], bakeMs: 5_000 } });
    await world.conclave.advance('2s');
    const key = instanceKey({ env, app: 'shop', instance: 'pod-1' });
    const row = decodeInstance((await world.store.kv.get(key))!.text);
    await world.store.kv.put(key, encodeInstance({ ...row, capabilities: ['rollouts'] }), {
      keepLease: true,
    });
    expect(await after('15s', rollout)).toMatchObject({ state: 'running', isConfirming: true });
    world.conclave.moveLeader();
    expect(await after('12s', rollout)).toMatchObject({ state: 'running' });
    expect(await after('50s', rollout)).toMatchObject({ state: 'promoted' });
  });

  it('is postponed by a release of another namespace that the canary reads', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await start();
    await world.conclave.advance('25s');
    await world.release({ version: 7 }, [limits]);
    expect(await after('25s', rollout)).toMatchObject({ state: 'running', step: 0 });
    expect(await after('10s', rollout)).toMatchObject({ step: 1 });
  });
});

describe('the cohort', () => {
  it('has each build before a second instance of one, and no instance that is still starting', async () => {
    world = await RolloutWorld.open(2);
    await world.startInstance('loop', { build: '2', start: { up: 'manual' } });
    await world.startInstance('worker', { build: '3' });
    await world.conclave.advance('2s');
    const rollout = await start({ plan: { ...plan, steps: ['2', '100%'] } });
    await after('2s', rollout);
    expect(world.running(2)).toEqual(['pod-1', 'worker']);
    expect(await after('70s', rollout)).toMatchObject({ state: 'promoted', selected: 3 });
  });

  it('takes a running instance in place of a stopped canary only after a user resumes', async () => {
    world = await RolloutWorld.open(3);
    const rollout = await start({ plan: { ...plan, deadlineMs: 20_000 } });
    await world.conclave.advance('2s');
    await world.terminate('pod-1');
    expect(await after('30s', rollout)).toMatchObject({
      state: 'paused',
      reason: { code: 'no-replacement' },
      selected: 0,
    });
    await world.any.rollouts.resume(ann, rollout);
    expect(await after('2s', rollout)).toMatchObject({ canaries: [{ instance: 'pod-2', state: 'healthy' }] });
  });

  it('does not count a canary as crashed when a release removes its link to the base', async () => {
    world = await RolloutWorld.open(0);
    const { drafts, releases } = world.any.center;
    const link = async (bases: readonly string[]) => {
      await drafts.save(ann, billing, { content: 'own: 1\n', extends: bases, seen: '0' });
      await world.whileTimePasses(releases.release(ann, { env, documents: [billing] }));
    };
    await link(['shop/limits']);
    await startStrict('strict');
    await world.edit({ version: 3 }, [limits]);
    const rollout = await world.whileTimePasses(
      world.any.rollouts.start(ann, { env, documents: [limits], plan }),
    );
    await world.conclave.advance('5s');
    await link([]);
    expect(await after('40s', rollout)).toMatchObject({ state: 'running', canaries: [] });
  });

  it('survives a deployment that replaces all of its canaries', async () => {
    world = await RolloutWorld.open(4);
    const rollout = await start({ plan: { ...plan, steps: ['100%'] } });
    for (const at of [1, 2, 3, 4]) {
      await world.conclave.advance('3s');
      await world.terminate(`pod-${at}`);
      await world.conclave.advance('1s');
      await world.startInstance(`new-${at}`);
    }
    expect(await after('40s', rollout)).toMatchObject({ state: 'promoted', selected: 4 });
  });

  it('has no instance of an acknowledged app, whose rejection does not stop the promotion either', async () => {
    world = await RolloutWorld.open(1);
    await startStrict('mail-1', 'mail');
    const rollout = await start({ preflight: { acknowledge: ['mail'] } });
    expect(await after('70s', rollout)).toMatchObject({ state: 'promoted', selected: 1 });
  });

  it('keeps the canaries of hidden apps that accept the content when the others are acknowledged', async () => {
    world = await RolloutWorld.open(1);
    await startStrict('mail-1', 'mail');
    await world.startInstance('pay-1', { app: 'pay' });
    await world.edit({ version: 2 }, [billing]);
    const request = { env, documents: [billing], plan, preflight: { acknowledge: [':hidden'] } };
    const byViewer = world.whileTimePasses(world.any.rollouts.start(ann, request));
    await expect(byViewer).rejects.toThrow('instances of mail reject');
    const rollout = await world.whileTimePasses(
      world.any.rollouts.start(userWith('li', 'config:releaser:prod/shop/*'), request),
    );
    expect(JSON.stringify(rollout)).not.toMatch(/mail|pay/);
    expect(await after('70s', rollout)).toMatchObject({ state: 'promoted', selected: 2 });
  });

  it('has no instance of an app that may not read the namespace', async () => {
    world = await RolloutWorld.open(1);
    await world.startInstance('mail-1', { app: 'mail' });
    await world.any.center.catalogue.changeNamespace(ann, billing, { isPublic: false });
    await world.conclave.advance('2s');
    expect(await start({ plan: { steps: ['100%'] } })).toMatchObject({
      canaries: [{ instance: 'pod-1' }],
      selected: 1,
    });
  });
});

it('pauses when a build that started meanwhile rejects the promotion, until a user overrides that', async () => {
  world = await RolloutWorld.open(1);
  const rollout = await start({ plan: { steps: ['1'], bakeMs: 10_000 } });
  await startStrict('strict-1');
  expect(await after('20s', rollout)).toMatchObject({
    state: 'paused',
    reason: { code: 'preflight-failed' },
  });
  const promote = (overrides = {}) =>
    world.whileTimePasses(world.any.rollouts.promote(ann, rollout, overrides));
  await expect(promote()).rejects.toThrow('version: is unknown');
  expect(await promote({ preflight: { override: 'it is a test build' } })).toMatchObject({
    state: 'promoted',
  });
});

it('checks the release of a base against the current release while every instance is a canary', async () => {
  world = await RolloutWorld.open(0);
  const { drafts, releases } = world.any.center;
  await drafts.save(ann, billing, { content: 'own: 1\n', extends: ['shop/limits'], seen: '0' });
  await releases.release(ann, { env, documents: [billing] });
  await startStrict('strict');
  await world.edit({ version: 3 }, [billing]);
  const gray = { steps: ['100%'], manual: true };
  await world.whileTimePasses(world.any.rollouts.start(ann, { env, documents: [billing], plan: gray }));
  await world.conclave.advance('2s');
  const check = async (version: number) => {
    await world.edit({ version }, [limits]);
    const request = { env, documents: [limits], dryRun: true };
    return (await world.whileTimePasses(releases.release(ann, request))).preflight?.state;
  };
  expect([await check(2), await check(4)]).toEqual(['rejected', 'passed']);
});

it('shows the values of a running rollout', async () => {
  world = await RolloutWorld.open(1);
  const changes = [{ path: 'version', before: 1, after: 2 }];
  expect(await after('1s', await start())).toMatchObject({
    documents: [{ changes }],
    effective: [{ changes }],
  });
});

describe('the changes of an automatic abort', () => {
  const release = (more = {}) =>
    world.whileTimePasses(world.any.center.releases.release(ann, { env, documents: [billing], ...more }));
  const state = () => world.any.center.drafts.read(ann, billing);

  async function aborted(content = 'version: 2\n', bases: string[] = []): Promise<string> {
    world = await RolloutWorld.open(2);
    await world.any.center.drafts.save(ann, billing, { content, seen: '0', extends: bases });
    const rollout = await start();
    world.isHealthy = ({ name }) => name !== 'pod-1';
    expect(await after('10s', rollout)).toMatchObject({ state: 'aborted' });
    world.isHealthy = () => true;
    return rollout.id;
  }

  it('stay in the draft through the releases of other changes', async () => {
    const rollout = await aborted('version: 2\nnew:\n  deep: 1\nhosts: [a, b]\n', ['shop/limits']);
    const marks = { rollout, paths: ['version', 'new.deep', 'hosts'], extends: true };
    await expect(release({ skipUnchanged: true })).rejects.toMatchObject({ reason: 'aborted-changes' });
    for (const retries of [4, 5]) {
      await world.edit({ retries, 'hosts.1': `c${retries}` }, [billing]);
      expect(await release()).toMatchObject({
        documents: [{ changes: [{ path: 'retries' }] }],
        withheld: [marks],
      });
    }
    expect(await state()).toMatchObject({
      current: { content: 'version: 1\nretries: 5\n', extends: [] },
      draft: { aborted: marks },
    });
  });

  it('stay withheld when a user aborts another rollout of them', async () => {
    await aborted();
    const rollout = await world.whileTimePasses(
      world.any.rollouts.start(ann, { env, documents: [billing], plan }),
    );
    await world.any.rollouts.abort(ann, rollout);
    await expect(release()).rejects.toMatchObject({ reason: 'aborted-changes' });
  });

  it.each<[string, () => Promise<unknown>]>([
    ['sets them again', () => world.release({ version: 2 }, [billing])],
    ['includes them', () => release({ includeAborted: true })],
  ])('are released when a user %s', async (_, decide) => {
    await aborted();
    await decide();
    expect(await state()).toMatchObject({ current: { content: 'version: 2\n' }, draft: null });
  });
});
