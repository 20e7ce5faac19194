import { type LiveEvent } from '@conclave/center-api';
import { op } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { encodeInstance, instanceKey, type InstanceRow, jobRows } from '@conclave/config-model';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { dayMs, DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { Purger } from '../../editing/lifecycle/purger.js';
import { jobRecord, jobRun } from '../../testing/job-records.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';
import { FleetRows, stateKey } from '../instance/fleet-rows.js';
import { missingForMs, missingMax, reportBytesMax } from '../instance/missing-report.js';
import { LiveService } from '../live/live.service.js';
import { eventsMax, FleetEvents } from './fleet-events.js';

const root = person('Root');
const env = 'prod';
const conclave = fakeConclave();
const { kv } = conclave.client();
const defects: unknown[] = [];
let centers: TestCenter[] = [];
let skippedMs = 0;
let apps = 0;
let app: string;

const wall = () => conclave.clock.wall() + skippedMs;
const wait = (seconds = 2) => conclave.settle().then(() => conclave.advance(`${seconds}s`));
const stopCenters = () => Promise.all(centers.map((center) => center.close()));
async function startCenters() {
  const options = { wall, clock: conclave.clock, onDefect: (error: unknown) => defects.push(error) };
  centers = await Promise.all([1, 2].map(() => openTestCenter(conclave.client(), options)));
  await wait();
}

const keyOf = (instance: string) => instanceKey({ env, app, instance });
const rowOf = (row: Partial<InstanceRow>) =>
  encodeInstance({
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    startedAt: Math.floor(wall()),
    namespaces: new Map([[`${app}/main`, { state: 'missing', release: 0n, sha256: '' }]]),
    ...row,
  });
const report = (instance: string, row: Partial<InstanceRow> = {}) => kv.put(keyOf(instance), rowOf(row));
const end = (instance: string, row: Partial<InstanceRow> = {}) =>
  report(instance, row).then(() => kv.delete(keyOf(instance)));
const healthy = { health: { state: 'healthy' } } as const;
const unhealthy = { health: { state: 'unhealthy', reason: 'timeouts' } } as const;

async function missing() {
  const [first, second] = await Promise.all(
    centers.map(({ instances }) => instances.list(root, env, app, { missing: true })),
  );
  expect(second).toEqual(first);
  return first.filter(({ state }) => state === 'missing').map(({ instance }) => instance);
}
const events = (range = {}) => centers[0].app.get(FleetEvents).list(env, app, { limit: 1_000, ...range });
const kinds = async () => (await events()).map(({ kind }) => kind).reverse();
const stored = async (part = '') =>
  (await kv.range('/conclave/fleet', { prefix: true })).entries.filter(({ key }) =>
    key.includes(`/${app}/${part}`),
  );

beforeAll(startCenters);
afterAll(stopCenters);
beforeEach(() => void (app = `app${(apps += 1)}`));
afterEach(() => expect(defects).toEqual([]));

it('records each release that instances reject once, without their message', async () => {
  const running = (state: 'applied' | 'rejected', release: bigint) => ({
    namespaces: new Map([[`${app}/main`, { state, release, sha256: String(release), error: 'planted' }]]),
  });
  const steps = [
    [running('applied', 1n), 0],
    [running('rejected', 2n), 1],
    [{ ...running('rejected', 2n), ...healthy }, 1],
    [running('rejected', 3n), 2],
    [running('applied', 1n), 2],
    [running('rejected', 3n), 3],
  ] as const;
  for (const [row, count] of steps) {
    skippedMs += 120_000;
    await Promise.all(['a', 'b'].map((name) => report(name, row)));
    await wait();
    expect(await events()).toMatchObject(Array(count).fill({ kind: 'rejected', instances: ['a', 'b'] }));
  }
  expect((await stored()).map(({ text }) => text).join()).not.toContain('planted');
});

describe('missing instances', () => {
  it('keep the mark of a reported crash only if a center saw it happen', async () => {
    await stopCenters();
    await end('earlier', { crashed: true });
    await startCenters();
    await end('later', { crashed: true });
    await wait();
    const rows = (await centers[0].app.get(FleetRows).missing(env)).filter(({ id }) => id.app === app);
    expect(rows.map(({ id, row }) => [id.instance, row.crashed])).toEqual([
      ['earlier', undefined],
      ['later', true],
    ]);
  });

  it('are those that ended unannounced, and only their team sees them', async () => {
    const [{ instances, app: nest }] = centers;
    const users = [app, 'other'].map((name) => userWith(name, `config:viewer:${env}/${name}/*`));
    await end('crashed', { address: '10.0.0.7' });
    await end('stopped', { stopping: true });
    await conclave.settle();
    const live: LiveEvent[][] = [[], []];
    users.forEach((user, at) =>
      nest
        .get(LiveService)
        .events(user, env)
        .subscribe((event) => live[at].push(event)),
    );
    await wait();
    expect(await missing()).toEqual(['crashed']);
    expect(live).toEqual([[{ kind: 'instances', app }], []]);
    const id = { env, app, instance: 'crashed' };
    expect(await instances.find(users[0], id)).toMatchObject({
      instance: { state: 'missing', missingSince: (await events())[0].at - 1_000 },
      row: { address: '10.0.0.7' },
    });
    expect(await instances.find(users[1], id)).toBeUndefined();
    expect(await instances.list(root, env, app)).toEqual([]);
    expect(await instances.progress(root, { env, app, namespace: 'main' })).toMatchObject({ pending: 0 });
  });

  it('leave the list when they report again, however briefly, or after an hour', async () => {
    for (const name of ['back', 'brief', 'gone']) await end(name);
    await wait();
    await report('back');
    await conclave.settle();
    expect(await missing()).toEqual(['brief', 'gone']);
    await end('brief', { stopping: true });
    skippedMs += missingForMs - 10_000;
    await wait();
    expect(await missing()).toEqual(['gone']);
    await wait(10);
    expect([await missing(), await stored('_missing')]).toEqual([[], []]);
  });

  it.each([false, true])('exclude a client that left its alias (then stopped: %s)', async (isStopped) => {
    const row = { sharedId: { instanceId: 'pod', alias: 'pod.1f' } };
    await report('pod.1f', row);
    await kv
      .txn()
      .do(op.put(keyOf('pod'), rowOf(row)), op.delete(keyOf('pod.1f')))
      .commit();
    if (isStopped) await end('pod', { ...row, stopping: true });
    await wait();
    expect(await stored()).toEqual([]);
  });

  it('survive a restart of all centers, and include those that ended meanwhile', async () => {
    await report('sick', unhealthy);
    await wait();
    conclave.compact();
    await end('before');
    await wait();
    const recorded = await events();
    await stopCenters();
    await end('meanwhile');
    skippedMs += 120_000;
    await startCenters();
    expect(await missing()).toEqual(['before', 'meanwhile']);
    expect(await events()).toMatchObject([{ kind: 'missing', instances: ['meanwhile'] }, ...recorded]);
  });

  it('are bounded in number and size', async () => {
    for (let pod = 0; pod < 60; pod++)
      await end(`pod-${pod}`, { labels: { big: 'x'.repeat(reportBytesMax) } });
    await wait();
    expect(await missing()).toHaveLength(missingMax);
    expect(await events()).toMatchObject([{ count: 60 }]);
    for (const { text } of await stored('_missing')) {
      expect(text.length).toBeLessThan(reportBytesMax);
      expect(text).toContain(`${app}/main`);
    }
  });

  it('do not prevent a delete, and stay purged when the history is replayed', async () => {
    await centers[0].catalogue.createApp(root, { name: app });
    await end('pod');
    await wait();
    expect(await stored()).toHaveLength(3);
    await centers[0].app.get(DeletionService).delete(root, { kind: 'app', app });
    skippedMs += 31 * dayMs;
    await centers[0].app.get(Purger).run();
    await stopCenters();
    await startCenters();
    expect(await stored()).toEqual([]);
  });
});

describe('fleet events', () => {
  it('show a rolling deployment, its failure and the rollback once each', async () => {
    for (const row of [
      { build: 'v1' },
      { build: 'v2' },
      { build: 'v2', ...unhealthy },
      { build: 'v1' },
      { build: 'v1', ...healthy },
    ])
      for (const pod of ['a', 'b']) await report(pod, row).then(() => wait(10));
    const all = await events();
    expect(all).toMatchObject([
      { kind: 'recovered', count: 2 },
      { kind: 'build', build: 'v1', previousBuild: 'v2', count: 2 },
      { kind: 'unhealthy', reason: 'timeouts', instances: ['a', 'b'] },
      { kind: 'build', build: 'v2', previousBuild: 'v1', count: 2 },
    ]);
    expect(all.map(({ id }) => id).join('')).toMatch(/^[0-9a-z-]+$/);
    expect(await events({ since: all[2].at, until: all[0].at })).toEqual([all[1], all[2]]);
    expect(await events({ limit: 1 })).toEqual([all[0]]);
  });

  it('count a healthy replacement as a recovery, but not the end of an unhealthy instance', async () => {
    await report('bystander', healthy);
    await report('sick', unhealthy).then(() => wait());
    await end('sick', { stopping: true }).then(() => wait());
    expect(await kinds()).toEqual(['unhealthy']);
    await report('new', healthy).then(() => wait());
    expect((await events())[0]).toMatchObject({ kind: 'recovered', instances: ['new'] });
  });

  it.each([
    ['pod', `/conclave/scopes/${env}/APP/schedules/settle/`],
    ['replacement', 'schedules/settle/'],
  ])('count a restart as %s as a recovery only once the failed job has succeeded', async (name, job) => {
    const ran = (state: 'failed' | 'succeeded') => {
      const now = Math.floor(wall());
      const record = jobRecord(now, { entries: [jobRun(state, now)] });
      return kv.put(jobRows.record.key(job.replace('APP', app)), record);
    };
    await ran('failed');
    await report('pod', { health: { state: 'unhealthy', reason: 'it has failed', job: 'settle' } });
    await wait();
    await end('pod', { stopping: true });
    await report(name, healthy).then(() => wait(60));
    expect(await kinds()).toEqual(['unhealthy']);
    await ran('succeeded').then(() => wait(20));
    expect(await kinds()).toEqual(['unhealthy', 'recovered']);
  });

  it('name a previous build only once it has stopped running', async () => {
    await report('worker', { build: 'worker-1' }).then(() => wait());
    await report('web', { build: 'web-1' }).then(() => wait(120));
    expect(await events()).toMatchObject([{ kind: 'build', build: 'web-1' }]);
    expect((await events())[0]).not.toHaveProperty('previousBuild');
    await report('web', { build: 'web-2' }).then(() => wait());
    expect((await events())[0]).toMatchObject({ build: 'web-2', previousBuild: 'web-1' });
  });

  it('ignore the default builds that a process reports while it loads its config classes', async () => {
    const start = async (...builds: string[]) => {
      const startedAt = Math.floor(wall());
      for (const each of builds)
        await report('pod', { build: each.repeat(12), startedAt }).then(() => wait(90));
    };
    await start('a', 'b');
    await start('a', 'b');
    expect(await events()).toEqual([]);
    await start('a', 'c');
    await start('d', 'e');
    expect(await events()).toMatchObject([
      { build: 'e'.repeat(12), previousBuild: 'c'.repeat(12) },
      { build: 'c'.repeat(12), previousBuild: 'b'.repeat(12) },
    ]);
  });

  it('record a default build only once its process is up', async () => {
    const [partial, first, second] = ['a', 'b', 'c'].map((each) => each.repeat(12));
    const start = async (...rows: Partial<InstanceRow>[]) => {
      const startedAt = Math.floor(wall());
      for (const row of rows) await report('pod', { ...row, startedAt }).then(() => wait(90));
    };
    await start({ build: first });
    await start({ build: partial, starting: true }, { build: partial, stopping: true });
    await start({ build: partial, starting: true }, { build: first, starting: true }, { build: first });
    expect(await events()).toEqual([]);
    await start({ build: second, starting: true }, { build: second });
    expect(await events()).toMatchObject([{ build: second, previousBuild: first }]);
  });

  it('do not name a build as its own predecessor when a process loads a config class late', async () => {
    await report('pod', { build: 'b'.repeat(12) }).then(() => wait(90));
    const startedAt = Math.floor(wall());
    for (const each of ['a', 'b'])
      await report('pod', { build: each.repeat(12), startedAt }).then(() => wait(90));
    expect((await events()).filter(({ build, previousBuild }) => build === previousBuild)).toEqual([]);
  });

  it('bound the writes and rows of a fleet that flaps, crashes and changes builds for 20 minutes', async () => {
    for (let step = 0; step < 400; step++) {
      await report('pod', { build: `v${step}`, ...(step % 2 === 0 ? unhealthy : healthy) });
      await end(`crash-${step}`).then(() => wait(3));
    }
    await wait(360);
    const all = await kinds();
    const health = all.filter((kind) => kind !== 'build' && kind !== 'missing');
    expect(health.slice(0, 5)).toEqual(['unhealthy', 'recovered', 'unhealthy', 'recovered', 'flapping']);
    expect(health.at(-1)).toBe('recovered');
    expect(all.length).toBeLessThanOrEqual(24);
    expect((await kv.get(stateKey({ env, app })))?.version).toBeLessThanOrEqual(10 + 2 * 20 + all.length);
    expect(await missing()).toContain('crash-399');
  });

  it('begin within seconds when the write budget is spent', async () => {
    for (let step = 0; step < 12; step++) await end(`crash-${step}`).then(() => wait());
    expect(await missing()).toHaveLength(10);
    await report('pod', unhealthy).then(() => wait());
    expect(await kinds()).toEqual(['missing', 'unhealthy']);
  });

  it('replace the oldest ones of their app', async () => {
    const old = Array.from(
      { length: eventsMax },
      (_, at) => ({ kind: 'missing', at, lastAt: at, count: 1, instances: [] }) as const,
    );
    const puts = await centers[0].app.get(FleetEvents).writes({ env, app }, old, 0);
    for (let at = 0; at < puts.length; at += 100)
      await kv
        .txn()
        .do(...puts.slice(at, at + 100))
        .commit();
    await report('pod', unhealthy).then(() => wait());
    expect(await events({ until: 2 })).toMatchObject([{ at: 1 }]);
  });
});
