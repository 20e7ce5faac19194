import { createHmac } from 'node:crypto';
import { type CreateWebhook } from '@conclave/center-api';
import { op } from '@conclave/client';
import { auditKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { DefectLog } from '../../platform/runtime/runtime.js';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { WebhookReceiver } from '../../testing/webhook-receiver.js';
import { WebhookService } from './webhook.service.js';

// The store and the clock are simulated, and the HTTP requests are real.
let world: RolloutWorld;
beforeEach(async () => void (world = await RolloutWorld.open(0, 2)));
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

const service = () => world.any.center.app.get(WebhookService);
const delivery = async (name = 'ci') =>
  (await service().list(ann)).find((each) => each.name === name)?.delivery;
const eventually = <T>(read: () => T) =>
  expect.poll(() => world.conclave.settle().then(read), { interval: 5, timeout: 20_000 });
const hang = (): void => undefined;

async function subscribe(options: Partial<CreateWebhook> = {}) {
  const receiver = await WebhookReceiver.start();
  onTestFinished(() => receiver.close());
  const { secret } = await service().create(ann, { name: 'ci', url: receiver.url, ...options });
  await world.conclave.settle();
  return Object.assign(receiver, { secret });
}

/** Writes approval requests in one transaction, as a center whose clock shows `at`. */
async function request(ids: readonly string[], at: number, env = 'prod'): Promise<void> {
  const row = { version: 1, at, by: ann.actor, action: 'approval-requested', env, drafts: ['shop/billing'] };
  const puts = ids.map((subject) => op.put(auditKey(at, subject), JSON.stringify({ ...row, subject })));
  await world.store.kv
    .txn()
    .do(...puts)
    .commit();
}
const now = () => Math.floor(world.conclave.clock.wall());
const approvals = ({ messages }: WebhookReceiver) => messages.map(({ payload }) => payload.data.approvalId);

describe('webhook delivery', () => {
  it('signs each later release and rollback once, without values or comments', async () => {
    const receiver = await subscribe();
    await world.edit({ password: 'hunter2' }, [billing]);
    const { releases, rollbacks } = world.any.center;
    await world.whileTimePasses(
      releases.release(ann, { env: 'prod', documents: [billing], comment: 'hunter2' }),
    );
    await world.whileTimePasses(rollbacks.rollback(ann, billing));
    await eventually(delivery).toMatchObject({ state: 'ok', delivered: 2 });
    const data = (release: string) => ({
      env: 'prod',
      by: ann.actor,
      namespaces: [{ app: 'shop', namespace: 'billing', release }],
    });
    expect(receiver.messages.map(({ payload }) => payload)).toEqual([
      { type: 'release.published', timestamp: expect.any(String) as string, data: data('2') },
      { type: 'release.rolled_back', timestamp: expect.any(String) as string, data: data('3') },
    ]);
    for (const { headers, body } of receiver.messages) {
      const signed = [headers['webhook-id'], headers['webhook-timestamp'], body].join('.');
      const hmac = createHmac('sha256', Buffer.from(receiver.secret.slice(6), 'base64')).update(signed);
      expect(headers['webhook-signature']).toBe(`v1,${hmac.digest('base64')}`);
    }
  });

  it('notifies an app when values that it inherits change, without the name of the base', async () => {
    const { catalogue, drafts, releases } = world.any.center;
    const main = { env: 'prod', app: 'mail', namespace: 'main' };
    await catalogue.createApp(ann, { name: 'mail' });
    await catalogue.createNamespace(ann, 'mail', { name: 'main' });
    await drafts.save(ann, main, { content: 'version: 7\n', seen: '0', extends: ['shop/limits'] });
    await releases.release(ann, { env: 'prod', documents: [main] });
    const receiver = await subscribe({ apps: ['mail'], events: ['release.published'] });
    await world.release({ version: 2 }, [limits]);
    await world.release({ level: 'debug' }, [limits]);
    await world.release({ version: 8 }, [main]);
    await eventually(delivery).toMatchObject({ delivered: 2 });
    expect(receiver.messages.map(({ payload }) => payload.data)).toMatchObject([
      { namespaces: [], affected: [{ app: 'mail', namespace: 'main' }] },
      { namespaces: [{ app: 'mail' }] },
    ]);
    await world.conclave.advance('2s');
    const verdicts = await subscribe({ name: 'verdicts', apps: ['mail'], events: ['release.concluded'] });
    await world.edit({ level: 'info' }, [limits]);
    await releases.release(ann, { env: 'prod', documents: [limits] });
    await world.conclave.advance('1s');
    await eventually(async () => verdicts.messages).toHaveLength(1);
    expect(verdicts.messages[0]?.payload).toMatchObject({
      type: 'release.concluded',
      data: { verdict: 'untested', affected: [{ app: 'mail' }] },
    });
  });

  it('reports aborted and promoted rollouts, and applies the filters', async () => {
    await world.any.center.catalogue.createApp(ann, { name: 'mail' });
    await world.startInstance('pod-1');
    await world.conclave.advance('2s');
    const rollouts = await subscribe({
      envs: ['prod'],
      apps: ['shop'],
      events: ['rollout.aborted', 'rollout.promoted'],
    });
    const mail = await subscribe({ name: 'mail', apps: ['mail'] });
    const prod = await subscribe({ name: 'prod', envs: ['prod'], events: ['approval.requested'] });
    await request(['dev'], now(), 'dev');
    await request(['prod'], now());
    const aborted = await world.rollOut({ steps: ['1'] });
    await world.any.rollouts.abort(ann, aborted);
    const promoted = await world.rollOut({ steps: ['1'] });
    await world.whileTimePasses(world.any.rollouts.promote(ann, promoted));
    const namespaces = [billing, limits].map(({ app, namespace }) => ({ app, namespace }));
    await eventually(() => rollouts.messages.map(({ payload }) => payload)).toMatchObject([
      {
        type: 'rollout.aborted',
        data: { rolloutId: aborted.id, reason: expect.any(String) as string, namespaces },
      },
      { type: 'rollout.promoted', data: { rolloutId: promoted.id, namespaces } },
    ]);
    await eventually(() => approvals(prod)).toEqual(['prod']);
    expect(mail.messages).toEqual([]);
  });

  it('counts the events that wait behind a failing one, without those that its filter excludes', async () => {
    const receiver = await subscribe({ envs: ['prod'] });
    const waiting = async () => (await service().list(ann, { countsWaiting: true }))[0]?.delivery.waiting;
    await request(['delivered'], now());
    await eventually(delivery).toMatchObject({ delivered: 1 });
    expect(await waiting()).toBeUndefined();
    receiver.response = 500;
    await request(['first', 'second'], now());
    await eventually(waiting).toEqual({ count: 2, hasMore: false });
    await request(['elsewhere'], now(), 'dev');
    await request(['third'], now());
    expect(await waiting()).toEqual({ count: 3, hasMore: false });
    for (const batch of ['x', 'y'])
      await request(
        Array.from({ length: 100 }, (_, at) => batch + at),
        now(),
      );
    expect(await waiting()).toMatchObject({ hasMore: true });
  });

  it.each(['seconds', 'a date'])('waits for a Retry-After with %s', async (kind) => {
    const receiver = await subscribe();
    const header = kind === 'seconds' ? '20' : new Date(now() + 20_000).toUTCString();
    receiver.response = (response) => void response.writeHead(429, { 'retry-after': header }).end();
    await request(['first'], now());
    await eventually(delivery).toMatchObject({ state: 'retrying' });
    expect((await delivery())?.nextAttemptAt).toBeGreaterThan(now() + 18_000);
    receiver.response = 200;
    await world.conclave.advance('21s');
    await eventually(delivery).toMatchObject({ state: 'ok', delivered: 1 });
  });

  it('sends nothing after a 410 until a test succeeds, and logs that once', async () => {
    const lines: string[] = [];
    for (const { center } of world.centers) center.app.get(DefectLog).warn = (line) => void lines.push(line);
    const receiver = await subscribe();
    receiver.response = 410;
    await request(['a', 'b', 'c'], now());
    await eventually(delivery).toMatchObject({ state: 'failed', dropped: 3, isStopped: true });
    expect(lines).toEqual([expect.stringContaining('webhook ci failed (HTTP 410)')]);
    receiver.response = 200;
    await service().test(ann, 'ci');
    expect(await delivery()).not.toHaveProperty('isStopped');
    await world.conclave.settle();
    await request(['d'], now());
    await eventually(() => approvals(receiver)).toEqual(['a', undefined, 'd']);
  });

  it('retries with the same ID, in revision order, while other receivers continue', async () => {
    const slow = await subscribe();
    const fast = await subscribe({ name: 'fast' });
    slow.response = hang;
    await request(['first'], now());
    await request(['behind'], now() - 60_000);
    await eventually(() => delivery('fast')).toMatchObject({ delivered: 2 });
    await eventually(() => slow.ids.length).toBe(1);
    await world.conclave.advance('10s');
    await eventually(delivery).toMatchObject({ state: 'retrying', lastAttempt: { error: 'timeout' } });
    slow.response = 200;
    await world.conclave.advance('5s');
    await eventually(delivery).toMatchObject({ state: 'ok', delivered: 2 });
    expect([approvals(slow), approvals(fast)]).toEqual([
      ['first', 'first', 'behind'],
      ['first', 'behind'],
    ]);
    expect(slow.ids[1]).toBe(slow.ids[0]);
    expect(slow.ids[2]).not.toBe(slow.ids[0]);
  });

  it('continues within a transaction after the driver stops, across pages and a compaction', async () => {
    const receiver = await subscribe({ envs: ['prod'] });
    receiver.response = (response) => void (receiver.ids.length === 2 || response.end());
    await request(['a', 'b', 'c'], now());
    await eventually(() => approvals(receiver)).toEqual(['a', 'b']);
    for (const { center } of world.centers.splice(0)) await center.close();
    const others = Array.from({ length: 98 }, (_, at) => `other-${at}`);
    for (const offset of [1, 2]) await request(others, now() + offset, 'dev');
    // The first page of 200 entries ends after `d`.
    await request(['d', 'e', 'f'], now() - 2);
    await request(['g'], now() - 3);
    await world.store.kv.compact((await world.store.kv.put('unrelated', '')).revision);
    await world.startCenter();
    await eventually(delivery).toMatchObject({ delivered: 7 });
    expect(approvals(receiver)).toEqual([...'abbcdefg']);
    expect(receiver.ids[2]).toBe(receiver.ids[1]);
  });

  it('loses nothing that leaves the shared buffer during a retry', async () => {
    const receiver = await subscribe({ envs: ['prod'] });
    receiver.response = 500;
    await request(['a'], now());
    await eventually(delivery).toMatchObject({ state: 'retrying' });
    await request(['b'], now());
    const others = Array.from({ length: 100 }, (_, at) => `other-${at}`);
    for (let offset = 1; offset <= 11; offset += 1) await request(others, now() + offset, 'dev');
    await request(['c'], now());
    receiver.response = 200;
    // A delivered test ends the backoff.
    await service().test(ann, 'ci');
    await eventually(() => approvals(receiver)).toEqual(['a', undefined, 'a', 'b', 'c']);
  });

  it('drops an old event after its last retry, and recovers with a test', async () => {
    const receiver = await subscribe();
    receiver.response = 500;
    await request(['old'], now() - 86_400_000);
    for (const delayMs of [5_000, 30_000]) {
      await eventually(delivery).toMatchObject({ state: 'retrying', nextAttemptAt: now() + delayMs });
      await world.conclave.advance(`${delayMs}ms`);
    }
    await eventually(delivery).toMatchObject({ state: 'failed', dropped: 1, lastAttempt: { status: 500 } });
    receiver.response = 200;
    await service().test(ann, 'ci');
    expect(await delivery()).toMatchObject({ state: 'ok', dropped: 1 });
  });

  it('follows no redirect, and does not wait for a response body', async () => {
    const receiver = await subscribe();
    receiver.response = (response) => void response.writeHead(307, { location: receiver.url }).end();
    expect(await service().test(ann, 'ci')).toEqual({ at: now(), delivered: false, status: 307 });
    receiver.response = (response) => void response.write('an endless body');
    expect(await service().test(ann, 'ci')).toEqual({ at: now(), delivered: true, status: 200 });
    receiver.response = (response) => void response.destroy();
    expect(await service().test(ann, 'ci')).toEqual({ at: now(), delivered: false, error: 'ECONNRESET' });
    expect(receiver.messages).toHaveLength(3);
  });
});

describe('webhook management', () => {
  it('is for root only, audited, and shows the secret once', async () => {
    const { url, secret } = await subscribe();
    const admin = userWith('bob', 'config:admin:*/*/*');
    const denied = [
      service().list(admin),
      service().create(admin, { name: 'other', url }),
      service().test(admin, 'ci'),
      service().delete(admin, 'missing'),
    ];
    await Promise.all(denied.map((call) => expect(call).rejects.toMatchObject({ code: 'forbidden' })));
    await service().test(ann, 'ci');
    expect(JSON.stringify(await service().list(ann))).not.toContain(secret);
    await service().delete(ann, 'ci');
    const { entries } = await world.store.kv.range('/conclave/', { prefix: true });
    const stored = entries.map(({ key, text }) => key + text).join('\n');
    expect(stored.match(/webhook-[a-z]+/g)?.sort()).toEqual([
      'webhook-created',
      'webhook-deleted',
      'webhook-tested',
    ]);
    for (const hidden of [secret, '/hook']) expect(stored).not.toContain(hidden);
  });

  it('rejects bad input', async () => {
    const { url } = await subscribe();
    const create = (options: Partial<CreateWebhook>) =>
      service().create(ann, { name: 'new', url, ...options });
    await expect(create({ name: 'ci' })).rejects.toMatchObject({ code: 'already-exists' });
    await expect(create({ name: 'a/b' })).rejects.toThrow('is not a name');
    await expect(create({ url: 'no url' })).rejects.toMatchObject({ field: 'url' });
    await expect(create({ envs: ['prd'] })).rejects.toMatchObject({ field: 'envs' });
    await expect(create({ apps: ['shp'] })).rejects.toMatchObject({ field: 'apps' });
    await expect(service().test(ann, 'new')).rejects.toMatchObject({ code: 'not-found' });
    await expect(service().delete(ann, 'new')).rejects.toMatchObject({ code: 'not-found' });
  });

  it('does not send the backlog of a deleted webhook to a new one with its name', async () => {
    const old = await subscribe();
    old.response = 500;
    await request(['a'], now());
    await eventually(delivery).toMatchObject({ state: 'retrying' });
    await service().delete(ann, 'ci');
    const receiver = await subscribe();
    await world.conclave.advance('1m');
    await request(['b'], now());
    await eventually(delivery).toMatchObject({ delivered: 1 });
    expect([approvals(old), approvals(receiver)]).toEqual([['a'], ['b']]);
  });
});
