import { CenterError, type NamespaceName, runningVersion } from '@conclave/center-api';
import { configClass, type ConclaveClient, type ConfigRef } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { interceptWrites } from '../../testing/intercepted-writes.js';
import { openTestCenter, person, type TestCenter } from '../../testing/test-center.js';
import { TimelineService } from '../timeline/timeline.service.js';

const ann = person('Ann');
const li = person('Li');
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };
const pod = { env: 'prod', app: 'shop', instance: 'pod-1' };

interface Retries {
  readonly max: number;
}
const Retries = configClass<Retries>({
  name: 'Retries',
  namespace: 'billing',
  properties: { max: { default: 1 } },
  validate: ({ max }) =>
    typeof max === 'number' && max <= 10
      ? { value: { max } }
      : { violations: ['must not be greater than 10'] },
});

let conclave: FakeConclave;
let client: ConclaveClient;
let center: TestCenter;
let refs: readonly ConfigRef<Retries>[];
const clients: ConclaveClient[] = [];

async function newCenter() {
  const own = conclave.client();
  clients.push(own);
  const { clock } = conclave;
  const made = await openTestCenter(own, { wall: () => clock.wall(), clock });
  return { client: own, center: made };
}

async function instance(instanceId: string, app = 'shop'): Promise<ConfigRef<Retries>> {
  const own = conclave.client({ config: { app, env: 'prod', instanceId, report: true, environment: {} } });
  clients.push(own);
  own.config.document$('shop/limits').subscribe();
  return own.config.ref(Retries);
}

async function released(name: NamespaceName, content: string): Promise<void> {
  const { draft } = await center.drafts.read(ann, name);
  await center.drafts.save(ann, name, { content, seen: draft?.revision ?? '0' });
  await center.releases.release(ann, { env: name.env, documents: [name] });
}

beforeEach(async () => {
  conclave = fakeConclave();
  ({ client, center } = await newCenter());
  await center.catalogue.createEnv(ann, { name: 'prod', isProduction: true });
  await center.catalogue.createApp(ann, { name: 'shop' });
  for (const name of ['billing', 'limits']) await center.catalogue.createNamespace(ann, 'shop', { name });
  await released(billing, 'max: 3\n');
  await released(limits, 'a: 1\n');
  refs = [await instance('pod-1'), await instance('pod-2')];
  await conclave.advance('2s');
});
afterEach(async () => {
  await center.close();
  await Promise.all(clients.splice(0).map((each) => each.close()));
});

const running = (): readonly number[] => refs.map(({ value }) => value.max);
const drafted = (max: number) => center.drafts.edit(ann, billing, { set: { max } });
const trials = () => center.trials.list(ann, 'prod');
/** Verdicts are audited at any time after their release. */
const activity = async () =>
  (await center.activity.list(ann, 'prod')).filter(({ action }) => action !== 'release-concluded');
const lastDone = async () => (await activity())[0];

