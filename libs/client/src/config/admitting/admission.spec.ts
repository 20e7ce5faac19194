import { decodeInstance, grayKey, instanceKey } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { type ConclaveClient } from '../../client.js';
import { configClass } from '../model/config-class.js';
import { type ConfigValidator } from '../model/config-validator.js';
import { FakeCenter } from '../testing/fake-center.js';

function classOf(name: string, path: string, isValid: (value: unknown) => boolean = () => true) {
  return configClass<{ it: unknown }>({
    name,
    namespace: 'billing',
    properties: { it: { path } },
    validate: ({ it: value }) =>
      isValid(value) ? { value: { it: value } } : { violations: [`${path}: is invalid`] },
  });
}
const Currency = classOf('Currency', 'currency');
const Price = classOf('Price', 'price', (price) => Number(price) <= 1000);

async function release(center: FakeCenter, price: number, currency: string): Promise<void> {
  center.publish({ billing: { content: `price: ${price}\ncurrency: ${currency}` } });
  await center.clock.advance(2_000);
}

/** Caches a valid release, and then publishes one that `Price` rejects. */
async function rejectedAfterCache(): Promise<FakeCenter> {
  const center = new FakeCenter();
  await release(center, 10, 'EUR');
  const client = center.client();
  await client.config.ref(Price);
  await client.close();
  await release(center, 1600, 'JPY');
  return center;
}

async function reported(center: FakeCenter) {
  await center.clock.advance(2_000);
  const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
  return decodeInstance((await center.world.client().kv.get(key))?.text ?? '').namespaces.get('shop/billing');
}

async function stateOf({ config }: ConclaveClient, namespace = 'billing'): Promise<string> {
  const status = (await firstValueFrom(config.status$)).get(namespace);
  return `${status?.state} ${status?.release}`;
}

describe('a release that one of two classes rejects', () => {
  it('reaches neither class, and a later valid release reaches both', async () => {
    const center = new FakeCenter();
    await release(center, 10, 'EUR');
    const { config } = center.client();
    const [currency, price] = [await config.ref(Currency), await config.ref(Price)];
    const emitted: unknown[] = [];
    currency.select((value) => value.it).subscribe((value) => emitted.push(value));
    await release(center, 1600, 'JPY');
    expect([price.value.it, currency.value.it]).toEqual([10, 'EUR']);
    await release(center, 11, 'USD');
    expect([price.value.it, emitted]).toEqual([11, ['EUR', 'USD']]);
  });
});

describe('a corrected release', () => {
  it('is in every class before status$ and snapshot$ announce it', async () => {
    const center = new FakeCenter();
    await release(center, 10, 'EUR');
    const { config } = center.client();
    const price = await config.ref(Price);
    await release(center, 1600, 'JPY');
    const seen: string[] = [];
    const note = (all: ReadonlyMap<string, { release: string }>) =>
      seen.push(`${all.get('billing')?.release}: ${String(price.value.it)}`);
    config.status$.subscribe(note);
    config.snapshot$().subscribe(note);
    await release(center, 12, 'USD');
    expect(seen).toEqual(['1: 10', '2: 10', '3: 12', '3: 12']);
  });
});

describe('a class that rejects the release at its start', () => {
  it.each([
    ['one after another', 'auto', 0],
    ['before the application is up', 'manual', 60_000],
  ] as const)('returns all classes to the cache if they load %s', async (_, up, pauseMs) => {
    const center = await rejectedAfterCache();
    const client = center.client({ start: { up }, restartOnly: ['currency'] });
    const currency = await client.config.ref(Currency);
    if (pauseMs > 0) await center.clock.advance(pauseMs);
    const price = await client.config.ref(Price);
    expect([price.value.it, currency.value.it]).toEqual([10, 'EUR']);
    expect([client.config.current('billing')?.release, await stateOf(client)]).toEqual(['1', 'rejected 1']);
  });

  it.each([
    ['the process is serving', 'auto', Currency],
    ['another class rejects the cache', 'manual', classOf('Yen', 'currency', (value) => value === 'JPY')],
  ] as const)('falls back alone if %s, and the report names both releases', async (_, up, First) => {
    const center = await rejectedAfterCache();
    const client = center.client({ start: { up }, report: true });
    const currency = await client.config.ref(First);
    await center.clock.advance(1_000);
    const price = await client.config.ref(Price);
    expect([price.value.it, currency.value.it]).toEqual([10, 'JPY']);
    expect(client.config.current('billing')?.release).toBe('2');
    expect(center.warnings.at(-1)?.message).toContain("Price alone uses release 1 of 'billing'");
    expect(await reported(center)).toMatchObject({
      state: 'rejected',
      running: { release: 1n },
      held: [{ release: 2n, paths: ['currency'] }],
    });
    await release(center, 11, 'JPY');
    expect([price.value.it, await stateOf(client)]).toEqual([11, 'applied 3']);
  });
});

