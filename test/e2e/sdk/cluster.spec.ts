import {
  type ClientOptions,
  type ConclaveClient,
  createClient,
  type KeyChange,
  MaybeAppliedError,
} from '@conclave/client';
import { BehaviorSubject, filter, firstValueFrom, map } from 'rxjs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { type MemberKind } from '../../members/member-process.js';
import { etcdctl } from '../../members/etcdctl.js';
import { hasEtcdctl, quickTargets, targets } from '../../members/targets.js';
import { Relay } from '../../members/relay.js';
import { ownMember } from './test-members.js';

async function start(kind: MemberKind): Promise<MemberCluster> {
  const cluster = await MemberCluster.create(kind, 3);
  onTestFinished(() => cluster.remove());
  await cluster.start();
  return cluster;
}

function connect(options: ClientOptions): ConclaveClient {
  const client = createClient({ requestTimeout: '30s', ...options });
  onTestFinished(() => client.close({ drain: '1s' }));
  return client;
}

/** Resolves when the client uses exactly these endpoints. */
async function endpointsAre(client: ConclaveClient, urls: readonly string[]): Promise<void> {
  const wanted = [...urls].sort().join();
  await firstValueFrom(client.cluster.endpoints$.pipe(filter((list) => [...list].sort().join() === wanted)));
}

async function connectedTo(client: ConclaveClient): Promise<string> {
  const endpoint$ = client.connection$.pipe(
    map((state) => (state.kind === 'connected' ? state.endpoint : undefined)),
    filter((endpoint) => endpoint !== undefined),
  );
  return firstValueFrom(endpoint$);
}

/** Repeats a put, because etcd gives up on writes during a change of the leader. */
async function putUntilAcknowledged(client: ConclaveClient, key: string, value: string): Promise<void> {
  for (;;) {
    try {
      return void (await client.kv.put(key, value));
    } catch (error) {
      if (!(error instanceof MaybeAppliedError)) throw error;
    }
  }
}

it('a stopping member moves its clients, which keep their locks', async () => {
  const cluster = await start('conclave');
  const { leaderId, memberId } = await connect({ endpoints: cluster.urls }).cluster.status(cluster.urls[0]);
  const follower = cluster.members[leaderId === memberId ? 1 : 0];
  // A proxy does not forward the member's request to leave.
  const endpoints = new BehaviorSubject<readonly string[]>([follower.ownUrl]);
  const clients = Array.from({ length: 40 }, () => connect({ endpoints }));
  const locks = await Promise.all(clients.map(({ locks }, at) => locks.mutex(`moved/${at}`).acquire()));
  endpoints.next(cluster.members.map(({ ownUrl }) => ownUrl));
  const suspended = new Set<ConclaveClient>();
  for (const client of clients)
    client.connection$.subscribe(({ kind }) => kind === 'suspended' && suspended.add(client));
  await follower.stop();
  expect(suspended.size, 'clients that lost their connection').toBeLessThan(clients.length);
  expect(await Promise.all(clients.map(connectedTo))).not.toContain(follower.ownUrl);
  expect(locks.filter((lock) => !lock.isHeld())).toEqual([]);
});

describe.each(quickTargets)('a cluster of %s', (kind) => {
  it('is found through one member, reports the status of each, and is used without the first', async () => {
    const cluster = await start(kind);
    const [first] = cluster.members;
    if (first === undefined) throw new Error('no members');
    const client = connect({ endpoints: [first.url], discovery: { every: '500ms' } });
    await client.kv.put('k', '1');
    await endpointsAre(client, cluster.urls);
    const members = await client.cluster.members();
    expect(
      members
        .map((member) => member.clientUrls)
        .flat()
        .sort(),
    ).toEqual([...cluster.urls].sort());
    expect(members.every((member) => !member.isLearner && member.id !== 0n)).toBe(true);
    const statuses = await Promise.all(cluster.urls.map((url) => client.cluster.status(url)));
    expect(new Set(statuses.map((status) => status.leaderId)).size).toBe(1);
    expect(new Set(statuses.map((status) => status.memberId))).toEqual(new Set(members.map(({ id }) => id)));
    for (const status of statuses) {
      expect(status).toMatchObject({ isLearner: false, errors: [] });
      expect(status.databaseBytes).toBeGreaterThan(0n);
    }
    await first.stop('SIGKILL');
    await putUntilAcknowledged(client, 'k', '2');
    expect((await client.kv.get('k'))?.text).toBe('2');
    expect(cluster.urls.slice(1)).toContain(await connectedTo(client));
    const gone = client.cluster.status(first.url, { timeoutMs: 2_000 });
    await expect(gone).rejects.toMatchObject({ code: 'unavailable' });
  });

  it.runIf(hasEtcdctl)('is used without a member that was lost', async () => {
    const cluster = await start(kind);
    const client = connect({ endpoints: cluster.urls, discovery: { every: '300ms' } });
    await client.ready();
    const used = await connectedTo(client);
    const members = await client.cluster.members();
    const leaving = members.find((member) => member.clientUrls.includes(used));
    const rest = cluster.urls.filter((url) => url !== used);
    // etcd rejects a removal until its members have been connected for some seconds.
    await vi.waitFor(() => etcdctl(rest[0], 'member', 'remove', leaving!.id.toString(16)), { interval: 200 });
    await endpointsAre(client, rest);
    await putUntilAcknowledged(client, 'k', '1');
    expect(rest).toContain(await connectedTo(client));
  });
});

