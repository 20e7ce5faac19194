import { expect, it, vi } from 'vitest';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

const Billing = configClass({ name: 'Billing', namespace: 'billing', validate: (value) => ({ value }) });

it('does not call a debounced handler after the client has closed', async () => {
  const center = new FakeCenter();
  const client = center.client();
  const handler = vi.fn();
  client.config.onChange(await client.config.ref(Billing), handler, { debounce: '5s' });
  center.publish({ billing: { content: 'max: 2' } });
  await center.clock.advance(100);
  await client.close();
  await center.clock.advance(10_000);
  expect(handler).not.toHaveBeenCalled();
});
