import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { type StoreClient } from '../../client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { type Configs } from '../configs.js';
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

describe('a class that rejects the release and has no fallback', () => {
  const Strict = configClass({
    name: 'Strict',
    namespace: 'billing',
    validate: (value) => (value['max'] === 1 ? { violations: ['max is too low'] } : { value }),
  });

  function started(): { center: FakeCenter; config: Configs; state: () => Promise<unknown> } {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'max: 1' } });
    const { config } = center.client({ cache: false });
    const state = async (): Promise<unknown> => {
      const { state, release, error } = (await firstValueFrom(config.status$)).get('billing')!;
      return { tree: config.current('billing')?.tree, state, release, error };
    };
    return { center, config, state };
  }

  it('leaves the process without a current document, until a valid release arrives', async () => {
    const { center, config, state } = started();
    for (let attempt = 0; attempt < 2; attempt += 1) {
      await expect(config.ref(Strict)).rejects.toThrow('max is too low');
      expect(await state()).toEqual({ state: 'rejected', release: '', error: 'Strict: max is too low' });
    }
    center.publish({ billing: { content: 'max: 2' } });
    await center.clock.settle();
    await config.ref(Strict);
    expect(await state()).toEqual({ tree: { max: 2 }, state: 'applied', release: '2' });
  });

  it.each<[string, (config: Configs) => Promise<unknown>]>([
    ['another class', (config) => config.ref(Billing)],
    ['a subscriber', (config) => firstValueFrom(config.current$('billing'))],
  ])('does not withdraw the document that %s already has', async (_, read) => {
    const { config, state } = started();
    await read(config);
    await expect(config.ref(Strict)).rejects.toThrow('max is too low');
    expect(await state()).toEqual({ tree: { max: 1 }, state: 'applied', release: '1' });
  });
});
