import { type NamespaceName } from '@conclave/center-api';
import { configClass, type OnChangeOptions } from '@conclave/client';
import { internal, type InternalConfigOptions } from '@conclave/client/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ExplainService } from '../../activity/explain/explain.service.js';
import { payloadOf } from '../../activity/webhook/payload.js';
import { DeclaredService } from '../../fleet/declared/declared.service.js';
import { Instances } from '../../fleet/instance/instances.js';
import { TrialService } from '../trial/trial.service.js';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';

const env = 'prod';
const plan = { steps: ['1', '100%'], bakeMs: 10_000 };
const connectionError = Object.assign(new Error('postgres://shop:hunter2@db'), { code: 'ECONNREFUSED' });

let world: RolloutWorld;
beforeEach(async () => void (world = await RolloutWorld.open(0)));
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

interface Pod {
  readonly app?: string;
  readonly namespace?: string;
  readonly path?: string;
  readonly handle?: (value: unknown) => unknown;
  readonly options?: OnChangeOptions;
  readonly check?: (value: unknown) => unknown;
}

async function start(instanceId: string, pod: Pod = {}) {
  const { app = 'shop', namespace = 'billing', path = 'pool', handle, options, check } = pod;
  const { config } = world.conclave.client({
    config: { app, env, instanceId, report: true, environment: {} },
  });
  const properties = { value: { path } };
  const Pool = configClass<{ value: unknown }>({
    name: 'Pool',
    namespace,
    properties,
    validate: (value) => ({ value }) as never,
  });
  const ref = await config.ref(Pool);
  const stop =
    handle &&
    config.onChange(ref, async ({ current }) => void (await handle(current.value)), {
      name: 'reconnect',
      ...options,
    });
  if (check !== undefined) config.addHealthCheck(() => check(ref.value.value));
  await world.conclave.advance('2s');
  return { config, stop };
}

const sleep = (ms: number) => new Promise<void>((resolve) => world.conclave.clock.setTimer(ms, resolve));
const failsForBad = (value: unknown) => (value === 'bad' ? Promise.reject(connectionError) : undefined);
const progress = (name: NamespaceName = billing, isNamed = true) =>
  world.any.center.app.get(Instances).progress(name, { isNamed: () => isNamed, canView: () => isNamed });

async function release(set: Record<string, string | number>, time: `${number}s` = '1s', name = billing) {
  await world.release(set, [name]);
  await world.conclave.advance(time);
  return progress(name);
}

async function after(time: `${number}s`) {
  await world.conclave.advance(time);
  return progress();
}

async function failureEvents() {
  const { entries } = await world.store.kv.range('/conclave/audit/', { prefix: true });
  return entries.flatMap(({ text }) => payloadOf(text) ?? []).filter(({ type }) => type === 'release.failed');
}

