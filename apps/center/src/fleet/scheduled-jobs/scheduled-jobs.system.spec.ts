import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { centerPrefixes, decodeAudit, type JobEntry, type JobRecord, jobRows } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { chatLines } from '../../activity/webhook/chat-text.js';
import { filtered, payloadOf } from '../../activity/webhook/payload.js';
import { StateSamples } from '../../application/metrics/state-samples.js';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { TimelineService } from '../../release/timeline/timeline.service.js';
import { jobRecord, jobRun } from '../../testing/job-records.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';
import { episodesRoot } from './episode-rows.js';
import { scopesWith } from './schedule-scopes.js';
import { ScheduledJobService } from './scheduled-job.service.js';

const root = person('Ann');
const env = 'prod';
const viewer = userWith('vera', 'config:viewer:prod/shop/*');
const releaser = userWith('rita', 'config:releaser:prod/shop/*');
const shop = '/conclave/scopes/prod/shop/schedules/';
const blog = '/conclave/scopes/prod/blog/schedules/';
const id = `${shop}invoices`;
const dayMs = 86_400_000;

let fake: FakeConclave;
let store: ConclaveClient;
let centers: TestCenter[];
let jobs: ScheduledJobService;

const now = (): number => Math.floor(fake.clock.wall());
const put = (job: string, fields: Partial<JobRecord> = {}) =>
  store.kv.put(jobRows.record.key(`${job}/`), jobRecord(now(), fields));
const failing = (): Partial<JobRecord> => ({ entries: [jobRun('failed', now())] });
const keysIn = async (prefix: string) =>
  (await store.kv.range(prefix, { prefix: true })).entries.map(({ key }) => key);
const revision = async () => (await store.kv.range('any')).revision;

async function addCenter(): Promise<void> {
  centers.push(await openTestCenter(store, { wall: () => fake.clock.wall(), clock: fake.clock }));
}

async function auditTexts(): Promise<readonly string[]> {
  const { entries } = await store.kv.range(centerPrefixes.audit, { prefix: true });
  return entries.map(({ text }) => text).filter((text) => decodeAudit(text).action.startsWith('job-'));
}

async function events(): Promise<readonly string[]> {
  const rows = (await auditTexts()).map(decodeAudit);
  return rows.map(
    ({ action, reason, app, subject, detail }) => `${reason ?? action} ${app}/${subject} ${detail}`,
  );
}

beforeEach(async () => {
  fake = fakeConclave();
  store = fake.client();
  centers = [];
  await addCenter();
  jobs = centers[0]!.app.get(ScheduledJobService);
  await centers[0]!.catalogue.createEnv(root, { name: env, isProduction: true });
  for (const name of ['shop', 'blog']) await centers[0]!.catalogue.createApp(root, { name });
});
afterEach(async () => {
  await Promise.all(centers.map((center) => center.close()));
  await store.close();
});

describe('the list', () => {
  it('has the jobs of the scopes that the caller can view, whatever their records claim', async () => {
    await put(id);
    await put(`${blog}feed`, { app: 'shop', env, ...failing() });
    await put('schedules/wide', { app: 'shop', env, ...failing() });
    await store.kv.put(`${shop}claims-only/2026-01-01T00:00:00.000Z`, '');
    expect(await jobs.list(viewer, { env, limit: 1 })).toMatchObject({ total: 1, items: [{ id }] });
    expect((await jobs.list(viewer, { env, problems: true })).total).toBe(0);
    expect((await jobs.list(root, { env, problems: true })).total).toBe(2);
    await expect(jobs.get(viewer, `${blog}feed`)).rejects.toMatchObject({ code: 'forbidden' });
    await fake.advance('15s');
    expect((await events()).toSorted()).toEqual(['failed blog/feed 1', 'failed undefined/wide 1']);
    const { rows } = await centers[0]!.app.get(TimelineService).read(viewer, { env, app: 'shop' });
    expect(rows).toEqual([]);
  });

  it('marks malformed and newer records, which can be removed', async () => {
    await put(id);
    for (const [name, text] of Object.entries({ a: '{', b: '{"version":99}', c: '[]', d: '' }))
      await store.kv.put(`${shop}${name}/record`, text);
    await jobs.remove(releaser, `${shop}a`);
    const { items } = await jobs.list(viewer, { env });
    expect(items.map(({ isUnreadable }) => isUnreadable)).toEqual([true, true, true, undefined]);
  });

  it('shows a run as lost once its instance is gone, although the record is unchanged', async () => {
    const run = jobRun('running', now());
    await store.kv.put(jobRows.active.key(`${id}/`, run.id), 'pod-1');
    await put(id, { entries: [run] });
    expect(await jobs.get(viewer, id)).toMatchObject({ runs: [{ state: 'running' }] });
    await store.kv.delete(jobRows.active.key(`${id}/`, run.id));
    expect(await jobs.get(viewer, id)).toMatchObject({
      runs: [{ state: 'lost' }],
      problem: { kind: 'lost' },
    });
  });
});

describe('run now', () => {
  it('needs a releaser, is audited, is pending once, and expires', async () => {
    await put(id);
    await expect(jobs.run(viewer, id)).rejects.toMatchObject({ code: 'forbidden' });
    await expect(jobs.remove(viewer, id)).rejects.toMatchObject({ code: 'forbidden' });
    await expect(jobs.run(releaser, `${shop}typo`)).rejects.toMatchObject({ code: 'not-found' });
    const request = await jobs.run(releaser, id);
    await expect(jobs.run(releaser, id)).rejects.toMatchObject({ code: 'conflict' });
    expect((await jobs.get(viewer, id)).request).toEqual({ ...request, by: 'rita' });
    expect(await events()).toEqual([`job-run-requested shop/invoices ${request.id}`]);
    await fake.advance('32s');
    expect((await jobs.get(viewer, id)).request).toBeUndefined();
  });
});

