import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ConclaveClient, createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { etcdctl } from '../../members/etcdctl.js';
import { GrpcProxyProcess } from '../../members/grpc-proxy-process.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { NginxProcess } from '../../members/nginx-process.js';

const asRoot = '--user=root:secret';

async function startEtcd(): Promise<MemberProcess> {
  const member = await MemberProcess.create('etcd', { flags: ['--bcrypt-cost=4'] });
  onTestFinished(() => member.remove());
  await member.start();
  return member;
}

function enableAuth({ address }: MemberProcess): void {
  etcdctl(address, 'user', 'add', 'root:secret');
  etcdctl(address, 'user', 'grant-role', 'root', 'root');
  etcdctl(address, 'auth', 'enable');
}

function connect({ address }: { address: string }): ConclaveClient {
  const auth = { username: 'root', password: 'secret' };
  const client = createClient({ endpoints: [address], auth, onWarning: () => undefined });
  onTestFinished(() => client.close());
  return client;
}

/** Setting a password invalidates the user's tokens, as their expiry does. */
function invalidateTokens({ address }: MemberProcess): Promise<unknown> {
  const admin = createClient({ endpoints: [address], auth: { username: 'root', password: 'secret' } });
  const request = { name: 'root', password: 'secret', hashedPassword: '' };
  return admin.cluster.call('userChangePassword', request).finally(() => admin.close());
}

/** A restore resets the Raft index, so the tokens of these tests must come from a later index than the restored member reaches. */
async function startEtcdWithHistory(): Promise<MemberProcess> {
  const member = await startEtcd();
  enableAuth(member);
  const writer = connect(member);
  await Promise.all(Array.from({ length: 50 }, () => writer.kv.put('key', 'before')));
  await writer.close();
  return member;
}

async function startProxy({ address }: MemberProcess): Promise<NginxProcess> {
  const proxy = await NginxProcess.start({ members: [address] });
  onTestFinished(() => proxy.stop('SIGKILL'));
  return proxy;
}

/** Resolves when the watch has delivered a change, so its stream is open. */
async function watchedValues({ kv, watch }: ConclaveClient): Promise<string[]> {
  const values: string[] = [];
  watch.state('key').subscribe(({ entries }) => values.push(String(entries.get('key')?.value)));
  await expect.poll(() => values, { timeout: 15_000 }).toContain('before');
  await kv.put('key', 'watched');
  await expect.poll(() => values, { timeout: 15_000 }).toContain('watched');
  return values;
}

async function restore(member: MemberProcess): Promise<void> {
  const { address } = member;
  const file = join(member.directory, 'snapshot.db');
  etcdctl(address, asRoot, 'snapshot', 'save', file);
  await member.stop('SIGKILL');
  rmSync(member.dataDirectory, { recursive: true });
  etcdctl(address, 'snapshot', 'restore', file, ...member.identityFlags);
  await member.start();
  etcdctl(address, asRoot, 'put', 'key', 'after');
}

describe.skipIf(!hasProgram('etcd') || !hasProgram('etcdctl'))('authentication on etcd', () => {
  it('renews a token that a maintenance call or a snapshot has found invalid', async () => {
    const member = await startEtcd();
    enableAuth(member);
    const { kv, cluster } = connect(member);
    await kv.put('key', 'value');
    await invalidateTokens(member);
    await expect(cluster.call('hashKv', { revision: 0n })).resolves.toHaveProperty('hash');
    await invalidateTokens(member);
    await expect(cluster.call('defragment', {}, { endpoint: member.address })).resolves.toBeDefined();
    await invalidateTokens(member);
    let size = 0;
    for await (const { bytes } of cluster.snapshot()) size += bytes.length;
    expect(size).toBeGreaterThan(0);
  });

  it('logs in for a watch that is the first request after authentication was enabled', async () => {
    const member = await startEtcd();
    const { kv, watch } = connect(member);
    const { revision } = await kv.put('key', 'value');
    enableAuth(member);
    const revisions: bigint[] = [];
    watch
      .events('key', { fromRevision: revision, trackKeys: false })
      .subscribe((batch) => revisions.push(batch.revision));
    await expect.poll(() => revisions, { timeout: 15_000 }).toEqual([revision]);
  });

  it('resumes a watch after the store was restored from a snapshot', async () => {
    const member = await startEtcdWithHistory();
    const values = await watchedValues(connect(member));
    await restore(member);
    await expect.poll(() => values, { timeout: 15_000 }).toContain('after');
  });

  it('serves a read behind etcd’s gRPC proxy, which hides a restore', async () => {
    const member = await startEtcdWithHistory();
    const proxy = await GrpcProxyProcess.start(member.address);
    onTestFinished(() => proxy.stop());
    const { kv } = connect(proxy);
    await kv.get('key');
    await restore(member);
    expect((await kv.get('key', { timeoutMs: 15_000 }))?.text).toBe('after');
  });

  describe.skipIf(!hasProgram('nginx'))('behind a proxy that keeps the connection during a restore', () => {
    it('resumes a watch', async () => {
      const member = await startEtcdWithHistory();
      const proxy = await startProxy(member);
      const values = await watchedValues(connect(proxy));
      // A frozen proxy cannot report the outage, which would make the client reconnect.
      process.kill(proxy.pid, 'SIGSTOP');
      await restore(member);
      process.kill(proxy.pid, 'SIGCONT');
      await expect.poll(() => values, { timeout: 15_000 }).toContain('after');
    });

    it('opens the first watch of an idle client', async () => {
      const member = await startEtcdWithHistory();
      const { kv, watch } = connect(await startProxy(member));
      await kv.get('key');
      await restore(member);
      const values: string[] = [];
      // With a revision and without key tracking, no read comes before the watch.
      watch.events('key', { fromRevision: 2n, trackKeys: false }).subscribe(({ changes }) => {
        for (const change of changes) if (change.type === 'put') values.push(String(change.value));
      });
      await expect.poll(() => values, { timeout: 15_000 }).toContain('after');
    });

    it('serves the next read of an idle client', async () => {
      const member = await startEtcdWithHistory();
      const { kv } = connect(await startProxy(member));
      await kv.get('key');
      await restore(member);
      expect((await kv.get('key', { timeoutMs: 15_000 }))?.text).toBe('after');
    });

    it('streams a snapshot to an idle client', async () => {
      const member = await startEtcdWithHistory();
      const { kv, cluster } = connect(await startProxy(member));
      await kv.get('key');
      await restore(member);
      let size = 0;
      for await (const { bytes } of cluster.snapshot({ timeoutMs: 15_000 })) size += bytes.length;
      expect(size).toBeGreaterThan(0);
    });
  });
});
