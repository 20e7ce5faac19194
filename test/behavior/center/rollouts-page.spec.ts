import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('rollouts');

const dev = { env: 'dev', app: 'shop', namespace: 'billing' };

async function startProvider(): Promise<string> {
  const provider = createServer(({ url = '', socket }, response) => {
    if (url.startsWith('/unreachable')) socket.destroy();
    else response.writeHead(/^\/v[12]\/status$/.test(url) ? 200 : 404).end();
  });
  await once(provider.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void provider.close());
  return `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
}

it('aborts only a wrong URL with the health check, and controls further rollouts', async () => {
  const url = await startProvider();
  const fixture = await startFixture();
  await fixture.publish(dev, `payments.url=${url}/v1`, 'retry.max=3');
  const code = adapted(samples.take('addHealthCheck(').code, { 'https://pay.example.com': url });
  const clients = [1, 2, 3, 4].map((number) =>
    fixture.instance({ app: 'shop', instanceId: `shop-${number}` }),
  );
  const added = vi.spyOn(clients[0].config, 'addHealthCheck');
  for (const client of clients) {
    await loadSample(code, { client });
    await client.config.ref('billing', { retry: { max: 3 } });
  }
  const documents = [{ app: 'shop', namespace: 'billing' }];
  const allHealthy = () =>
    expect
      .poll(() => fixture.api.rollouts.preview({ env: 'dev', documents, plan: { steps: ['1'] } }))
      .toMatchObject({ eligible: 4, unchecked: 0 });
  const terminal = new SampleTerminal(fixture, {
    environment: { CONCLAVE_AUTHOR: 'ann' },
    replacements: {
      'https://pay.example.com': url,
      'https://pay.exmaple.com': `${url}/unreachable`,
      '--bake 30s': '--bake 1s',
      '0tqx7lpa9e7ff': '…',
    },
  });

  await allHealthy();
  await terminal.run(samples.take('exmaple'));
  await allHealthy();
  await terminal.run(samples.take('1,50%,100%'));

  await terminal.run([samples.take('--gray'), samples.take('rollout promote'), samples.take('env edit')]);
  expect(await fixture.run('config get shop/billing retry.max')).toMatch(/^7$/m);

  await fixture.run(`config set shop/billing payments.url=${url}/v1`);
  await fixture.run('config release shop/billing --rollout');
  await terminal.run([samples.take('rollout pause'), samples.take('retry.max=5')]);
  await fixture.run('config discard shop/billing');

  // An abort takes three checks, so call the check directly for an error status.
  const [[check]] = added.mock.calls;
  expect(await check()).toBe(true);
  await fixture.publish(dev, `payments.url=${url}/v3`);
  await expect.poll(check).toEqual({ healthy: false, reason: 'the payment provider is unreachable' });
});
