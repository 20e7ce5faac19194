import { expect, it } from 'vitest';
import { clientOptionsOf } from './started-client.js';

it("passes the module's keys to the config reader", () => {
  const config = { app: 'shop', appKey: 'ak-1:key', secretKeys: { k1: new Uint8Array(32) } };
  expect(clientOptionsOf({ endpoints: [], ...config })).toEqual({ endpoints: [], config });
});
