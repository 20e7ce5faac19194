import { type Rollout } from '@conclave/center-api';
import { type ConfigOptions } from '@conclave/client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Instances } from '../../fleet/instance/instances.js';
import { ann, billing, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { StatusService } from '../status/status.service.js';

const env = 'prod';
const plan = { steps: ['1', '100%'], bakeMs: 30_000 };
const keeping = { restartOnly: ['version'] };

let world: RolloutWorld;
beforeEach(async () => void (world = await RolloutWorld.open(0)));
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function startInstance(name: string, options: Partial<ConfigOptions>): Promise<void> {
  await world.startInstance(name, options);
  await world.conclave.advance('2s');
}

async function start(set: Record<string, number> = { version: 2 }): Promise<Rollout> {
  await world.edit(set, [billing]);
  return world.whileTimePasses(world.any.rollouts.start(ann, { env, documents: [billing], plan }));
}

async function after(time: `${number}s`, rollout: Rollout): Promise<Rollout> {
  await world.conclave.advance(time);
  return world.any.rollouts.get(ann, rollout);
}

/** Like `conclave run --restart`, it accepts a release only once the application is up with it. That never happens here. */
function beginRestartAt(name: string, version: number): void {
  world.instances
    .get(name)!
    .client.config.addValidator(
      (documents, { purpose }) =>
        purpose !== 'preflight' && [...documents.values()][0]?.values.get('version') === version
          ? new Promise(() => undefined)
          : [],
      { timeout: '1h' },
    );
}

const fleet = (): Instances => world.any.center.app.get(Instances);
const states = async () =>
  (await world.any.center.instances.list(ann, env)).map(({ instance, state }) => `${instance} ${state}`);

describe('a release of a restart-only key', () => {
  it('is named by preflight, counts as applied, and shows who needs a restart', async () => {
    await startInstance('kept', { ...keeping, build: '2' });
    await startInstance('live', {});
    await world.edit({ version: 2 }, [billing]);
    const request = { env, documents: [billing], preflight: { block: true } };
    const { preflight } = await world.whileTimePasses(world.any.center.releases.release(ann, request));
    expect(preflight?.groups.map(({ state, restartKeys }) => [state, restartKeys])).toEqual([
      ['passed', [{ namespace: 'shop/billing', path: 'version' }]],
      ['passed', undefined],
    ]);
    await world.conclave.advance('3s');
    expect(await states()).toEqual(['kept restart-needed', 'live up-to-date']);
    expect(await fleet().progress(billing, { isNamed: () => true, canView: () => true })).toMatchObject({
      applied: 2,
      pending: 0,
      restartNeeded: { instances: 1, paths: ['version'] },
    });
  });

  it('shows in preflight whether all instances of a group restart automatically', async () => {
    await startInstance('supervised', { ...keeping, restartsApplication: true });
    await world.edit({ version: 2 }, [billing]);
    const canRestart = async () => {
      const request = { env, documents: [billing], preflight: { block: true }, dryRun: true };
      const { preflight } = await world.whileTimePasses(world.any.center.releases.release(ann, request));
      return preflight?.groups.map((group) => group.canRestart);
    };
    expect(await canRestart()).toEqual([true]);
    await startInstance('kept', keeping);
    expect(await canRestart()).toEqual([undefined]);
  });
});

describe('a rollout of a restart-only key', () => {
  it('pauses without an instance that restarts, and completes with one', async () => {
    await startInstance('kept', keeping);
    const rollout = await start();
    expect(rollout.selected).toBe(0);
    expect(await after('600s', rollout)).toMatchObject({
      state: 'paused',
      reason: { code: 'restart-needed' },
    });
    await startInstance('supervised', { restartsApplication: true });
    await world.any.rollouts.resume(ann, rollout);
    expect((await after('5s', rollout)).canaries).toMatchObject([
      { instance: 'supervised', state: 'healthy' },
    ]);
    expect(await after('70s', rollout)).toMatchObject({ state: 'promoted', selected: 1 });
    expect(await states()).toEqual(['kept restart-needed', 'supervised up-to-date']);
  });

  it('needs no attention for a canary that is restarting', async () => {
    await startInstance('supervised', { restartsApplication: true });
    beginRestartAt('supervised', 2);
    await start();
    await world.conclave.advance('2s');
    const { envs } = await world.any.center.app.get(StatusService).read(ann, env);
    expect(envs[0]?.issues).toMatchObject([{ kind: 'rollout' }]);
  });

  it('drops a canary that preflight has not asked', async () => {
    const rollout = await start();
    await startInstance('kept', keeping);
    expect(await after('100s', rollout)).toMatchObject({
      state: 'paused',
      reason: { code: 'restart-needed' },
      selected: 0,
      bakedMs: 0,
    });
    expect(await states()).toEqual(['kept up-to-date']);
  });

  it('ends at the deadline if a canary that restarts keeps reporting its startup value', async () => {
    await startInstance('supervised', { ...keeping, restartsApplication: true });
    const rollout = await start();
    expect(await after('310s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'not-applied' } });
  });

  it('leaves out only the build that would keep its value', async () => {
    await startInstance('primary', { ...keeping, build: '2' });
    await startInstance('worker', {});
    expect(await after('70s', await start())).toMatchObject({ state: 'promoted', selected: 1 });
  });

  it('waits for a worker that has crashed, instead of blaming the key that its primary keeps', async () => {
    await startInstance('primary', { ...keeping, build: '2' });
    await startInstance('worker', {});
    await world.exit('worker', 1);
    await world.conclave.advance('60s');
    const rollout = await start();
    expect(await after('100s', rollout)).toMatchObject({ state: 'running', selected: 0 });
    await startInstance('restarted', {});
    expect(await after('70s', rollout)).toMatchObject({ state: 'promoted', selected: 1 });
  });

  it('waits for a worker that is unhealthy', async () => {
    world.isHealthy = ({ name }) => name === 'primary';
    await startInstance('primary', { ...keeping, build: '2' });
    await startInstance('worker', {});
    await world.conclave.advance('100s');
    const rollout = await start();
    expect(await after('10s', rollout)).toMatchObject({ state: 'running', selected: 0 });
    world.isHealthy = () => true;
    expect(await after('110s', rollout)).toMatchObject({ state: 'promoted', selected: 1 });
  });

  it("is not held up by another app's restart-only key", async () => {
    await startInstance('own', {});
    await startInstance('foreign', { ...keeping, app: 'blog' });
    expect(await after('70s', await start())).toMatchObject({ state: 'promoted', selected: 1 });
  });
});

describe('an aborted rollout', () => {
  it('names the canaries that still restart, to the viewers of their app', async () => {
    await startInstance('live', {});
    await startInstance('own', { restartsApplication: true });
    await startInstance('foreign', { restartsApplication: true, app: 'blog' });
    const rollout = await start();
    expect(await after('45s', rollout)).toMatchObject({ healthy: 3 });
    for (const name of ['own', 'foreign']) beginRestartAt(name, 1);
    await world.any.rollouts.abort(ann, rollout);
    await world.conclave.advance('2s');
    const viewer = userWith('li', 'config:viewer:prod/shop/*');
    expect((await world.any.rollouts.get(viewer, rollout)).remaining).toEqual({
      count: 2,
      instances: [{ app: 'shop', instance: 'own' }],
    });
    for (const name of ['own', 'foreign']) await world.terminate(name);
    expect((await after('2s', rollout)).remaining).toBeUndefined();
  });

  it('names a canary that has started with a restart-only value of the change', async () => {
    await startInstance('pod', {});
    const rollout = await start();
    await world.conclave.advance('2s');
    await world.exit('pod', 1);
    await startInstance('pod', keeping);
    expect(await after('5s', rollout)).toMatchObject({
      state: 'aborted',
      remaining: { instances: [{ instance: 'pod' }] },
    });
  });
});

it('rolls out another key on an instance that awaits a restart', async () => {
  await startInstance('kept', keeping);
  await world.release({ version: 2 }, [billing]);
  expect(await after('70s', await start({ max: 3 }))).toMatchObject({ state: 'promoted', selected: 1 });
});
