import { createClient } from '@conclave/client';
import { type Order, type Stage } from './job.js';

/** The app whose configuration a job of this size reads. */
export function appOf(size: number): string {
  return `shop-${size}`;
}

export async function openStage(order: Order): Promise<Stage> {
  const { address, prefix, size, token } = order;
  const client = createClient({
    endpoints: [address],
    keyPrefix: prefix,
    auth: token === undefined ? 'none' : { token: () => Promise.resolve(token) },
    requestTimeout: '60s',
    config: { app: appOf(size), cache: false },
  });
  await client.ready({ timeout: '10s' });
  return { ...order, client };
}