describe('a change handler', () => {
  it('keeps a release in progress through its debounce time and its call', async () => {
    await start('a', { handle: () => sleep(5_000), options: { debounce: '3s' } });
    const laggards = [{ instance: 'a', outcome: { state: 'in-progress', cause: 'handler' } }];
    expect(await release({ pool: 2 })).toMatchObject({ applied: 0, pending: 1, laggards });
    expect(await after('6s')).toMatchObject({ applied: 0, pending: 1 });
    expect(await after('2s')).toEqual({
      app: 'shop',
      namespace: 'billing',
      release: '2',
      applied: 1,
      pending: 0,
      rejected: 0,
      laggards: [],
    });
  });

  it('fails the release without the message of its error, until a later call succeeds', async () => {
    await start('a', { handle: failsForBad });
    await start('b', { handle: failsForBad });
    const reason = 'reconnect threw Error (ECONNREFUSED)';
    const failed = await release({ pool: 'bad' }, '3s');
    expect(failed).toMatchObject({ applied: 0, rejected: 2, failed: 2 });
    expect(failed.laggards[0]).toMatchObject({ instance: 'a', state: 'rejected', error: reason });
    const [listed] = await world.any.center.instances.list(ann, env);
    expect(listed).toMatchObject({ state: 'unhealthy', health: { state: 'unhealthy', reason } });
    expect((await failureEvents()).map(({ data }) => data.namespaces)).toEqual([
      [{ app: 'shop', namespace: 'billing', release: '2' }],
    ]);

    expect(await release({ other: 1 })).toMatchObject({ failed: 2 });
    expect(await release({ pool: 'good' })).toMatchObject({ applied: 2, rejected: 0 });
    expect((await world.any.center.instances.list(ann, env))[0]).toMatchObject({ state: 'up-to-date' });
  });

  it('fails the releases that wait for a call which hangs, and clears that when it ends', async () => {
    await start('a', { handle: (value) => value === 'slow' && sleep(25_000), options: { timeout: '10s' } });
    const { laggards } = await release({ pool: 'slow' }, '11s');
    expect(laggards).toMatchObject([
      {
        state: 'rejected',
        error: 'reconnect did not finish within 10000 ms; if it hangs, restart the instance',
      },
    ]);
    expect(await release({ pool: 'good' })).toMatchObject({ pending: 1 });
    expect(await after('10s')).toMatchObject({ failed: 1 });
    expect(await after('5s')).toMatchObject({ applied: 1 });
  });

  it('takes its failure along when it is removed', async () => {
    const { stop } = await start('a', { handle: failsForBad });
    await release({ pool: 'bad' });
    await stop!();
    expect(await after('1s')).toMatchObject({ applied: 1, notExercised: { instances: 1 } });
  });

  it('fails a trial', async () => {
    await start('a', { handle: (value) => sleep(3_000).then(() => failsForBad(value)) });
    await world.edit({ pool: 'bad' }, [billing]);
    const trials = world.any.center.app.get(TrialService);
    await trials.start(ann, { env, app: 'shop', instance: 'a', documents: [billing] });
    const tried = (time: `${number}s`) =>
      world.conclave.advance(time).then(async () => (await trials.list(ann, env))[0]?.documents);
    expect(await tried('2s')).toMatchObject([{ state: 'pending' }]);
    expect(await tried('3s')).toMatchObject([
      { state: 'rejected', error: expect.stringContaining('reconnect threw') as string },
    ]);
  });

  it('aborts a rollout at its first canary, and delays one while it runs', async () => {
    const reached: unknown[] = [];
    const handle = (value: unknown) => (
      reached.push(value),
      value === 'slow' ? sleep(40_000) : failsForBad(value)
    );
    for (const name of ['a', 'b', 'c']) await start(name, { handle });
    const rollOut = async (pool: string) => {
      await world.edit({ pool }, [billing]);
      const rollout = await world.whileTimePasses(
        world.any.rollouts.start(ann, { env, documents: [billing], plan }),
      );
      await world.conclave.advance('30s');
      return world.any.rollouts.get(ann, rollout);
    };
    expect(await rollOut('bad')).toMatchObject({
      state: 'aborted',
      reason: { code: 'handler-failed', instance: 'a' },
    });
    expect(reached).toEqual(['bad', undefined]);
    expect(await failureEvents()).toEqual([]);
    expect(await rollOut('slow')).toMatchObject({ state: 'running', canaries: [{ state: 'pending' }] });
  });
});

describe('a health check', () => {
  it('counts only when it has run with the new values, after the handlers', async () => {
    let pool: unknown;
    await start('a', {
      handle: (value) => sleep(5_000).then(() => (pool = value)),
      check: () => pool !== 'bad',
    });
    expect(await release({ pool: 'bad' }, '8s')).toMatchObject({ applied: 0, pending: 1 });
    expect((await after('5s')).laggards).toMatchObject([
      { outcome: { state: 'failed', cause: 'health-check' } },
    ]);
    expect(await release({ pool: 'good' }, '8s')).toMatchObject({ applied: 1, rejected: 0 });
  });

  it('does not blame a release for a failure that began before it, or long after it', async () => {
    let isHealthy = true;
    await start('a', { check: () => isHealthy });
    await release({ pool: 2 }, '100s');
    isHealthy = false;
    expect(await after('60s')).toMatchObject({ applied: 1, rejected: 0 });
    expect(await release({ pool: 3 }, '20s')).toMatchObject({
      applied: 1,
      notExercised: { causes: ['unhealthy'] },
    });
  });
});

