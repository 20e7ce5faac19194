import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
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
