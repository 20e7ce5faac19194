import { configClass } from '@conclave/client';
import { jobRows } from '@conclave/config-model';
import { CronTime } from 'cron';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Instances } from '../../fleet/instance/instances.js';
import { ann, billing, ProcessClock, RolloutWorld } from '../../testing/rollout-world.js';

const plan = { steps: ['1', '100%'], bakeMs: 10_000 };
const Settings = configClass<{ mode: string; cron: string; enabled: boolean }>({
  name: 'Settings',
  namespace: 'billing',
  properties: { mode: { default: 'good' }, cron: { default: '*/2 * * * * *' }, enabled: { default: true } },
  validate: (value) => ({ value }) as never,
});

let world: RolloutWorld;
let dues: number[];
let fails: (mode: string) => boolean;
beforeEach(async () => {
  world = await RolloutWorld.open(0);
  dues = [];
  fails = (mode) => mode === 'bad';
});
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function start(instanceId: string) {
  const clock = new ProcessClock(world.conclave.clock);
  const config = { app: 'shop', env: 'prod', instanceId, report: true, environment: {} };
  const client = world.conclave.client({ scope: 'app', clock, config });
  const ref = await client.config.ref(Settings);
  const bill = ({ dueAt }: { dueAt: Date }) => {
    dues.push(dueAt.getUTCSeconds());
    if (fails(ref.value.mode)) throw new RangeError('cannot bill');
  };
  const schedule = ({ cron, enabled }: typeof ref.value) => ({ expression: cron, enabled });
  client.schedules.job('bill', bill, { parser: CronTime, config: ref, schedule, catchUp: '1h' });
  await world.conclave.advance('5s');
  return { client, clock };
}

const progress = () =>
  world.any.center.app.get(Instances).progress(billing, { isNamed: () => true, canView: () => true });
const stored = async () =>
  jobRows.record.decode((await world.store.kv.get('/conclave/scopes/prod/shop/schedules/bill/record'))!.text);

async function rolloutAfter(time: `${number}s`, set: Record<string, string>, given: object = plan) {
  const { id } = await world.rollOut({ ...plan, ...given }, set);
  const read = () => world.any.rollouts.get(ann, { env: 'prod', id });
  await world.conclave.advance(time);
  return { ...(await read()), read };
}

async function duesAfter(set: Record<string, string | boolean>) {
  await world.release(set as never, [billing]);
  await world.conclave.advance('1s');
  dues = [];
  await world.conclave.advance('10s');
  return dues;
}

describe('the runs of a job', () => {
  it('abort a rollout when they fail twice with its values', async () => {
    // Without a head start of the canary, the instance whose timer fires first would win every claim.
    await start('b');
    await start('a');
    expect(await rolloutAfter('8s', { mode: 'bad' })).toMatchObject({
      state: 'aborted',
      reason: { code: 'handler-failed', instance: 'a', detail: "the job 'bill' threw RangeError" },
    });
    expect(await progress()).toMatchObject({ applied: 2, rejected: 0 });
  });

  it('hold a rollout while the whole fleet fails', async () => {
    let isDown = false;
    fails = () => isDown;
    for (const name of ['b', 'a']) (await start(name)).client.config.addHealthCheck(() => !isDown);
    const { read } = await rolloutAfter('3s', { mode: 'better', cron: '*/10 * * * * *' }, { bakeMs: 60_000 });
    await world.conclave.advance('10s');
    isDown = true;
    await world.conclave.advance('70s');
    expect(await read()).toMatchObject({ hold: 'fleet-failing' });
    isDown = false;
    await world.conclave.advance('3m');
    expect(await read()).toMatchObject({ state: 'promoted' });
  });

  it('do not abort a rollout if they were failing before, and the result names the job', async () => {
    fails = () => true;
    await start('a');
    expect(await rolloutAfter('30s', { mode: 'bad' })).toMatchObject({
      state: 'promoted',
      jobs: [{ app: 'shop', name: 'bill', state: 'failed' }],
    });
  });

  it('are named in the result after one failure, or without a run on a canary', async () => {
    const { client } = await start('a');
    client.schedules.job('yearly', () => undefined, {
      parser: CronTime,
      schedule: { expression: '0 0 1 7 *' },
    });
    client.schedules.job('fine', () => undefined, {
      parser: CronTime,
      schedule: { expression: '*/3 * * * * *' },
    });
    let failures = 0;
    fails = (mode) => mode === 'bad' && failures++ === 0;
    const { state, jobs } = await rolloutAfter('30s', { mode: 'bad' });
    expect([state, jobs?.map((job) => `${job.name} ${job.state}`)]).toEqual([
      'promoted',
      ['bill failed', 'yearly not-run'],
    ]);
  });

  it('fail a release until a success, but not one that has worked', async () => {
    await start('a');
    await duesAfter({ mode: 'bad' });
    expect(await progress()).toMatchObject({ rejected: 1, failed: 1 });
    fails = () => false;
    await world.conclave.advance('5s');
    expect(await progress()).toMatchObject({ rejected: 0, applied: 1 });
    expect(await progress()).not.toHaveProperty('notExercised');
    fails = () => true;
    await world.conclave.advance('10s');
    expect(await progress()).toMatchObject({ rejected: 0 });
  });
});

