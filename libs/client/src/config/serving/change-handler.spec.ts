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
