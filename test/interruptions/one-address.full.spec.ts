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

function connect(count: number, balancers: readonly Balancer[]): readonly ConclaveClient[] {
  const endpoints = balancers.map(({ address }) => address);
  const clients = Array.from({ length: count }, () =>
    createClient({ endpoints, onWarning: () => undefined }),
  );
  onTestFinished(
    async () => void (await Promise.all(clients.map((client) => client.close({ drain: '100ms' })))),
  );
  return clients;
}

it('behind a TCP balancer, 100 holders keep their locks while one member of three is cut off', async () => {
  const cluster = await startCluster();
  const balancer = await startBalancer(cluster.clientPorts);
  const clients = connect(100, [balancer]);
  const locks = await Promise.all(clients.map((client, at) => client.locks.mutex(`lock-${at}`).acquire()));
  const [port] = cluster.clientPorts;
  expect(balancer.portsInUse.filter((each) => each === port).length).toBeGreaterThan(20);
  cluster.cutOff(port);
  // Twice the TTL. The balancer keeps sending a third of the new connections to that member.
  await sleep(30_000);
  expect(locks.filter((lock) => lock.isHeld())).toHaveLength(100);
  expect(balancer.portsInUse).not.toContain(port);
}, 120_000);

interface QuorumLoss {
  readonly connections: number;
  readonly failedReads: number;
}

/** 200 clients with a watch and a waiting claim each, while all members run for 60 s without a leader. */
async function withoutQuorum(addresses: 1 | 3): Promise<QuorumLoss> {
  const cluster = await startCluster();
  const targets = addresses === 1 ? [cluster.clientPorts] : cluster.clientPorts.map((port) => [port]);
  const balancers = await Promise.all(targets.map(startBalancer));
  const [holder, ...clients] = connect(201, balancers);
  const mutex = holder.locks.mutex('contended');
  await mutex.acquire();
  for (const client of clients) {
    client.watch.events('key').subscribe();
    client.locks
      .mutex('contended')
      .acquire({ wait: '5m' })
      .catch(() => undefined);
  }
  await expect.poll(async () => (await mutex.queue()).length, { timeout: 30_000 }).toBe(201);
  const accepted = (): number => balancers.reduce((sum, balancer) => sum + balancer.accepted, 0);
  const before = accepted();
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
  const connections = accepted() - before;
  const failedReads = (await Promise.all(reads)).filter((hasSucceeded) => !hasSucceeded).length;
  await Promise.all([holder, ...clients].map((client) => client.close({ drain: '100ms' })));
  return { connections, failedReads };
}

it('without a quorum, one address gets at most half the connections of three, and serves serializable reads', async () => {
  const one = await withoutQuorum(1);
  const three = await withoutQuorum(3);
  expect(one.connections).toBeLessThanOrEqual(three.connections / 2);
  expect(one.failedReads).toBe(0);
}, 300_000);
