import { expect, it, onTestFinished, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const sharing = await useSamples('namespaces-sharing');
const environments = await useSamples('namespaces-environments');
const script = await useSamples('namespaces-script');

const dev = { env: 'dev', app: 'shop', namespace: 'billing' };
const prod = { ...dev, env: 'prod' };

it('shares a namespace, and rejects the link once it is private', async () => {
  const fixture = await startFixture();
  const terminal = new SampleTerminal(fixture);
  await terminal.run(sharing.takeAll(({ code }) => !code.includes('--reject')));
  await fixture.run('config namespace edit platform/common --no-public');
  await terminal.run(sharing.take('--reject'));
  await fixture.run('config set shop/main log.level=info');
  expect((await fixture.cli('config release shop/main')).code).not.toBe(0);
});

it('clones an environment, promotes a value, and creates and deletes an app', async () => {
  const fixture = await startFixture();
  await fixture.publish(prod, 'retry.max=3', 'payments.url=https://pay.example.com');
  await new SampleTerminal(fixture).run(environments.takeAll());
  const { draft } = await fixture.api.namespace(prod);
  expect(draft?.changes.map(({ path }) => path)).toEqual(['retry.max']);
});

it('promotes one path into the draft with the script', async () => {
  const fixture = await startFixture();
  await fixture.publish(dev, 'retry.max=5', 'retry.delay=2', 'currency=USD');
  await fixture.publish(prod, 'retry.max=3', 'currency=EUR');
  vi.stubEnv('CONCLAVE_CENTER_URL', fixture.url);
  onTestFinished(() => void vi.unstubAllEnvs());
  await loadSample(script.take('applyPromotion').code);
  const { current, draft } = await fixture.api.namespace(prod);
  expect(current?.release).toBe('1');
  expect(draft?.changes.map(({ path, after }) => [path, after])).toEqual([
    ['retry.max', 5],
    ['retry.delay', 2],
  ]);
});
