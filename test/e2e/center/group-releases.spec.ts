import { type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient, createClient, type DocumentView } from '@conclave/client';
import { afterEach, expect, it } from 'vitest';
import { openTestCenter, person, type TestCenter } from '../../../apps/center/src/testing/test-center.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { etcdctl } from '../client/etcdctl.js';
import { hasEtcdctl } from '../client/targets.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const releases = isFull ? 1_000 : 12;
const releasesPerLeader = isFull ? 20 : 4;
const ann = person('Ann');
const defaults: NamespaceName = { env: 'prod', app: 'platform', namespace: 'defaults' };
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };

const toEnd: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const end of toEnd.splice(0).reverse()) await end();
});

function connect(
  cluster: MemberCluster,
  options: Partial<Parameters<typeof createClient>[0]> = {},
): ConclaveClient {
  const client = createClient({ endpoints: cluster.urls, requestTimeout: '30s', ...options });
  toEnd.push(() => client.close());
  return client;
}

async function openCenter(client: ConclaveClient): Promise<TestCenter> {
  const center = await openTestCenter(client, { wall: () => Date.now() });
  toEnd.push(() => center.close());
  await center.catalogue.createEnv(ann, { name: 'prod' });
  for (const { app, namespace } of [defaults, billing, limits]) {
    if (namespace !== 'limits') await center.catalogue.createApp(ann, { name: app });
    await center.catalogue.createNamespace(ann, app, { name: namespace, isPublic: app === 'platform' });
  }
  return center;
}

/** Repeats an action, because it may fail or lose its answer during a change of the leader. */
async function insist(deed: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await deed();
      return;
    } catch (error) {
      if (attempt === 20 || !(error instanceof Error)) throw error;
    }
  }
}

async function draft(center: TestCenter, name: NamespaceName, round: number): Promise<void> {
  const { draft: before } = await center.drafts.read(ann, name);
  const below = name === billing ? { extends: ['platform/defaults'] } : {};
  const content = `${name.app}: ${round}\n`;
  await center.drafts.save(ann, name, { content, seen: before?.revision ?? '0', ...below });
}

async function release(
  center: TestCenter,
  round: number,
  documents = [defaults, billing, limits],
): Promise<void> {
  for (const name of documents) await insist(() => draft(center, name, round));
  await insist(async () => {
    // The answer to the release may have been lost. Its drafts are gone then.
    const { draft: open } = await center.drafts.read(ann, defaults);
    if (open !== null) await center.releases.release(ann, { env: 'prod', documents });
  });
}

function moveLeader({ addresses }: MemberCluster): void {
  // The ids have 64 bits, so a JSON parser would round them.
  const status = etcdctl(addresses, 'endpoint', 'status', '--write-out=json');
  const [, leader] = /"leader":(\d+)/.exec(status) ?? [];
  const members = [...status.matchAll(/"member_id":(\d+)/g)].map(([, id]) => id);
  const next = members.find((id) => id !== leader) ?? '';
  etcdctl(addresses, 'move-leader', BigInt(next).toString(16));
}

/** Records the round of each namespace whenever the view of an instance changes. */
function follow(reader: ConclaveClient, look: (rounds: readonly unknown[]) => void): void {
  for (const name of ['billing', 'limits']) reader.config.document$(name).subscribe();
  reader.config.snapshot$().subscribe((views: ReadonlyMap<string, DocumentView>) => {
    const [first, second] = ['billing', 'limits'].map((name) => views.get(name)?.tree);
    look([first?.['platform'], first?.['shop'], second?.['shop']]);
  });
}

it.runIf(hasEtcdctl)(
  'three namespaces, one of them of another app, are never seen apart while leaders change',
  async () => {
    const cluster = await MemberCluster.create('conclave', 3);
    toEnd.push(() => cluster.remove());
    await cluster.start();
    const center = await openCenter(connect(cluster));
    await release(center, 0);
    const identity = { app: 'shop', env: 'prod', instanceId: 'pod' };
    const config = { ...identity, cache: false, environment: {}, report: false } as const;
    let seen: readonly unknown[] = [];
    const mixed: unknown[] = [];
    follow(connect(cluster, { config }), (rounds) => {
      seen = rounds;
      if (new Set(rounds).size !== 1) mixed.push(rounds);
    });
    // A value that is released alone arrives alone.
    await release(center, -1, [defaults]);
    await expect.poll(() => mixed.splice(0), { timeout: 20_000 }).toEqual([[-1, 0, 0]]);
    for (let round = 1; round <= releases; round += 1) {
      if (round % releasesPerLeader === 0) moveLeader(cluster);
      await release(center, round);
    }
    await expect.poll(() => seen, { timeout: 20_000 }).toEqual([releases, releases, releases]);
    expect(mixed).toEqual([]);
  },
  10 * 60_000,
);