describe('a trial', () => {
  it('runs on one instance, reports its state, and can be ended', async () => {
    await drafted(5);
    const trial = await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('1s');
    expect(running()).toEqual([5, 3]);
    expect(await trials()).toMatchObject([
      { id: trial.id, by: ann.actor, documents: [{ state: 'applied' }] },
    ]);
    expect(await lastDone()).toMatchObject({ action: 'trial-started', instance: 'pod-1', by: ann.actor });
    await center.trials.takeBack(li, 'prod', trial.id);
    await conclave.advance('1s');
    expect(running()).toEqual([3, 3]);
    expect(await trials()).toEqual([]);
    const ended = { action: 'trial-ended', reason: 'taken-back', instance: 'pod-1', by: li.actor };
    expect(await lastDone()).toMatchObject(ended);
    await expect(center.trials.takeBack(li, 'prod', trial.id)).rejects.toThrow(/already ended/);
  });

  it('names what has succeeded, for the tried revision only', async () => {
    clients[1]!.config.onChange(refs[0]!, () => undefined);
    await drafted(5);
    await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('2s');
    const tried = async () => (await trials())[0]?.documents[0];
    expect(await tried()).toMatchObject({ state: 'applied', checks: { handler: 1 } });
    expect(await tried()).not.toHaveProperty('isOutdated');
    await drafted(50);
    await conclave.advance('1s');
    expect(await tried()).toMatchObject({ state: 'applied', isOutdated: true });
  });

  it("is in its app's timeline", async () => {
    await drafted(5);
    const trial = await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('1s');
    await center.trials.takeBack(li, 'prod', trial.id);
    const { rows } = await center.app.get(TimelineService).read(ann, pod);
    const actions = rows.flatMap((row) => (row.kind === 'action' ? row.entry.action : []));
    expect(actions).toEqual(['trial-ended', 'trial-started']);
  });

  it('shows why the instance refuses it', async () => {
    await drafted(50);
    await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('1s');
    expect(running()).toEqual([3, 3]);
    const [rejecting] = await center.instances.list(ann, 'prod');
    expect(runningVersion(rejecting!.namespaces.find(({ state }) => state === 'rejected')!)).toBe('1');
    const [trial] = await trials();
    expect(trial?.documents).toMatchObject([
      { state: 'rejected', error: expect.stringMatching(/greater than 10/) as string },
    ]);
  });

  it('of several namespaces ends as a whole when one of them is released', async () => {
    await drafted(5);
    await center.drafts.edit(ann, limits, { set: { a: 2 } });
    await center.trials.start(ann, { ...pod, documents: [billing, limits] });
    await conclave.advance('1s');
    const [first] = (await client.kv.range('/conclave/config/prod/shop/billing/gray/', { prefix: true }))
      .entries;
    const [second] = (await client.kv.range('/conclave/config/prod/shop/limits/gray/', { prefix: true }))
      .entries;
    expect(first?.modRevision).toBe(second?.modRevision);
    await center.releases.release(li, { env: 'prod', documents: [billing] });
    await conclave.advance('2s');
    expect(running()).toEqual([5, 5]);
    expect(await center.instances.progress(ann, billing)).toMatchObject({ release: '2', applied: 2 });
    expect(await trials()).toEqual([]);
    expect(
      (await client.kv.range('/conclave/config/prod/shop/limits/gray/', { prefix: true })).entries,
    ).toEqual([]);
    // Both entries have the same time.
    const done = (await activity()).slice(0, 2).map(({ action }) => action);
    expect(done.sort()).toEqual(['released', 'trial-ended']);
  });

  it('ends by itself after ten minutes', async () => {
    await drafted(5);
    await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('590s');
    expect(running()).toEqual([5, 3]);
    await conclave.advance('11s');
    expect(running()).toEqual([3, 3]);
    expect(await lastDone()).toMatchObject({ action: 'trial-ended', reason: 'time-over' });
  });

  it('ends with the center that renews it, and another center records that once', async () => {
    await drafted(5);
    const gone = await newCenter();
    await conclave.settle();
    await gone.center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('1s');
    expect(running()).toEqual([5, 3]);
    const { entries } = await client.kv.range('/conclave/config/prod/shop/billing/gray/', { prefix: true });
    await gone.center.close();
    await conclave.expireLease(entries[0]!.lease);
    await conclave.advance('1s');
    expect(running()).toEqual([3, 3]);
    const ended = (await center.activity.list(ann, 'prod')).filter(({ action }) => action === 'trial-ended');
    expect(ended).toMatchObject([{ reason: 'lost', by: { kind: 'program' } }]);
  });

  it('replaces an earlier trial of the same user, but not of others', async () => {
    await drafted(5);
    await center.trials.start(ann, { ...pod, documents: [billing] });
    await drafted(6);
    const theirs = center.trials.start(li, { ...pod, documents: [billing] });
    await expect(theirs).rejects.toThrow(/Ann has a trial of shop\/billing on pod-1; nothing was changed/);
    await center.trials.start(ann, { ...pod, documents: [billing] });
    await conclave.advance('1s');
    expect(running()).toEqual([6, 3]);
    expect(await trials()).toHaveLength(1);
    await center.trials.start(li, { ...pod, instance: 'pod-2', documents: [billing] });
    await conclave.advance('15s');
    expect(running()).toEqual([6, 6]);
  });

  it('of a document that is too large for one transaction is stored under its lease as a whole', async () => {
    const large = `max: 4\ntext: "${'\\"'.repeat(250_000)}"\n`;
    await center.drafts.save(ann, billing, { content: large, seen: '0' });
    await center.drafts.save(ann, limits, { content: large, seen: '0' });
    const trial = await center.trials.start(ann, { ...pod, documents: [billing, limits] });
    await conclave.advance('1s');
    expect(running()).toEqual([4, 3]);
    await center.trials.takeBack(ann, 'prod', trial.id);
    await conclave.advance('1s');
    expect(running()).toEqual([3, 3]);
    expect((await client.kv.range('/conclave/releases/', { prefix: true })).entries).toHaveLength(2);
  });

  it('of large documents leaves a concurrent release with the same number intact', async () => {
    const large = `max: 4\ntext: "${'\\"'.repeat(250_000)}"\n`;
    for (const name of [billing, limits]) await center.drafts.save(ann, name, { content: large, seen: '0' });
    const other = await newCenter();
    await conclave.settle();
    let releasing: Promise<unknown> | undefined;
    interceptWrites(client, async (send) => {
      await (releasing ??= other.center.releases.release(li, { env: 'prod', documents: [billing] }));
      return send();
    });
    const starting = center.trials.start(ann, { ...pod, documents: [billing, limits] });
    const rejected = expect(starting).rejects.toThrow(/no changes to try/);
    await conclave.advance('5s');
    await rejected;
    await other.center.close();
    expect(await center.history.releases(ann, billing)).toMatchObject([
      { release: '2', releasedBy: li.actor },
      { release: '1' },
    ]);
    const started = await instance('pod-3');
    expect(started.value.max).toBe(4);
  });

  it('is refused for drafts that the instance does not use', async () => {
    const start = (more: object) => center.trials.start(ann, { ...pod, documents: [billing], ...more });
    await expect(start({})).rejects.toThrow(/no changes to try/);
    await drafted(5);
    await expect(start({ instance: 'pod-9' })).rejects.toThrow(/no instance 'pod-9' of shop runs/);
    await expect(start({ documents: [] })).rejects.toBeInstanceOf(CenterError);
    await center.catalogue.createNamespace(ann, 'shop', { name: 'mail' });
    const mail = { ...billing, namespace: 'mail' };
    await center.drafts.edit(ann, mail, { set: { a: 1 } });
    await expect(start({ documents: [mail] })).rejects.toThrow(
      /reads none of these namespaces; it reads shop/,
    );
  });
});
