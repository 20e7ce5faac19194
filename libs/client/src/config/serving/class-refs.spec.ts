import { describe, expect, it } from 'vitest';
import { type StoreClient } from '../../client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

const Billing = configClass({ name: 'Billing', namespace: 'billing', validate: (value) => ({ value }) });

async function afterTimeout(): Promise<{ center: FakeCenter; client: StoreClient }> {
  const center = new FakeCenter();
  center.publish({ billing: { content: 'max: 1' } });
  center.store.partition();
  const client = center.client({ start: { timeout: '20s' } });
  const first = outcomeOf(client.config.ref(Billing));
  await center.clock.advance(20_000);
  expect(first.error?.code).toBe('config-unavailable');
  return { center, client };
}

describe('a second attempt to load a class during an outage', () => {
  it('waits as long as the first, so that a retry loop does not block the event loop', async () => {
    const { center, client } = await afterTimeout();
    const second = outcomeOf(client.config.ref(Billing));
    await center.clock.advance(19_900);
    expect(second.error).toBeUndefined();
    await center.clock.advance(100);
    expect(second.error?.code).toBe('config-unavailable');
  });

  it('succeeds as soon as the store returns', async () => {
    const { center, client } = await afterTimeout();
    const second = outcomeOf(client.config.ref(Billing).then(({ value }) => value));
    await center.clock.advance(500);
    center.store.heal();
    await center.clock.advance(10_000);
    expect(second.value).toEqual({ max: 1 });
  });

  it('ends when the client closes', async () => {
    const { center, client } = await afterTimeout();
    const second = outcomeOf(client.config.ref(Billing));
    await Promise.all([client.close(), center.clock.advance(100)]);
    expect(second.error?.code).toBe('closed');
  });
});
