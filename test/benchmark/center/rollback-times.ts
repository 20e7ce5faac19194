import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { decodeInstance, instanceKey } from '@conclave/config-model';
import { MemberCluster } from '../../members/member-cluster.js';
import { until } from '../../production/until.js';
import { type Limit } from '../cluster/limit.js';
import { fleetNamespace } from './fleet.js';

/** Polling must not load the center during a measurement. */
const rarely = { intervalMs: 250 };

const { env, ...document } = fleetNamespace;

/** Instances in this process, each with its own client, connection and health check. */
class Fleet {
  readonly clients: ConclaveClient[] = [];
  /** The instances that run the rollout's content. */
  readonly canaries = new Set<number>();
  isFirstSick = false;
  /** When the last canary returned to the current release. */
  restoredAt = 0;
  /** When the first one did, which is just after the abort was committed. */
  firstRestoredAt: number | undefined;

  async add(endpoints: readonly string[]): Promise<void> {
    const number = this.clients.length;
    const client = createClient({
      endpoints: [endpoints[number % endpoints.length]!],
      config: { app: document.app, env, instanceId: `pod-${number}`, cache: false, environment: {} },
    });
    this.clients.push(client);
    client.config.addHealthCheck(() => !(number === 0 && this.isFirstSick && this.canaries.has(0)));
    client.config.document$(document.namespace).subscribe(({ tree }) => {
      if (tree['isCanary'] === true) this.canaries.add(number);
      else if (this.canaries.delete(number)) {
        this.restoredAt = performance.now();
        this.firstRestoredAt ??= this.restoredAt;
      }
    });
    await client.ready();
  }
}

/** Measures the time from one canary's failure report until all instances, which are all canaries, have rolled back. */
export async function measureRollback(instances: number, rounds: number): Promise<Limit> {
  const cluster = await MemberCluster.create('conclave', 3);
  const fleet = new Fleet();
  try {
    await cluster.start();
    const center = new CenterClient({ url: cluster.urls[0]!, author: { kind: 'person', name: 'Ann' } });
    await center.createEnv({ name: env });
    await center.createApp({ name: document.app });
    await center.createNamespace(document.app, { name: document.namespace });
    await center.editDraft(fleetNamespace, { set: { isCanary: false } });
    await center.release({ env, documents: [document] });
    await center.editDraft(fleetNamespace, { set: { isCanary: true } });
    while (fleet.clients.length < instances) await fleet.add(cluster.addresses.split(','));
    const results: RollbackTimes[] = [];
    for (let round = 0; round < rounds; round += 1) results.push(await rollBackOnce(center, fleet));
    const times = results.map(({ lastMs }) => lastMs).sort((a, b) => a - b);
    const firstTimes = results.map(({ firstMs }) => firstMs).sort((a, b) => a - b);
    return {
      name: `failure report to rollback in all ${instances.toLocaleString('en-US')} canaries, slowest of ${rounds}`,
      unit: 'ms',
      value: times.at(-1)!,
      atMost: 1_000,
      note: `median ${times[rounds >> 1]!.toFixed(0)} ms, and ${firstTimes[rounds >> 1]!.toFixed(0)} ms to the first canary; three members; the instances share one process`,
    };
  } finally {
    await Promise.all(fleet.clients.map((client) => client.close()));
    await cluster.remove();
  }
}

interface RollbackTimes {
  readonly firstMs: number;
  readonly lastMs: number;
}

async function rollBackOnce(center: CenterClient, fleet: Fleet): Promise<RollbackTimes> {
  const size = fleet.clients.length;
  const request = { env, documents: [document], plan: { steps: ['100%'], manual: true } };
  await until('the fleet', async () => (await center.rollouts.preview(request)).eligible === size, rarely);
  const rollout = await center.rollouts.start(request);
  await until(
    'the canaries',
    async () => {
      const { healthy, hold } = await center.rollouts.get(rollout);
      return healthy === size && hold === undefined;
    },
    rarely,
  );
  let reportedAt: number | undefined;
  const key = instanceKey({ env, app: document.app, instance: 'pod-0' });
  const watching = fleet.clients[0]!.watch.state(key, {
    codec: { decode: (value) => decodeInstance(Buffer.from(value).toString()) },
  }).subscribe(({ entries }) => {
    if (entries.get(key)?.value.health?.state === 'unhealthy') reportedAt ??= performance.now();
  });
  fleet.firstRestoredAt = undefined;
  fleet.isFirstSick = true;
  await until('the rollback', () => fleet.canaries.size === 0, rarely);
  fleet.isFirstSick = false;
  watching.unsubscribe();
  if (reportedAt === undefined) throw new Error('the rollout ended without a failure report');
  return { firstMs: fleet.firstRestoredAt! - reportedAt, lastMs: fleet.restoredAt - reportedAt };
}
