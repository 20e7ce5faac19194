import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ConclaveClient, createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { etcdctl } from '../../members/etcdctl.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';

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

function connect({ address }: MemberProcess): ConclaveClient {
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
    const member = await startEtcd();
    const { address } = member;
    enableAuth(member);
    // A restore resets the Raft index, so the token must come from a later index than the restored member reaches.
    const writer = connect(member);
    await Promise.all(Array.from({ length: 50 }, () => writer.kv.put('key', 'before')));
    await writer.close();
    const values: string[] = [];
    connect(member)
      .watch.state('key')
      .subscribe(({ entries }) => values.push(String(entries.get('key')?.value)));
    await expect.poll(() => values, { timeout: 15_000 }).toContain('before');
    const file = join(member.directory, 'snapshot.db');
    etcdctl(address, asRoot, 'snapshot', 'save', file);
    await member.stop('SIGKILL');
    rmSync(member.dataDirectory, { recursive: true });
    etcdctl(address, 'snapshot', 'restore', file, ...member.identityFlags);
    await member.start();
    etcdctl(address, asRoot, 'put', 'key', 'after');
    await expect.poll(() => values, { timeout: 15_000 }).toContain('after');
  });
});
