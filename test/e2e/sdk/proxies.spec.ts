import { type ConclaveClient, type ConnectionState } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GrpcProxyProcess } from '../../members/grpc-proxy-process.js';
import { hasProgram } from '../../members/member-process.js';
import { NginxProcess } from '../../members/nginx-process.js';
import { quickTargets } from '../../members/targets.js';
import { listClients } from '../server/list-clients.js';
import { shareMembers } from './test-members.js';

const sharedMember = shareMembers();

async function behind(kind: (typeof quickTargets)[number], start: (member: string) => Promise<Proxy>) {
  const fixture = await sharedMember(kind);
  const proxy = await start(fixture.address);
  onTestFinished(() => proxy.stop());
  const client = fixture.client({ endpoints: [proxy.address] });
  onTestFinished(() => client.close());
  const states: ConnectionState['kind'][] = [];
  client.connection$.subscribe(({ kind: state }) => states.push(state));
  return { fixture, client, direct: fixture.client(), states };
}

interface Proxy {
  readonly address: string;
  stop(): Promise<void>;
}

/** Opens watches on different keys. Returns the number of events of each. */
async function watched(client: ConclaveClient, count: number): Promise<number[]> {
  const { revision } = await client.kv.put('start', '');
  const seen = Array.from({ length: count }, () => 0);
  for (const index of seen.keys()) {
    client.watch
      .events(`w/${index}`, { fromRevision: revision, trackKeys: false })
      .subscribe(({ changes }) => {
        seen[index] = (seen[index] ?? 0) + changes.length;
      });
  }
  return seen;
}

const within = { timeout: 20_000 };

describe.runIf(hasProgram('nginx')).each(quickTargets)('behind nginx, %s', (kind) => {
  it('answers while more watches run than a connection may have streams, and tells each what is its own', async () => {
    const { client, direct } = await behind(kind, (member) => NginxProcess.start({ members: [member] }));
    const seen = await watched(client, 300);
    await client.kv.get('x');
    await Promise.all(seen.map((_, index) => direct.kv.put(`w/${index}`, 'x')));
    await expect.poll(() => seen.every((events) => events === 1), within).toBe(true);
  });

  it('loses no call, no event and no connection when connections end after 20 requests', async () => {
    const directives = 'keepalive_requests 20;';
    const { client, states } = await behind(kind, (member) =>
      NginxProcess.start({ members: [member], directives }),
    );
    const seen = await watched(client, 3);
    for (let round = 0; round < 50; round += 1) {
      await Promise.all([0, 1, 2].map((index) => client.kv.put(`w/${index}`, String(round))));
    }
    await expect.poll(() => seen, within).toEqual([50, 50, 50]);
    expect(states).toEqual(['idle', 'connecting', 'connected']);
  });

  it('keeps a lock, and tells of its end, when quiet streams are cut after a second', async () => {
    const directives = 'grpc_read_timeout 1s; client_body_timeout 1s;';
    const { client, direct } = await behind(kind, (member) =>
      NginxProcess.start({ members: [member], directives }),
    );
    const handle = await client.locks.mutex('m', { ttl: '5s' }).acquire();
    const lost = new Promise((resolve) => handle.signal.addEventListener('abort', resolve));
    let cuts = 0;
    client.watch.open('quiet').subscribe(({ kind: signal }) => (cuts += signal === 'stale' ? 1 : 0));
    await expect.poll(() => cuts, within).toBeGreaterThan(2);
    expect(handle.isHeld()).toBe(true);
    await direct.kv.delete(handle.key);
    await lost;
    expect(handle.signal.reason).toMatchObject({ lossReason: 'key-deleted' });
  });
});

it.runIf(hasProgram('nginx'))('lists every client that shares a connection of nginx', async () => {
  const fixture = await sharedMember('conclave');
  const proxy = await NginxProcess.start({ members: [fixture.address], reusesConnections: true });
  onTestFinished(() => proxy.stop());
  const apps = ['first', 'second', 'third'];
  for (const app of apps) {
    await using client = fixture.client({ endpoints: [proxy.address], config: { app, env: 'shared' } });
    await client.kv.put(app, 'x');
  }
  const { clients } = await listClients(fixture.address);
  expect(clients.flatMap(({ app, env }) => (env === 'shared' ? [app] : [])).sort()).toEqual(apps);
});

describe.runIf(hasProgram('etcd')).each(quickTargets)('behind etcd’s gRPC proxy, %s', (kind) => {
  it('is one and the same store: watches, a lock and its loss', async () => {
    const { client, direct, states } = await behind(kind, (member) => GrpcProxyProcess.start(member));
    const replaced: unknown[] = [];
    client.store.replaced$.subscribe((replacement) => replaced.push(replacement));
    const seen = await watched(client, 20);
    for (const index of seen.keys()) await client.kv.put(`w/${index}`, 'x');
    await expect.poll(() => seen.every((events) => events === 1), within).toBe(true);
    const handle = await client.locks.mutex('m', { ttl: '5s' }).acquire();
    let renewals = 0;
    handle.validity$.subscribe(({ kind: validity }) => (renewals += validity === 'held' ? 1 : 0));
    await expect.poll(() => renewals, within).toBeGreaterThan(2);
    const lost = new Promise((resolve) => handle.signal.addEventListener('abort', resolve));
    await direct.kv.delete(handle.key);
    await lost;
    expect(handle.signal.reason).toMatchObject({ lossReason: 'key-deleted' });
    expect(replaced).toEqual([]);
    expect(states).toEqual(['idle', 'connecting', 'connected']);
  });
});
