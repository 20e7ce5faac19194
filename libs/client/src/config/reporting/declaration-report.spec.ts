import { declaredRowKey } from '@conclave/config-model';
import { describe, expect, it, vi } from 'vitest';
import { UnauthorizedError } from '../../base/errors.js';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

const Billing = configClass({ name: 'Billing', namespace: 'billing', validate: (value) => ({ value }) });
const key = declaredRowKey('dev', 'shop', 'v1');

async function startWithout(methods: readonly ('put' | 'txn')[]) {
  const center = new FakeCenter();
  await center.client({ report: true, build: 'v1' }).config.ref(Billing);
  const denial = new UnauthorizedError('permission denied');
  const denied = methods.map((method) => vi.spyOn(center.store, method).mockRejectedValue(denial));
  await center.clock.advance(3_000);
  const grant = (): void => {
    for (const method of denied) method.mockRestore();
  };
  return { center, grant };
}

describe('declared keys that the store has denied', () => {
  it('are stored with the first report that is permitted', async () => {
    const { center, grant } = await startWithout(['put', 'txn']);
    grant();
    await center.clock.advance(10_000);
    expect(center.store.keys()).toContain(key);
  });

  it('are sent again with a later report, but not with each one', async () => {
    const { center, grant } = await startWithout(['txn']);
    grant();
    center.publish({ billing: { content: 'max: 1' } });
    await center.clock.advance(30_000);
    expect(center.store.keys()).not.toContain(key);
    center.publish({ billing: { content: 'max: 2' } });
    await center.clock.advance(3_000);
    expect(center.store.keys()).toContain(key);
  });
});
