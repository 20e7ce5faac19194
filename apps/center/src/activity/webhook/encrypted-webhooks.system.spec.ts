import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type CreateWebhook } from '@conclave/center-api';
import { auditKey } from '@conclave/config-model';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { KeyringService } from '../../editing/secret/keyring.service.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';
import { type TestCenter } from '../../testing/test-center.js';
import { WebhookReceiver } from '../../testing/webhook-receiver.js';
import { ChatPacer } from './chat-pacer.js';
import { signatureHeaders } from './signature.js';
import { WebhookService } from './webhook.service.js';

let world: SecretWorld;
let receiver: WebhookReceiver;
beforeEach(async () => {
  [world, receiver] = await Promise.all([SecretWorld.open(), WebhookReceiver.start()]);
  followSimulatedClock(world.center);
});
afterEach(async () => {
  receiver.close();
  await world.close();
});

const service = () => world.center.app.get(WebhookService);
const create = (options: Partial<CreateWebhook>) =>
  service().create(root, {
    name: 'chat',
    url: `${receiver.url}?key=hunter1`,
    events: ['release.published'],
    ...options,
  });
const now = () => Math.floor(world.conclave.clock.wall());
const sendTest = (name = 'chat') => service().test(root, name);
const delivery = () =>
  expect.poll(
    async () => {
      await world.conclave.settle();
      return (await service().list(root))[0].delivery;
    },
    { interval: 5, timeout: 20_000 },
  );

function followSimulatedClock({ app }: TestCenter): void {
  const { clock } = world.conclave;
  Object.assign(app.get(CenterClock), {
    wall: now,
    setTimer: clock.setTimer.bind(clock),
  });
}

function respond(body: string): void {
  receiver.response = (response) => void response.end(body);
}

async function release(): Promise<void> {
  await world.save(billing, 'max: 1\n');
  await world.release(billing);
}

it('stores and shows no credential, and still sends them after a rewrap', async () => {
  const { secret } = await create({ name: 'ci', authorization: 'Bearer hunter2' });
  const chat = await create({ kind: 'feishu', signingSecret: 'hunter3' });
  expect(chat).toMatchObject({ kind: 'feishu', url: new URL(receiver.url).origin, secret: '' });
  const visible = JSON.stringify([chat, await service().list(root), await world.stored('/conclave/')]);
  expect(visible).not.toMatch(/hunter|whsec_/);

  const keyring = world.center.app.get(KeyringService);
  expect((await keyring.status(root)).needed).toHaveLength(1);
  const next = world.addMasterKey();
  await keyring.rewrap(root, {});
  writeFileSync(world.keyring, next);
  const { at } = await sendTest('ci');
  const [{ headers, body, url }] = receiver.messages;
  const signature = signatureHeaders(secret, { id: String(headers['webhook-id']), body }, at);
  expect(headers).toMatchObject({ authorization: 'Bearer hunter2', ...signature });
  expect(url).toBe('/hook?key=hunter1');
});

it('retries an error in a 200, and accepts no oversized or incomplete response', async () => {
  await create({ kind: 'wecom' });
  respond('{"errcode":45009,"errmsg":"limit for hunter1"}');
  await release();
  await delivery().toMatchObject({ state: 'retrying', lastAttempt: { status: 200, serviceCode: 45_009 } });
  expect(await world.stored('/conclave/')).not.toContain('hunter');
  receiver.response = (response) => void response.write(' '.repeat(20_000));
  expect(await sendTest()).toMatchObject({ delivered: false, error: 'unexpected-response' });
  receiver.response = (response) => void response.write('{"errcode":0}', () => response.destroy());
  expect(await sendTest()).toMatchObject({ delivered: false, error: 'ECONNRESET' });
  respond('{"errcode":0}');
  await sendTest();
  await delivery().toMatchObject({ state: 'ok', delivered: 1, dropped: 0 });
  expect(await world.stored('/conclave/webhooks/')).toContain('"version":2');
});

it('keeps events while the keyring is missing, which a version 1 row does not need', async () => {
  await create({ kind: 'slack' });
  const keys = readFileSync(world.keyring);
  rmSync(world.keyring);
  await release();
  await delivery().toMatchObject({ state: 'retrying', lastAttempt: { error: 'no-master-key' } });
  await expect(create({ name: 'other', kind: 'teams' })).rejects.toMatchObject({ reason: 'no-master-key' });
  await create({ name: 'plain' });
  expect(await world.stored('/conclave/webhooks/plain')).toContain('"version":1');
  writeFileSync(world.keyring, keys);
  await sendTest();
  await delivery().toMatchObject({ state: 'ok', delivered: 1 });
});

