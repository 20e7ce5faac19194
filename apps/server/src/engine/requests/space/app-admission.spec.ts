import { etcdserverpb as pb } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { SmallStore } from './testing/small-store.js';

it('advises only an app that uses much of the store to delete keys', async () => {
  const store = await SmallStore.start();
  await store.secure('blog', 'pay');
  expect(await store.fill('blog', (at) => `/conclave/scopes/dev/blog/${at}`)).toContain('delete keys');
  for (const key of ['a', 'b', 'c']) {
    expect(await store.put('root', key, 40_000)).toBeUndefined();
    await store.call('root', 'Maintenance/Defragment', pb.DefragmentRequest, {});
  }
  const error = await store.put('pay', '/conclave/scopes/dev/pay/k', 10);
  expect(error).toContain('the remaining space is reserved, so an operator must free space');
  expect(error).not.toContain('delete keys');
});
