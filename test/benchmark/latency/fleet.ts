import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';
import { type Figures } from '../sdk/task.js';

export const fleetNamespace = { env: 'prod', app: 'shop', namespace: 'billing' } as const;

/** Hundreds of TLS handshakes at once in one process can exceed the dial timeout, and then all of them start over. */
const waveSize = 25;
/** Closing hundreds of clients would delay the last release in the other processes. */
const lingerMs = 5_000;

export interface FleetTask {
  readonly kind: 'fleet';
  /** The number of the first instance. */
  readonly first: number;
  readonly size: number;
  /** Releases at the beginning that are not measured. */
  readonly warmUps: number;
  /** The number of releases after which the fleet ends. */
  readonly releases: number;
  readonly connection?: Pick<ClientOptions, 'auth' | 'tls'>;
}

/**
 * Starts instances, spread over the members. Each has its own client, connection and report. The released
 * value contains the time of its release, so each callback can measure the delay.
 *
 * @param address `host:port` of every member, separated by commas.
 */
export async function followReleases(address: string, task: FleetTask): Promise<Figures> {
  const { first, size, warmUps, releases } = task;
  const endpoints = address.split(',');
  const delays: number[] = [];
  let missing = size * releases;
  let isOver: () => void = () => undefined;
  const over = new Promise<void>((resolve) => (isOver = resolve));
  const arrived = (sentAt: unknown): void => {
    if (missing <= size * (releases - warmUps)) delays.push(Date.now() - Number(sentAt));
    if (--missing === 0) isOver();
  };
  const clients: ConclaveClient[] = [];
  while (clients.length < size) {
    const wave = Array.from({ length: Math.min(waveSize, size - clients.length) }, (_, at) =>
      startInstance(endpoints, first + clients.length + at, arrived, task),
    );
    clients.push(...wave);
    await Promise.all(wave.map((client) => client.ready()));
  }
  await over;
  await sleep(lingerMs);
  await Promise.all(clients.map((client) => client.close()));
  delays.sort((a, b) => a - b);
  return { p99Ms: delays[Math.floor(delays.length * 0.99)], medianMs: delays[delays.length >> 1] };
}

function startInstance(
  endpoints: readonly string[],
  number: number,
  arrived: (sentAt: unknown) => void,
  { connection }: FleetTask,
): ConclaveClient {
  const at = number % endpoints.length;
  const { app, env, namespace } = fleetNamespace;
  const client = createClient({
    ...connection,
    endpoints: [...endpoints.slice(at), ...endpoints.slice(0, at)],
    config: {
      app,
      env,
      instanceId: `pod-${number}`,
      build: 'v0',
      cache: false,
      environment: {},
    },
  });
  let isFirst = true;
  client.config.document$(namespace).subscribe(({ tree }) => {
    if (!isFirst) arrived(tree['sentAt']);
    isFirst = false;
  });
  return client;
}