describe('the last step', () => {
  async function lead(instanceId: string) {
    const { client, clock } = await start(instanceId);
    client.elections.election('workers').participate().subscribe();
    await world.conclave.advance('2s');
    return { client, clock };
  }

  it('includes the leader beyond its size, but no successor', async () => {
    await start('a');
    await start('b');
    const leader = await lead('c');
    await lead('d');
    const rollout = await rolloutAfter('1s', { mode: 'new' }, { steps: ['1', '25%'], manual: true });
    const names = async () => (await rollout.read()).canaries.map(({ instance }) => instance).sort();
    expect(await names()).toEqual(['a']);
    await world.conclave.advance('14s');
    expect(await names()).toEqual(['a', 'c']);
    leader.clock.suspend();
    await world.conclave.advance('25s');
    expect(await names()).toEqual(['a', 'c']);
  });

  it('selects the leader as its only canary', async () => {
    await start('a');
    await lead('b');
    expect((await rolloutAfter('2s', { mode: 'new' }, { steps: ['1'] })).canaries).toMatchObject([
      { instance: 'b' },
    ]);
  });
});

describe('a schedule from configuration', () => {
  const odd = '1-59/2 * * * * *';

  it("stays the current release's on a canary, until the promotion", async () => {
    await start('a');
    await start('b');
    const { read } = await rolloutAfter('18s', { cron: odd });
    expect(await read()).toMatchObject({ state: 'running', selected: 2 });
    expect(dues.filter((second) => second % 2 === 1)).toEqual([]);
    await world.conclave.advance('10s');
    dues = [];
    await world.conclave.advance('10s');
    expect(dues.map((second) => second % 2)).toEqual([1, 1, 1, 1, 1]);
  });

  it('catches up nothing when it is enabled again', async () => {
    await start('a');
    expect(await duesAfter({ enabled: false })).toEqual([]);
    expect(await stored()).not.toHaveProperty('nextAt');
    await world.conclave.advance('60s');
    expect(await duesAfter({ enabled: true, cron: '0 0 1 7 *' })).toEqual([]);
    expect((await stored()).entries.filter(({ state }) => state !== 'succeeded')).toEqual([]);
  });

  it('is rejected in preflight when it is invalid', async () => {
    await start('a');
    await world.edit({ cron: 'nightly' }, [billing]);
    const release = { env: 'prod', documents: [billing], preflight: { block: true } };
    await expect(
      world.whileTimePasses(world.any.center.releases.release(ann, release)),
    ).rejects.toMatchObject({ reason: 'preflight-rejected' });
  });
});
