import { type NamespaceName } from '@conclave/center-api';
import { type ClientOptions, type ConclaveClient, createClient, type DocumentView } from '@conclave/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openTestCenter, person, type TestCenter } from '../../../apps/center/src/testing/test-center.js';
import { Operator } from '../../e2e/cli/operator.js';
import { clusterFlag, createMembers, type InProcessMember } from '../in-process-member.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const releases = isFull ? 200 : 12;
const releasesPerLeader = isFull ? 20 : 4;
const ann = person('Ann');
const defaults: NamespaceName = { env: 'prod', app: 'platform', namespace: 'defaults' };
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };

function connect(members: readonly InProcessMember[], options: Partial<ClientOptions> = {}): ConclaveClient {
  const client = createClient({
    endpoints: members.map(({ url }) => url),
    requestTimeout: '30s',
    ...options,
  });
  onTestFinished(() => client.close());
  return client;
}

async function openCenter(client: ConclaveClient): Promise<TestCenter> {
  const center = await openTestCenter(client, { wall: () => Date.now() });
  onTestFinished(() => center.close());
  await center.catalogue.createEnv(ann, { name: 'prod' });
  for (const { app, namespace } of [defaults, billing, limits]) {
    if (namespace !== 'limits') await center.catalogue.createApp(ann, { name: app });
    await center.catalogue.createNamespace(ann, app, { name: namespace, isPublic: app === 'platform' });
  }
  return center;
}

async function draft(center: TestCenter, name: NamespaceName, round: number): Promise<void> {
  const { draft: before } = await center.drafts.read(ann, name);
  const below = name === billing ? { extends: ['platform/defaults'] } : {};
  const content = `${name.app}: ${round}\n`;
  await center.drafts.save(ann, name, { content, seen: before?.revision ?? '0', ...below });
}

/** Retries each step, because it may fail or lose its response during a leader change. */
async function release(
  center: TestCenter,
  round: number,
  documents = [defaults, billing, limits],
): Promise<void> {
  for (const name of documents) await vi.waitFor(() => draft(center, name, round));
  await vi.waitFor(async () => {
    // The answer to the release may have been lost. Its drafts are gone then.
    const { draft: open } = await center.drafts.read(ann, defaults);
    if (open !== null) await center.releases.release(ann, { env: 'prod', documents });
  });
}

async function moveLeader(members: readonly InProcessMember[]): Promise<void> {
  const cli = new Operator(members.map(({ address }) => address).join());
  const statuses = await cli.json<{ id: string; role: string }[]>('status');
  await cli.run(`move-leader ${statuses.find(({ role }) => role === 'follower')?.id}`);
}

/** Records the round of each namespace whenever the view of an instance changes. */
function follow(reader: ConclaveClient, look: (rounds: readonly unknown[]) => void): void {
  for (const name of ['billing', 'limits']) reader.config.document$(name).subscribe();
  reader.config.snapshot$().subscribe((views: ReadonlyMap<string, DocumentView>) => {
    const [first, second] = ['billing', 'limits'].map((name) => views.get(name)?.tree);
    look([first?.['platform'], first?.['shop'], second?.['shop']]);
  });
}

it('three namespaces, one of them of another app, are never seen apart while leaders change', async () => {
  const members = await createMembers('m1', 'm2', 'm3');
  await Promise.all(members.map((member) => member.start(clusterFlag(members), '--center=off')));
  const center = await openCenter(connect(members));
  await release(center, 0);
  const identity = { app: 'shop', env: 'prod', instanceId: 'pod' };
  const config = { ...identity, cache: false, environment: {}, report: false } as const;
  let seen: readonly unknown[] = [];
  const mixed: unknown[] = [];
  follow(connect(members, { config }), (rounds) => {
    seen = rounds;
    if (new Set(rounds).size !== 1) mixed.push(rounds);
  });
  // A value that is released alone arrives alone.
  await release(center, -1, [defaults]);
  await expect.poll(() => mixed.splice(0), { timeout: 20_000 }).toEqual([[-1, 0, 0]]);
  for (let round = 1; round <= releases; round += 1) {
    if (round % releasesPerLeader === 0) await moveLeader(members);
    await release(center, round);
  }
  await expect.poll(() => seen, { timeout: 20_000 }).toEqual([releases, releases, releases]);
  expect(mixed).toEqual([]);
}, 600_000);
