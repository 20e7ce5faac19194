import { setTimeout as sleep } from 'node:timers/promises';
import { type ConclaveClient, createClient } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { Balancer } from '../members/balancer.js';
import { SeparableCluster } from '../members/separable-cluster.js';

async function startCluster(): Promise<SeparableCluster> {
  const cluster = await SeparableCluster.create('conclave', 3);
  onTestFinished(() => cluster.remove());
  await cluster.start(['--center=off']);
  return cluster;
}

async function startBalancer(ports: readonly number[]): Promise<Balancer> {
  const balancer = await Balancer.to(ports);
  onTestFinished(() => balancer.close());
  return balancer;
}

function connect(count: number, { address }: Balancer): readonly ConclaveClient[] {
  const clients = Array.from({ length: count }, () =>
    createClient({ endpoints: [address], onWarning: () => undefined }),
  );
  onTestFinished(
    async () => void (await Promise.all(clients.map((client) => client.close({ drain: '100ms' })))),
  );
  return clients;
}

it('behind a TCP balancer, 100 holders keep their locks while one member of three is cut off', async () => {
  const cluster = await startCluster();
  const balancer = await startBalancer(cluster.clientPorts);
  const clients = connect(100, balancer);
  const locks = await Promise.all(clients.map((client, at) => client.locks.mutex(`lock-${at}`).acquire()));
  const [port] = cluster.clientPorts;
  expect(balancer.portsInUse.filter((each) => each === port).length).toBeGreaterThan(20);
  cluster.cutOff(port);
  // Twice the TTL. The balancer keeps sending a third of the new connections to that member.
  await sleep(30_000);
  expect(locks.filter((lock) => lock.isHeld())).toHaveLength(100);
  // A client whose request is overdue dials again, and can reach that member for a moment.
  await expect.poll(() => balancer.portsInUse).not.toContain(port);
});

/** With many more, a busy machine limits the rate of connections, which would hide missing pauses. */
const waitingClients = 30;
/** Under half of what a client with three addresses opens in that minute on an idle machine. */
const connectionsPerClientMax = 50;

it('without a quorum, clients of one address pause between connections, and get serializable reads', async () => {
  const cluster = await startCluster();
  const balancer = await startBalancer(cluster.clientPorts);
  const [holder, ...clients] = connect(waitingClients + 1, balancer);
  const mutex = holder.locks.mutex('contended');
  await mutex.acquire();
  for (const client of clients) {
    client.watch.events('key').subscribe();
    client.locks
      .mutex('contended')
      .acquire({ wait: '5m' })
      .catch(() => undefined);
  }
  await expect.poll(async () => (await mutex.queue()).length, { timeout: 30_000 }).toBe(waitingClients + 1);
  const before = balancer.accepted;
  for (const port of cluster.clientPorts) cluster.cutOff(port);
  const reads: Promise<boolean>[] = [];
  for (let round = 0; round < 12; round += 1) {
    await sleep(5_000);
    for (const { kv } of clients)
      reads.push(
        kv.get('key', { serializable: true }).then(
          () => true,
          () => false,
        ),
      );
  }
  expect(balancer.accepted - before).toBeLessThanOrEqual(connectionsPerClientMax * waitingClients);
  expect(await Promise.all(reads)).not.toContain(false);
});
