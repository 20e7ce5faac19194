import { decodeInstance, instanceKey } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

const Settings = configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) });

it('warns once of a change handler that exceeds its time limit, and names the remedy', async () => {
  const center = new FakeCenter();
  center.publish({ main: { content: 'size: 1\n' } });
  const { config } = center.client();
  const options = { name: 'reconnect', timeout: '2s' } as const;
  config.onChange(await config.ref(Settings), () => new Promise(() => undefined), options);
  center.publish({ main: { content: 'size: 2\n' } });
  await center.clock.advance(1_900);
  expect(center.warnings).toEqual([]);
  await center.clock.advance(10_000);
  expect(center.warnings).toMatchObject([
    { code: 'handler-failed', message: expect.stringMatching(/^reconnect did not finish.*restart/) },
  ]);
});

it('reports a release as in progress when its call begins after a slow call has succeeded', async () => {
  const center = new FakeCenter();
  center.publish({ main: { content: 'size: 1\n' } });
  const { config } = center.client({ report: true });
  const finishes: (() => void)[] = [];
  const handler = (): Promise<void> => new Promise((resolve) => finishes.push(resolve));
  config.addHealthCheck(() => true);
  config.onChange(await config.ref(Settings), handler, { timeout: '20s' });
  const outcomeAfter = async (ms: number): Promise<string | undefined> => {
    await center.clock.advance(ms);
    const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
    const entry = await center.world.client().kv.get(key);
    return decodeInstance(entry?.text ?? '').namespaces.get('shop/main')?.outcome?.state;
  };
  center.publish({ main: { content: 'size: 2\n' } });
  await center.clock.advance(1_000);
  center.publish({ main: { content: 'size: 3\n' } });
  expect(await outcomeAfter(25_000)).toBe('failed');
  finishes[0]!();
  expect(await outcomeAfter(10_000)).toBe('in-progress');
  finishes[1]!();
  expect(await outcomeAfter(10_000)).toBe('working');
});