describe('a class that starts after a release of the base', () => {
  async function withBase(): Promise<FakeCenter> {
    const center = new FakeCenter();
    center.publish({ base: { content: 'currency: EUR' } });
    center.publish({ billing: { content: 'price: 10', extends: ['shop/base'] } });
    const client = center.client();
    await client.config.ref(Price);
    center.publish({ billing: { content: 'price: 1600', extends: ['shop/base'] } });
    center.publish({ base: { content: 'currency: USD' } });
    await center.clock.advance(2_000);
    await client.close();
    return center;
  }

  it('is reported with the older release if it falls back alone', async () => {
    const center = await withBase();
    const client = center.client();
    await client.config.ref(Currency);
    await center.clock.advance(1_000);
    await client.config.ref(Price);
    expect(await stateOf(client)).toBe('rejected 2');
  });

  it('removes the release that it rejects from the cache, although a newer one is rejected too', async () => {
    const center = await withBase();
    const client = center.client({ start: { up: 'manual' } });
    await client.config.ref(classOf('Currency', 'currency', (value) => value !== 'JPY'));
    await center.clock.advance(1_000);
    center.publish({ base: { content: 'currency: JPY' } });
    await center.clock.advance(1_000);
    await client.config.ref(Price);
    await client.close();
    expect((await center.client().config.ref(Price)).value.it).toBe(10);
  });
});

describe('an edit of the override file during a rejection', () => {
  it.each(['class', 'validator'])('of a %s applies to the kept release if it is valid', async (rejecter) => {
    const center = new FakeCenter();
    await release(center, 10, 'EUR');
    const client = center.client({ overrideFile: '/o' });
    const isValid = (value: unknown): boolean => value !== 'JPY' && value !== 'bad';
    if (rejecter === 'validator')
      client.config.addValidator((views) => {
        const { price, currency } = views.get('billing')?.tree ?? {};
        return isValid(price) && isValid(currency) ? [] : ['invalid'];
      });
    const checked = rejecter === 'class' ? isValid : undefined;
    const price = await client.config.ref(classOf('Price', 'price', checked));
    const currency = await client.config.ref(classOf('Currency', 'currency', checked));
    const edit = async (billing: object): Promise<unknown[]> => {
      center.overrides.set('/o', JSON.stringify({ version: 1, entries: { billing } }));
      await center.clock.advance(5_000);
      return [price.value.it, currency.value.it, await stateOf(client)];
    };
    await release(center, 1600, 'JPY');
    expect(await edit({ price: 7 })).toEqual([7, 'EUR', 'rejected 1']);
    expect(await edit({ price: 'bad' })).toEqual([7, 'EUR', 'rejected 1']);
    expect(center.warnings.at(-1)?.message).toContain("the override file is not applied to 'billing'");
    expect(await edit({ currency: 'CHF' })).toEqual([1600, 'CHF', 'applied 2']);
  });
});