it('cannot use credentials under another name, or after their key was deleted', async () => {
  await create({ kind: 'slack' });
  const { kv } = world.client;
  const { text } = (await kv.get('/conclave/webhooks/chat'))!;
  await kv.put('/conclave/webhooks/copy', text.replace('"chat"', '"copy"'));
  expect(await sendTest('copy')).toMatchObject({ error: 'unreadable-credentials' });
  await kv.delete('/conclave/meta/keys/_webhooks');
  expect(await sendTest()).toMatchObject({ error: 'unreadable-credentials' });
  await service().delete(root, 'chat');
  await create({ kind: 'slack' });
  expect(await sendTest()).toMatchObject({ delivered: true });
});

it('paces the webhooks of one bot together, also across a failover', async () => {
  respond('{"errcode":0}');
  for (const [name, bot] of Object.entries({ chat: 'a', twin: 'a', other: 'b' }))
    await create({ name, kind: 'wecom', url: `${receiver.url}?${bot}`, events: [] });
  const delivered = () =>
    expect.poll(
      async () => {
        await world.conclave.settle();
        const [chat, other, twin] = (await service().list(root)).map((each) => each.delivery.delivered);
        return { a: chat + twin, b: other };
      },
      { interval: 5, timeout: 20_000 },
    );
  const request = (subject: string) => {
    const row = { version: 1, at: now(), by: root.actor, action: 'approval-requested', env: 'prod', subject };
    return world.client.kv.put(
      auditKey(now(), subject),
      JSON.stringify({ ...row, drafts: ['shop/billing'] }),
    );
  };
  const startedAt = now();
  for (let count = 0; count < 18; count += 1) await request(`first-${count}`);
  await delivered().toEqual({ a: 18, b: 18 });

  const next = await world.openCenter(world.keyring);
  followSimulatedClock(next);
  const claims = vi.spyOn(ChatPacer.prototype, 'claim');
  onTestFinished(() => claims.mockRestore());
  await world.center.close();
  world.center = next;
  await service().delete(root, 'twin');
  await request('last');
  // The clock must not pass the window before the new driver has decided to wait.
  const decided = () =>
    claims.mock.settledResults.filter((_, at) => claims.mock.calls[at][0].name === 'other');
  await expect
    .poll(() => world.conclave.advance('10ms').then(decided), { interval: 5, timeout: 20_000 })
    .toMatchObject([{ type: 'fulfilled' }]);
  await world.conclave.advance(`${startedAt + 62_500 - now()}ms`);
  const other = async () => (await world.conclave.settle().then(() => service().list(root)))[1].delivery;
  await expect.poll(other, { interval: 5, timeout: 20_000 }).toMatchObject({ delivered: 19 });
  expect((await other()).lastAttempt?.at).toBeGreaterThanOrEqual(startedAt + 60_000);
});

it('recognizes a chat URL, and rejects the kind of another service', async () => {
  const url = new URL('/open-apis/bot/v2/hook/hunter1', receiver.url).href;
  await expect(create({ url, kind: 'slack' })).rejects.toMatchObject({ field: 'kind' });
  expect(await create({ url, signingSecret: 'hunter2' })).toMatchObject({ kind: 'feishu', secret: '' });
  respond('{"code":0}');
  expect(await sendTest()).toMatchObject({ delivered: true });
  expect(receiver.messages[0].body).toContain('"msg_type":"text"');
  expect(await world.stored('/conclave/')).not.toContain('hunter');
});

it('keeps the body of a stored webhook with a chat URL, hides its token and reports a rejection', async () => {
  const { origin } = new URL(receiver.url);
  const row = `{"version":1,"name":"chat","envs":[],"apps":[],"events":[],"createdAt":1,"url":"${origin}/robot/send?access_token=hunter1","secret":"whsec_AAAA"}`;
  await world.client.kv.put('/conclave/webhooks/chat', row);
  expect(await service().list(root)).toMatchObject([{ url: origin, suggestedKind: 'dingtalk' }]);
  respond('{"errcode":300001}');
  expect(await sendTest()).toMatchObject({ delivered: false, serviceCode: 300_001 });
  respond('a relay');
  expect(await sendTest()).toMatchObject({ delivered: true });
  expect(receiver.messages[0].payload.type).toBe('webhook.test');
});

it('rejects unusable credentials', async () => {
  for (const authorization of ['', 'Bearer a\r\nb', 'Bearer 密'])
    await expect(create({ authorization })).rejects.toMatchObject({ field: 'authorization' });
  await expect(create({ kind: 'slack', signingSecret: 'a' })).rejects.toMatchObject({
    field: 'signingSecret',
  });
});