describe('the monitor', () => {
  it('reports an overdue job once with three centers and no instance, everywhere', async () => {
    await addCenter();
    await addCenter();
    const nextAt = now();
    await put(id, { nextAt });
    await fake.advance('3m');
    await put(id, { entries: [{ state: 'missed', at: nextAt }] });
    await fake.advance('15s');
    expect(await events()).toEqual(['overdue shop/invoices 1']);

    const { app } = centers[2]!;
    const { rows } = await app.get(TimelineService).read(viewer, { env, app: 'shop' });
    expect(rows).toMatchObject([{ kind: 'jobs', event: { kind: 'overdue', names: ['invoices'] } }]);
    const samples = (await new StateSamples(app).schedules())!.filter(({ value }) => value > 0);
    expect(samples).toMatchObject([
      { name: 'conclave_center_scheduled_jobs', labels: { state: 'missed', production: 'true' }, value: 1 },
    ]);
    const payload = payloadOf((await auditTexts())[0]!)!;
    const sentTo = (apps: string[]) => filtered(payload, { envs: [], apps, events: [] }, vi.fn());
    expect(await sentTo(['blog'])).toBeUndefined();
    expect(await sentTo(['shop'])).toMatchObject({ type: 'job.unhealthy', data: { env, reason: 'overdue' } });
    expect(chatLines(payload).slice(1, 3)).toEqual(['shop/invoices', 'Reason: overdue']);
  });

  it('has one episode for a job that fails every other run, and another after a recovery', async () => {
    const entries: JobEntry[] = [];
    const run = async (...states: JobEntry['state'][]): Promise<void> => {
      entries.push(...states.map((state, at) => jobRun(state, now() + at)));
      await put(id, { entries });
      await fake.advance('2m');
    };
    // No check sees the failure as the last outcome.
    for (let count = 0; count < 7; count += 1) await run('failed', 'succeeded');
    expect(await events()).toEqual(['failed shop/invoices 1']);
    await fake.advance('10m');
    await run('succeeded');
    await run('failed');
    expect((await events()).map((text) => text.split(' ')[0])).toEqual(['failed', 'job-recovered', 'failed']);
  });

  it('writes nothing for 1,000 successful jobs, and one event when all become overdue', async () => {
    const names = Array.from({ length: 1_000 }, (_, at) => `${shop}job-${1_000 + at}`);
    for (const name of names) await put(name, { nextAt: now(), entries: [jobRun('succeeded', now())] });
    const before = await revision();
    await fake.advance('75s');
    expect(await revision()).toBe(before);
    await fake.advance('1m');
    expect(await events()).toEqual(['overdue shop/job-1000 1000']);
    expect(await revision()).toBe(before + 1n);
  });

  it("limits a scope's events, merges the rest, and delays no other scope", async () => {
    for (let count = 0; count < 20; count += 1) {
      await put(`${shop}job-${count}`, failing());
      await fake.advance('15s');
    }
    await put(`${blog}feed`, failing());
    await fake.advance('15s');
    expect(await events()).toContain('failed blog/feed 1');
    await fake.advance('1m');
    const counts = (await events())
      .filter((text) => text.includes('shop/'))
      .map((text) => text.split(' ')[2]);
    expect(counts.length).toBeLessThanOrEqual(16);
    expect(counts.reduce((sum, count) => sum + Number(count), 0)).toBe(20);
  });

  it('finds scopes without reading their locks', async () => {
    for (let count = 0; count < 1_000; count += 1)
      for (const app of ['blog', 'shop'])
        await store.kv.put(`/conclave/scopes/prod/${app}/locks/${count}/1`, '');
    await put(id);
    const range = vi.fn(store.kv.range.bind(store.kv));
    const scopes = await scopesWith({ kv: { range } } as never, 'schedules', '/conclave/scopes/');
    expect(scopes).toEqual([{ kind: 'app', env, app: 'shop' }]);
    expect(range).toHaveBeenCalledTimes(3);
  });
});

describe('a record', () => {
  it('expires with its mark 30 days after its last write and its next time', async () => {
    await put(id, failing());
    await fake.advance('15s');
    const old = now() - 30 * dayMs;
    await put(id, { seenAt: old, nextAt: old });
    await put(`${shop}yearly`, { seenAt: old });
    await fake.advance('15s');
    expect(await keysIn(shop)).toEqual([`${shop}yearly/record`]);
    expect(await keysIn(episodesRoot)).toEqual([`${episodesRoot}prod/shop/log`]);
  });

  it.each([
    [{ kind: 'app', app: 'shop' }, [`${blog}feed/record`, `${id}/claim`], 2],
    [{ kind: 'env', env }, [`${id}/claim`], 0],
  ] as const)('is deleted by the purge of %j', async (object, left, episodeRowsLeft) => {
    for (const job of [id, `${blog}feed`]) await put(job, failing());
    await store.kv.put(`${id}/claim`, '');
    await fake.advance('15s');
    const deletions = centers[0]!.app.get(DeletionService);
    await deletions.delete(root, object);
    await deletions.purge(root, object);
    await fake.advance('15s');
    expect(await keysIn('/conclave/scopes/')).toEqual(left);
    expect(await keysIn(episodesRoot)).toHaveLength(episodeRowsLeft);
  });
});
