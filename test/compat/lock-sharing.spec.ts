import { existsSync } from 'node:fs';
import { type ConclaveClient, createClient, type LeaderInfo } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { useSamples } from '../docs/samples.js';
import { shopScope } from '../e2e/sdk/shop-url.js';
import { runCommand } from '../e2e/server/command.js';
import { MemberCluster } from '../members/member-cluster.js';
import { hasProgram } from '../members/member-process.js';
import { bytes, ok, patience, QueueSubject, statusOf } from './queue-subject.js';

const samples = await useSamples('locks-etcd');
const python = '/usr/bin/python3';

describe('a caller of the Lock and Election services and the SDK at another member', () => {
  let cluster: MemberCluster;
  let servers: QueueSubject[];
  let sdk: ConclaveClient;

  beforeAll(async () => {
    cluster = await MemberCluster.create('conclave', 3);
    await cluster.start();
    servers = cluster.members.map((member) => new QueueSubject(member));
    sdk = createClient({ endpoints: [cluster.urls[2]] });
  });

  afterAll(async () => {
    await sdk?.close({ drain: '2s' });
    for (const server of servers ?? []) server.client.close();
    await cluster?.remove();
  });

  it('exclude each other under the etcd name of the mutex', async () => {
    const [server] = servers;
    const mutex = sdk.locks.mutex('invoice/42');
    const name = 'locks/invoice%2F42';
    const theirs = ok(await server.lock(name, await server.grant()));
    expect(await mutex.tryAcquire()).toBeNull();
    const acquiring = mutex.acquire();
    await server.untilLength(name, 2);
    ok(await server.unlock(theirs.key));
    const ours = await acquiring;
    const waiting = server.lock(name, await server.grant());
    await server.untilLength(name, 2);
    const queued = (await server.entries(name)).map(({ create_revision }) => create_revision);
    await ours.release();
    // The lock is granted at the revision of the release, which follows the waiter's own write.
    expect(queued).toContain(ok(await waiting).header!.revision - 1n);
    expect(queued).toContain(ours.token);
  });

  it('take turns as leader, and observe values that are not text', async () => {
    const [server] = servers;
    const election = sdk.elections.election('scheduler');
    const name = 'elections/scheduler';
    const seen: (LeaderInfo | null)[] = [];
    const subscription = election.observe().subscribe((leader) => seen.push(leader));
    const sees = (value: string) =>
      expect.poll(() => Buffer.from(seen.at(-1)?.value ?? 'none'), patience).toEqual(bytes(value));
    const { leader } = ok(await server.campaign(name, await server.grant(), '\xff\0{'));
    await sees('\xff\0{');
    const campaign = election.campaign({ value: 'node' });
    await server.untilLength(name, 2);
    ok(await server.proclaim(leader, ''));
    await sees('');
    expect(await election.leader()).toMatchObject({ term: leader!.rev, leaseId: leader!.lease, text: '' });
    ok(await server.resign(leader));
    const leadership = await campaign;
    const next = server.campaign(name, await server.grant(), 'go');
    await server.untilLength(name, 2);
    expect(String(ok(await server.leader(name)).kv!.value)).toBe('node');
    await leadership.resign();
    const elected = ok(await next);
    expect(elected.header!.revision).toBeGreaterThan(elected.leader!.rev);
    await sees('go');
    subscription.unsubscribe();
  });

  it.skipIf(!hasProgram('etcdctl') || !existsSync(python))(
    'share a mutex with the samples of the guide',
    async () => {
      const shop = createClient({ endpoints: [cluster.urls[2]], ...shopScope });
      onTestFinished(() => shop.close());
      const name = '/conclave/scopes/dev/shop/locks/report';
      const held = await shop.locks.mutex('report').acquire();
      const runs = samples
        .takeAll()
        .map(({ language, code }, at) =>
          runCommand(language === 'sh' ? 'sh' : python, [
            '-c',
            code.replaceAll('http://127.0.0.1:2379', cluster.members[at].ownUrl),
          ]),
        );
      await servers[0].untilLength(name, 3);
      await held.release();
      for (const { code, stdout, stderr } of await Promise.all(runs))
        expect([code, String(stdout)], stderr).toEqual([0, 'working\n']);
      await servers[0].untilLength(name, 0);
    },
  );

  it('lose no lock when a member stops, and its waiters leave the queue', async () => {
    const [server] = servers;
    ok(await server.lock('locks/stop', await server.grant()));
    const overGrpc = server.lock('locks/stop', await server.grant());
    const overJson = server.post('lock/lock', {
      name: btoa('locks/stop'),
      lease: String(await server.grant()),
    });
    await server.untilLength('locks/stop', 3);
    await server.member.stop();
    expect([statusOf(await overGrpc), (await overJson).status]).toEqual([
      '14: etcdserver: server stopped',
      503,
    ]);
    await servers[2].untilLength('locks/stop', 1);
    expect(await sdk.locks.mutex('stop').tryAcquire()).toBeNull();
  });
});