describe('several namespaces', () => {
  const rejectsYen: ConfigValidator = (views) =>
    [...views.values()].some(({ tree }) => tree['currency'] === 'JPY') ? ['no yen'] : [];

  it('do not get an override that a validator rejects while another one is rejected', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'price: 10' }, shop: { content: 'currency: EUR' } });
    const { config } = center.client({ overrideFile: '/o' });
    config.addValidator(rejectsYen);
    config.current$('shop').subscribe();
    await config.ref(Price);
    const billing = { price: 1600 };
    for (const entries of [{ billing }, { billing, shop: { currency: 'JPY' } }]) {
      center.overrides.set('/o', JSON.stringify({ version: 1, entries }));
      await center.clock.advance(5_000);
      await release(center, 11, 'EUR');
    }
    expect(config.current('shop')?.tree).toEqual({ currency: 'EUR' });
  });

  it.each([
    ['a class', 'price: 1600'],
    ['a validator', 'price: 11\ncurrency: JPY'],
  ])('return to the cache together if %s rejects the one that is requested last', async (_, content) => {
    const center = new FakeCenter();
    const start = async (): Promise<unknown[]> => {
      const client = center.client({ start: { up: 'manual' } });
      client.config.addValidator(rejectsYen);
      client.config.current$('shop').subscribe();
      await center.clock.advance(2_000);
      const { value } = await client.config.ref(Price);
      await client.close();
      return [client.config.current('shop')?.tree['n'], value.it];
    };
    center.publish({ billing: { content: 'price: 10' }, shop: { content: 'n: 1' } });
    await start();
    center.publish({ billing: { content }, shop: { content: 'n: 2' } });
    expect([await start(), await start()]).toEqual([
      [1, 10],
      [1, 10],
    ]);
  });

  it('wait together if a class that rejects one of them registers during their validation', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'price: 10' }, shop: { content: 'n: 1' } });
    const { config } = center.client();
    config.addValidator(() => new Promise((resolve) => center.clock.setTimer(1_000, () => resolve([]))));
    for (const namespace of ['billing', 'shop']) config.current$(namespace).subscribe();
    await center.clock.advance(2_000);
    center.publish({ billing: { content: 'price: 1600' }, shop: { content: 'n: 2' } });
    await center.clock.advance(500);
    await config.ref(Price);
    await center.clock.advance(5_000);
    expect(config.current('shop')?.tree).toEqual({ n: 1 });
  });

  it('wait together when the end of a gray release leaves a rejected one', async () => {
    const center = new FakeCenter();
    const gray = { rule: 'canary', match: { instances: ['pod-1'] } };
    center.publish({ billing: { content: 'price: 10' }, shop: { content: 'n: 1' } });
    const { config } = center.client();
    config.current$('shop').subscribe();
    const price = await config.ref(Price);
    center.publish({ billing: { content: 'price: 1600' }, shop: { content: 'n: 2' } });
    center.publish({ billing: { content: 'price: 30', gray }, shop: { content: 'n: 3', gray } });
    await center.clock.advance(2_000);
    center.remove(
      ...['billing', 'shop'].map((namespace) => grayKey({ env: 'dev', app: 'shop', namespace }, 'canary')),
    );
    await center.clock.advance(2_000);
    expect([price.value.it, config.current('shop')?.tree['n']]).toEqual([30, 3]);
  });

  it('are validated in the combination that would run', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'price: 10' }, shop: { content: 'price: 10' } });
    const { config } = center.client();
    config.addValidator((views) =>
      views.get('billing')?.tree['price'] === views.get('shop')?.tree['price'] ? [] : ['prices differ'],
    );
    config.current$('shop').subscribe();
    await config.ref(Price);
    for (const namespace of ['billing', 'shop']) {
      center.publish({ [namespace]: { content: 'price: 1600' } });
      await center.clock.advance(2_000);
    }
    expect(['billing', 'shop'].map((name) => config.current(name)?.tree['price'])).toEqual([10, 10]);
  });

  it.each([
    ['wait if one rejects a release of their base', '', 'price: 1600', 10, 'rejected 2'],
    ['take their base if one only rejects its own release', 'price: 1600', 'price: 11', 11, 'applied 2'],
  ])('%s', async (_, own, base, price, state) => {
    const center = new FakeCenter();
    const dependent = { content: 'x: 1', extends: ['shop/base'] };
    center.publish({ base: { content: 'price: 10' } });
    center.publish({ shop: dependent });
    center.publish({ billing: dependent });
    const client = center.client();
    client.config.current$('shop').subscribe();
    await client.config.ref(Price);
    if (own !== '') center.publish({ billing: { ...dependent, content: own } });
    center.publish({ base: { content: base } });
    await center.clock.advance(2_000);
    expect([client.config.current('shop')?.tree['price'], await stateOf(client, 'shop')]).toEqual([
      price,
      state,
    ]);
  });
});