describe.runIf(hasEtcdctl)('a learner', () => {
  it.each(quickTargets)(
    'of %s is used only for serializable reads, and only by clients that know no other member',
    async (kind) => {
      const cluster = await MemberCluster.create(kind, 1);
      onTestFinished(() => cluster.remove());
      await cluster.start();
      const [voter] = cluster.members;
      if (voter === undefined) throw new Error('no member');
      const client = connect({ endpoints: [voter.url], discovery: { every: '300ms' } });
      await client.kv.put('k', '1');
      const learner = await cluster.prepareJoining('learner');
      etcdctl(voter.address, 'member', 'add', 'learner', '--learner', `--peer-urls=${learner.peerUrl}`);
      await learner.start();
      const reader = connect({ endpoints: [learner.url] });
      await vi.waitUntil(
        async () => (await reader.kv.get('k', { serializable: true }))?.text === '1',
        60_000,
      );
      await expect(reader.kv.put('k', '2', { timeoutMs: 1_000 })).rejects.toMatchObject({
        code: 'unavailable',
        reason: 'NotSupportedForLearner',
      });
      const members = await client.cluster.members();
      const found = members.find((member) => member.isLearner);
      expect(members).toHaveLength(2);
      expect(found).toMatchObject({ name: 'learner', clientUrls: [learner.url] });
      const both = connect({ endpoints: [learner.url, voter.url] });
      await both.ready();
      expect(await connectedTo(both)).toBe(voter.url);
      await endpointsAre(client, [voter.url]);
    },
  );
});

describe.each(targets)('a connection to %s', (kind) => {
  it('P28 that stays open and gives no sign of life is left, with its watch and its lease, for another', async () => {
    const fixture = await ownMember(kind);
    const lines = await Promise.all([0, 1].map(() => Relay.to(fixture.member.clientPort)));
    for (const line of lines) onTestFinished(() => line.close());
    const client = connect({
      endpoints: lines.map((line) => line.url),
      keepalive: { time: '500ms', timeout: '500ms' },
      dialTimeout: '1s',
    });
    const changes: KeyChange[] = [];
    client.watch.events('k', { initial: true }).subscribe((batch) => changes.push(...batch.changes));
    const lease = await client.leases.grant({ ttl: '20s' });
    await client.kv.put('k', '1');
    // A watch has no position to resume from until the server has responded to it.
    await expect.poll(() => changes).toHaveLength(1);
    const used = await connectedTo(client);
    lines.find((line) => line.url === used)?.fallSilent();
    const other = lines.find((line) => line.url !== used)?.url;
    const moved$ = client.connection$.pipe(
      filter((state) => state.kind === 'connected' && state.endpoint === other),
    );
    // There are no calls meanwhile. The watch alone makes the client check the connection.
    await firstValueFrom(moved$);
    await fixture.client().kv.put('k', '2');
    await client.kv.put('k', '3');
    expect((await client.kv.get('k'))?.version).toBe(3n);
    await expect.poll(() => changes).toHaveLength(3);
    expect(
      changes.map((change) => (change.type === 'put' ? Buffer.from(change.value).toString() : '-')),
    ).toEqual(['1', '2', '3']);
    expect(lease.isAlive()).toBe(true);
  });
});