describe("another team's instance", () => {
  const main = { env, app: 'blog', namespace: 'main' };
  beforeEach(async () => {
    const { catalogue, drafts } = world.any.center;
    await catalogue.createApp(ann, { name: 'blog' });
    await catalogue.createNamespace(ann, 'blog', { name: 'main' });
    await drafts.save(ann, main, {
      content: 'own: 1\n',
      extends: ['shop/limits'],
      seen: '0',
    });
    await release({ own: 2 }, '1s', main);
    await start('blog-1', { ...main, handle: failsForBad });
  });

  it('counts for the owner of a base, without its name or reason', async () => {
    await release({ pool: 'bad' }, '1s', limits);
    expect(await progress(limits, false)).toMatchObject({ rejected: 1, failed: 1, laggards: [] });
    expect(await progress(main)).toMatchObject({ rejected: 0 });
  });

  it('does not fail the base because of its own release', async () => {
    expect(await release({ pool: 'bad' }, '1s', main)).toMatchObject({ failed: 1 });
    expect(await release({ version: 2 }, '1s', limits)).toMatchObject({ applied: 1, rejected: 0 });
  });
});

describe('what nothing has tested', () => {
  it('is not exercised, and takes one report', async () => {
    await start('reads');
    await start('ignores', { path: 'other', check: () => true });
    const writes = async () =>
      (await world.store.kv.range('/conclave/instances/prod/shop/', { prefix: true })).entries.reduce(
        (sum, { version }) => sum + version,
        0n,
      );
    const before = await writes();
    expect(await release({ pool: 2 }, '60s')).toMatchObject({
      applied: 2,
      notExercised: { instances: 2, causes: ['unchecked', 'unused'] },
    });
    expect((await writes()) - before).toBe(2n);
  });

  it('is named by preflight and by explain', async () => {
    await start('a');
    await world.edit({ pool: 2, port: 'seven' }, [billing]);
    const { preflight } = await world.whileTimePasses(
      world.any.center.releases.release(ann, { env, documents: [billing] }),
    );
    expect(preflight?.groups).toMatchObject([{ state: 'passed', uncheckedKeys: [{ path: 'port' }] }]);
    await world.conclave.advance('1s');
    const explain = world.any.center.app.get(ExplainService);
    const { namespaces } = await explain.key(ann, { env, app: 'shop' }, 'port');
    expect(namespaces[0]?.variants).toEqual([{ differs: true, cause: 'unused', count: 1, instances: ['a'] }]);
    const [explained] = (await explain.instance(ann, { env, app: 'shop', instance: 'a' })).namespaces;
    expect(explained?.values.map(({ path, value }) => [path, value])).toEqual([
      ['pool', 2],
      ['port', undefined],
      ['version', undefined],
    ]);
  });

  it.each([
    ['pool', 'reads'],
    ['unread', 'ignores'],
  ])('selects a canary that reads %s, if there is one', async (key, canary) => {
    await start('ignores', { path: 'other' });
    await start('reads');
    await world.edit({ [key]: 2 }, [billing]);
    const rollout = await world.whileTimePasses(
      world.any.rollouts.start(ann, { env, documents: [billing], plan }),
    );
    expect(rollout.canaries).toMatchObject([{ instance: canary }]);
  });

  it('warns of a variable that no instance permits', async () => {
    const config: InternalConfigOptions = {
      app: 'shop',
      env,
      report: true,
      [internal]: { command: { variables: { only: ['DB_PORT'] } } },
    };
    world.conclave.client({ config }).config.document$('billing').subscribe();
    await world.conclave.advance('2s');
    expect(await world.any.center.app.get(DeclaredService).keys(ann, billing)).toMatchObject({
      isOpen: true,
    });
    await world.edit({ 'db.port': 1, DB_USER: 2 }, [billing]);
    const { documents } = await world.whileTimePasses(
      world.any.center.releases.release(ann, { env, documents: [billing] }),
    );
    expect(documents[0]?.warnings).toEqual([{ path: 'DB_USER', kind: 'not-permitted' }]);
  });
});
