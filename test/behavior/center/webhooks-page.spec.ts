import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { adapted, codeWith } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { PageProgram } from '../../e2e/sdk/page-program.js';
import { freePorts } from '../../members/free-ports.js';
import { startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('webhooks');
const prod = { env: 'prod', app: 'shop', namespace: 'billing' };

async function startReceiver(port: number, secret: string): Promise<PageProgram> {
  const sample = adapted(samples.take('// receiver.mjs').code, { 'listen(8080': `listen(${port}` });
  const receiver = new PageProgram(sample, '', '', { WEBHOOK_SECRET: secret });
  await vi.waitFor(() => fetch(`http://127.0.0.1:${port}/hook`, { method: 'HEAD' }));
  return receiver;
}

it('prints the messages of its webhook, and rejects those of another', async () => {
  const fixture = await startFixture();
  for (const max of [1, 2]) await fixture.publish(prod, `retry.max=${max}`);
  const [port] = await freePorts(1);
  const terminal = new SampleTerminal(fixture, { replacements: { ':8080': `:${port}` } });
  const [secret] = /^whsec_\S+$/m.exec(await terminal.run(samples.take('webhook add deploys')))!;
  const receiver = await startReceiver(port, secret);
  await terminal.run(samples.take('webhook add alerts'));
  expect(await fixture.run('config webhook test alerts', 1)).toContain('not delivered: HTTP 401');
  await fixture.run('config webhook delete alerts');
  await terminal.run(samples.take('webhook test deploys'));

  const ann = fixture.admin({ author: { kind: 'person', name: 'ann' } });
  await ann.editDraft(prod, { set: { 'retry.max': 3 } });
  await ann.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
  const shown = JSON.parse(await codeWith('docs/guides/webhooks.md', '"release.published"')) as object;
  await expect
    .poll(() => receiver.lines.slice(0, 2).map((line): unknown => JSON.parse(line)))
    .toEqual([
      expect.objectContaining({ type: 'webhook.test' }),
      { ...shown, timestamp: expect.any(String) as string },
    ]);

  receiver.child.kill();
  await receiver.exitCode;
  await fixture.run('config rollback shop/billing --env prod');
  await vi.waitFor(() => terminal.run(samples.take('webhook list')));
});

it('rejects changed, old and unsigned messages, and survives an incomplete one', async () => {
  const [port] = await freePorts(1);
  const key = Buffer.alloc(32, 7);
  const receiver = await startReceiver(port, `whsec_${key.toString('base64')}`);
  const signed = (body: string, ageSeconds = 0): Record<string, string> => {
    const timestamp = String(Math.floor(Date.now() / 1000) - ageSeconds);
    const digest = createHmac('sha256', key).update(`1.${timestamp}.${body}`).digest('base64');
    return { 'webhook-id': '1', 'webhook-timestamp': timestamp, 'webhook-signature': `v1,${digest}` };
  };
  const post = async (body: string, headers: Record<string, string>): Promise<number> =>
    (await fetch(`http://127.0.0.1:${port}/hook`, { method: 'POST', headers, body })).status;

  expect(await post('changed', signed('original'))).toBe(401);
  expect(await post('old', signed('old', 600))).toBe(401);
  expect(await post('short', { ...signed('short'), 'webhook-signature': 'v1,' })).toBe(401);
  expect(await post('unsigned', {})).toBe(401);
  const incomplete = connect(port, '127.0.0.1').resume();
  incomplete.end('POST /hook HTTP/1.1\r\nhost: receiver\r\ncontent-length: 10\r\n\r\nhalf');
  await once(incomplete, 'close');
  expect(await post('valid', signed('valid'))).toBe(204);
  await expect.poll(() => receiver.lines).toEqual(['valid']);
});

it('adds chat bots whose credentials come from standard input', async () => {
  const fixture = await startFixture();
  await fixture.publish(prod, 'retry.max=1');
  const bot = await WebhookReceiver.start();
  onTestFinished(() => bot.close());
  const commands = samples.takeAll(({ code }) => code.includes('$BOT_URL')).map(({ code }) => code);
  const script = ['set -e', `BOT_URL=${bot.url} BOT_SECRET=hunter2`, ...commands].join('\n');
  expect(await fixture.script(script)).toMatchObject({ code: 0 });
  expect(bot.messages).toMatchObject([{ payload: { type: 'webhook.test' } }]);
  expect(await fixture.run('config webhook list')).toMatch(/^ops .*\(dingtalk\)$/m);
});
