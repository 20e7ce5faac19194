import { setTimeout as delay } from 'node:timers/promises';
import { variablesPath } from '../app/variables.js';
import { type Exchange } from '../history.js';
import { send, type SendOptions } from './proxy.js';

interface Client extends SendOptions {
  readonly nextPath: () => string;
  readonly intervalMs: number;
  readonly delayMs?: number;
}

/** Three payments take longer than this, so their lock is always contended. */
const paymentIntervalMs = 400;

/** Each sends three requests a second. With the other clients, that is almost 20 a second for each of three pods. */
const users = 15;

/** The longest sentence bounds the time that a pattern can spend on backtracking. */
const note =
  'Order more paper for the printer. Call Ada, then Ben. Book a room for Monday. Pay the rent. Water the plants.';

/**
 * Starts three clients that pay and one that reads notes, and returns a function that stops them. Each waits for
 * its response, so a slow machine builds up no queue.
 *
 * @param hasValues adds users of the other routes, and a client that records the values of each pod.
 */
export async function startTraffic(
  url: string,
  exchanges: Exchange[],
  hasValues: boolean,
): Promise<() => Promise<void>> {
  const { token } = JSON.parse((await send(`${url}/tokens`, { method: 'POST' }))!.body) as { token: string };
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  let payments = 0;
  const payer = { method: 'POST', nextPath: () => `/payments/${++payments}`, intervalMs: paymentIntervalMs };
  const reader = { headers, nextPath: () => '/notes', intervalMs: 400 };
  const clients = [payer, payer, payer, reader, ...(hasValues ? await valueClients(url, headers) : [])];

  let isRunning = true;
  const running = clients.map(async (client: Client) => {
    await delay(client.delayMs ?? 0);
    while (isRunning) {
      const interval = delay(client.intervalMs);
      exchanges.push(await exchange(url, client));
      await interval;
    }
  });
  return async () => {
    isRunning = false;
    await Promise.all(running);
  };
}

/** First adds a note for each user to translate. */
async function valueClients(url: string, headers: SendOptions['headers']): Promise<Client[]> {
  const addition = { method: 'POST', headers, body: JSON.stringify({ text: note }) };
  const clients: Client[] = [];
  for (let id = 1; id <= users; id++) {
    await send(`${url}/notes`, addition);
    clients.push(
      { ...addition, nextPath: () => '/notes', intervalMs: 1_000 },
      { headers, nextPath: () => '/notes/search?words=paper', intervalMs: 1_000 },
      { method: 'POST', headers, nextPath: () => `/notes/${id}/translation`, intervalMs: 1_000 },
    );
  }
  const spread = clients.map((client, index) => ({ ...client, delayMs: (1_000 * index) / clients.length }));
  return [...spread, { nextPath: () => variablesPath, intervalMs: 200 }];
}

async function exchange(url: string, client: Client): Promise<Exchange> {
  const [path, startedAt] = [client.nextPath(), Date.now()];
  const { status, body, process } = (await send(url + path, client)) ?? {
    status: 503,
    body: 'the proxy is unreachable',
    process: undefined,
  };
  const kept = status >= 300 || path === variablesPath ? body : '';
  return {
    method: client.method ?? 'GET',
    path,
    startedAt,
    endedAt: Date.now(),
    status,
    body: kept,
    process,
  };
}
