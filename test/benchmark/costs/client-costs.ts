import { type ClientWarning, type ConclaveClient, createClient } from '@conclave/client';
import { CronTime } from 'cron';
import { setTimeout as delay } from 'node:timers/promises';
import { type Limit } from '../cluster/limit.js';
import { Target } from '../target.js';

/** Claims expire after this time, so the entries per run are steady only from then on. */
const ttlMs = 6_000;
const periodMs = 2_000;
const warmUpPeriods = ttlMs / periodMs + 2;
const leakBatch = 5;
/** A new client reports within a second. */
const quietMs = 2_000;
const eventsPerClientMax = 10;

/**
 * What SDK clients cost the store as their number grows. Each row has a new member, and its clients are in this process.
 *
 * - Jobs: 3 or 30 clients run one job every 2 s, with a `ttl` of 6 s. Once claims have begun to expire, the growth of
 *   `etcd_server_proposals_committed_total` over 10 runs (quick: 4) is divided by the runs. It includes the grant and
 *   the expiry of each claim's lease, but not the first run, in which no replica is first yet.
 * - Leaks: clients with one instance ID are created five at a time, read a namespace and stay open. The figure is the
 *   growth of `etcd_debugging_mvcc_events_total` until it has been constant for 2 s. The limit is linear, with 10 events
 *   per client. A quick run stops after 100 clients.
 */
export async function measureClientCosts(isQuick: boolean): Promise<Limit[]> {
  const periods = isQuick ? 4 : 10;
  const fleets = [
    withMember((target, open) => entriesPerRun(target, open, { replicas: 3, atMost: 5, periods })),
    withMember((target, open) => entriesPerRun(target, open, { replicas: 30, atMost: 8, periods })),
  ];
  // If one fails, the other must still remove its member.
  await Promise.allSettled(fleets);
  const jobs = await Promise.all(fleets);
  const leaks = await withMember((target, open) => leakEvents(target, open, isQuick ? [100] : [100, 400]));
  return [...jobs, ...leaks];
}

type OpenClient = (
  instanceId: string,
  report: boolean,
  onWarning: (warning: ClientWarning) => void,
) => ConclaveClient;

async function withMember<T>(measure: (target: Target, open: OpenClient) => Promise<T>): Promise<T> {
  const target = await Target.create('conclave');
  const clients: ConclaveClient[] = [];
  const open: OpenClient = (instanceId, report, onWarning) => {
    const config = {
      app: 'billing',
      env: 'prod',
      instanceId,
      report,
      cache: false,
      environment: {},
    } as const;
    // The benchmark counts, so a busy machine should only delay requests.
    clients.push(
      createClient({ endpoints: [target.url], scope: 'global', requestTimeout: '30s', config, onWarning }),
    );
    return clients[clients.length - 1];
  };
  try {
    await target.start();
    return await measure(target, open);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await target.remove();
  }
}

async function entriesPerRun(
  target: Target,
  open: OpenClient,
  { replicas, atMost, periods }: Readonly<Record<'replicas' | 'atMost' | 'periods', number>>,
): Promise<Limit> {
  const runs: number[] = [];
  const schedule = { expression: `*/${periodMs / 1_000} * * * * *`, timeZone: 'UTC' };
  for (let replica = 0; replica < replicas; replica++) {
    const client = open(`worker-${replica}`, false, () => undefined);
    await client.ready();
    client.schedules.job('sync', ({ dueAt }) => runs.push(dueAt.getTime()), {
      parser: CronTime,
      schedule,
      ttl: ttlMs,
    });
  }
  // The leases of the first runs must have expired. This also loads `fetch`, which would delay the first sample.
  for (let period = 0; period < warmUpPeriods; period++) await sampleOf(target, runs);
  const before = await sampleOf(target, runs);
  let after = before;
  for (let period = 0; period < periods; period++) after = await sampleOf(target, runs);
  const [entries, count] = [after.entries - before.entries, after.runs - before.runs];
  if (count === 0 || new Set(runs).size < runs.length)
    throw new Error(`${replicas} replicas did not run each time once: ${runs.join(', ')}`);
  return {
    name: `Raft entries per job run, with ${replicas} replicas`,
    unit: 'per run',
    value: entries / count,
    atMost,
    note: `${entries} entries for ${count} runs`,
  };
}

/** Waits until late in a period, when its run has ended and the other replicas have read that. */
async function sampleOf(
  target: Target,
  runs: readonly number[],
): Promise<Record<'entries' | 'runs', number>> {
  await delay(periodMs - ((Date.now() + periodMs / 4) % periodMs));
  return { entries: await metricOf(target, 'etcd_server_proposals_committed_total'), runs: runs.length };
}

async function leakEvents(target: Target, open: OpenClient, sizes: readonly number[]): Promise<Limit[]> {
  let warnings = 0;
  const leak = (): Promise<unknown> => {
    const client = open('web-1', true, ({ code }) => void (warnings += Number(code === 'too-many-clients')));
    return new Promise((next, error) => client.config.document$('main').subscribe({ next, error }));
  };
  const limits: Limit[] = [];
  const before = await settledEvents(target, 0);
  let count = 0;
  for (const size of sizes) {
    for (; count < size; count += leakBatch) await Promise.all(Array.from({ length: leakBatch }, leak));
    limits.push({
      name: `watch events for ${size} leaked clients`,
      unit: 'count',
      value: (await settledEvents(target, quietMs)) - before,
      atMost: eventsPerClientMax * size,
      note: `${warnings} leak warning${warnings === 1 ? '' : 's'}`,
    });
  }
  const { count: rows } = await open('reader', false, () => undefined).kv.range('/conclave/instances/', {
    prefix: true,
  });
  if (rows === 0n) throw new Error('the leaked clients have not reported their instance');
  return limits;
}

async function settledEvents(target: Target, forMs: number): Promise<number> {
  for (let last = -1; ; await delay(forMs)) {
    const events = await metricOf(target, 'etcd_debugging_mvcc_events_total');
    if (events === last) return events;
    last = events;
  }
}

async function metricOf(target: Target, name: string): Promise<number> {
  const value = await target.metric(name);
  if (value === undefined) throw new Error(`the member has no metric ${name}`);
  return value;
}
