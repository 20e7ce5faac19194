import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { configClass } from '@conclave/client';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { adapted, codeWith } from '../../docs/markdown.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { PageProgram } from '../../e2e/sdk/page-program.js';
import { freePorts } from '../../members/free-ports.js';
import { startFixture } from '../behavior-fixture.js';

const dev = { env: 'dev', app: 'shop', namespace: 'billing' };
const prod = { ...dev, env: 'prod' };

it('releases a value with the script of docs/guides/config-center.md', async () => {
  const fixture = await startFixture();
  await fixture.publish(dev, 'retry.max=5');
  const sample = await codeWith('docs/guides/config-center.md', 'new CenterClient');
  const script = new PageProgram(
    adapted(sample, { 'http://127.0.0.1:2379': fixture.url }),
    fixture.member.address,
  );
  expect([await script.exitCode, script.lines]).toEqual([0, ['2']]);
  expect(await fixture.run('config get shop/billing retry.max')).toMatch(/^6$/m);
  expect(await fixture.run('config history shop/billing')).toMatch(/^2 .*importer/m);
});

it('promotes one path into the draft with the sample of docs/reference/namespaces.md', async () => {
  const fixture = await startFixture();
  await fixture.publish(dev, 'retry.max=5', 'retry.delay=2', 'currency=USD');
  await fixture.publish(prod, 'retry.max=3', 'currency=EUR');
  const sample = await codeWith('docs/reference/namespaces.md', 'applyPromotion');
  await loadSample(adapted(sample, { 'http://127.0.0.1:2379': fixture.url }));
  const { current, draft } = await fixture.api.namespace(prod);
  expect(current?.release).toBe('1');
  expect(draft?.changes.map(({ path, after }) => [path, after])).toEqual([
    ['retry.max', 5],
    ['retry.delay', 2],
  ]);
});

it('aborts only a wrong URL with the health check of docs/guides/rollouts.md', async () => {
  const provider = createServer(({ url = '', socket }, response) => {
    if (url.startsWith('/unreachable')) socket.destroy();
    else response.writeHead(/^\/v[12]\/status$/.test(url) ? 200 : 404).end();
  });
  await once(provider.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void provider.close());
  const url = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
  const fixture = await startFixture();
  await fixture.publish(dev, `payments.url=${url}/v1`);
  const BillingConfig = configClass<{ paymentsUrl: string }>({
    name: 'BillingConfig',
    namespace: 'billing',
    properties: { paymentsUrl: { path: 'payments.url' } },
    validate: ({ paymentsUrl }) => ({ value: { paymentsUrl: String(paymentsUrl) } }),
  });
  const client = fixture.instance({ app: 'shop', env: 'dev', instanceId: 'shop-1' });
  const added = vi.spyOn(client.config, 'addHealthCheck');
  await loadSample(await codeWith('docs/guides/rollouts.md', 'addHealthCheck('), { client, BillingConfig });
  const documents = [{ app: 'shop', namespace: 'billing' }];
  await expect
    .poll(() => fixture.api.rollouts.preview({ env: 'dev', documents, plan: { steps: ['1'] } }))
    .toMatchObject({ eligible: 1, unchecked: 0 });

  const reason = 'the payment provider is unreachable';
  await fixture.run(`config set shop/billing payments.url=${url}/unreachable`);
  expect(await fixture.run('config release shop/billing --rollout 1,100% --bake 30s --wait', 5)).toContain(
    `shop-1 failed its health check: ${reason}`,
  );
  await fixture.run(`config set shop/billing payments.url=${url}/v2`);
  expect(await fixture.run('config release shop/billing --rollout 100% --bake 1s --wait')).toContain(
    'as release 2',
  );

  // An abort takes three checks, so call the check directly for an error status.
  const [[check]] = added.mock.calls;
  expect(await check()).toBe(true);
  await fixture.publish(dev, `payments.url=${url}/v3`);
  await expect.poll(check).toEqual({ healthy: false, reason });
});

describe('the receiver of docs/guides/webhooks.md', () => {
  const page = 'docs/guides/webhooks.md';

  async function startReceiver(port: number, secret: string): Promise<PageProgram> {
    const sample = adapted(await codeWith(page, '// receiver.mjs'), { 'listen(8080': `listen(${port}` });
    const receiver = new PageProgram(sample, '', '', { WEBHOOK_SECRET: secret });
    await vi.waitFor(() => fetch(`http://127.0.0.1:${port}/hook`, { method: 'HEAD' }));
    return receiver;
  }

  it('prints the messages of its webhook, and rejects those of another', async () => {
    const fixture = await startFixture();
    for (const max of [1, 2]) await fixture.publish(prod, `retry.max=${max}`);
    const [port] = await freePorts(1);
    const add = adapted(await codeWith(page, 'webhook add deploys'), {
      'conclave ': '',
      ':8080': `:${port}`,
    });
    const [secret] = /^whsec_\S+$/m.exec(await fixture.run(add))!;
    const receiver = await startReceiver(port, secret);
    await fixture.run(`config webhook add other http://127.0.0.1:${port}/hook --events rollout.aborted`);
    expect(await fixture.run('config webhook test other', 1)).toContain('not delivered: HTTP 401');
    expect(await fixture.run('config webhook test deploys')).toContain(
      await codeWith(page, 'message delivered'),
    );

    const ann = fixture.admin({ author: { kind: 'person', name: 'ann' } });
    await ann.editDraft(prod, { set: { 'retry.max': 3 } });
    await ann.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
    const shown = JSON.parse(await codeWith(page, '"release.published"')) as object;
    await expect
      .poll(() => receiver.lines.map((line): unknown => JSON.parse(line)))
      .toEqual([
        expect.objectContaining({ type: 'webhook.test' }),
        { ...shown, timestamp: expect.any(String) as string },
      ]);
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
});
