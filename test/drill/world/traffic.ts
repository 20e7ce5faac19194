import { type RequestOptions } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { type Exchange } from '../history.js';
import { send } from './proxy.js';

/** Three payments take longer than this, so their lock is always contended. */
const intervalMs = 400;

/**
 * Starts three clients that pay and one that reads notes, and returns a function that stops them. Each waits for
 * its response, so a slow machine builds up no queue.
 */
export async function startTraffic(url: string, exchanges: Exchange[]): Promise<() => Promise<void>> {
  const { token } = JSON.parse((await send(`${url}/tokens`, { method: 'POST' }))!.body) as { token: string };
  let isRunning = true;
  let payments = 0;
  const client = async (nextPath: () => string, options: RequestOptions): Promise<void> => {
    while (isRunning) {
      const [path, interval] = [nextPath(), delay(intervalMs)];
      const reply = (await send(url + path, options)) ?? {
        status: 503,
        body: 'the proxy is unreachable',
        process: undefined,
      };
      exchanges.push({ path, endedAt: Date.now(), ...reply });
      await interval;
    }
  };
  const clients = [
    ...[1, 2, 3].map(() => client(() => `/payments/${++payments}`, { method: 'POST' })),
    client(() => '/notes', { headers: { authorization: `Bearer ${token}` } }),
  ];
  return async () => {
    isRunning = false;
    await Promise.all(clients);
  };
}
