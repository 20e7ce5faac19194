import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type ConclaveClient, type ClientOptions, createClient } from '@conclave/client';
import { BehaviorSubject } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { etcdctl } from '../../members/etcdctl.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';

const patience = { timeout: 15_000 };

interface WatchedEtcd {
  readonly address: string;
  readonly writer: ConclaveClient;
  /** Each batch, as its cause and its changes. */
  readonly batches: readonly string[];
  /** Runs the work while the watching client has no connection. */
  readonly whileDisconnected: (work: () => Promise<unknown>) => Promise<void>;
}

function connect(endpoints: NonNullable<ClientOptions['endpoints']>): ConclaveClient {
  const client = createClient({ endpoints, retry: { max: '200ms' }, onWarning: () => undefined });
  onTestFinished(() => client.close());
  return client;
}

/** Returns the address of a server that closes every connection. */
async function startClosingServer(): Promise<string> {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts etcd and a watch, whose last batch is the put of `keys/b`. */
async function watchEtcd(): Promise<WatchedEtcd> {
  const member = await MemberProcess.create('etcd');
  onTestFinished(() => member.remove());
  await member.start();
  const { address } = member;
  const unusable = await startClosingServer();
  const writer = connect([address]);
  await writer.kv.put('keys/a', 'value');
  const endpoints$ = new BehaviorSubject<readonly string[]>([address]);
  const batches: string[] = [];
  connect(endpoints$)
    .watch.events('keys/', { prefix: true, initial: true })
    .subscribe(({ cause, changes }) =>
      batches.push(`${cause}: ${changes.map(({ type, key }) => `${type} ${key}`).join(', ')}`),
    );
  await expect.poll(() => batches, patience).toHaveLength(1);
  await writer.kv.put('keys/b', 'value');
  await expect.poll(() => batches, patience).toEqual(['initial: put keys/a', 'change: put keys/b']);
  const whileDisconnected = async (work: () => Promise<unknown>): Promise<void> => {
    endpoints$.next([unusable]);
    await work();
    endpoints$.next([address]);
  };
  return { address, writer, batches, whileDisconnected };
}

describe.skipIf(!hasProgram('etcd') || !hasProgram('etcdctl'))('a watch that resumes on etcd', () => {
  it('P27 reports a delete at the compacted revision', async () => {
    const { address, writer, batches, whileDisconnected } = await watchEtcd();
    await whileDisconnected(async () => {
      const { revision } = await writer.kv.delete('keys/a');
      etcdctl(address, 'compact', '--physical', String(revision));
    });
    await expect.poll(() => batches.slice(2), patience).toEqual([expect.stringMatching(/: delete keys\/a$/)]);
  });

  it('P24 repeats no change, and needs no resync after a compaction at its last revision', async () => {
    const { address, writer, batches, whileDisconnected } = await watchEtcd();
    await whileDisconnected(async () => {
      const { revision } = await writer.kv.delete('keys/a');
      etcdctl(address, 'compact', '--physical', String(revision - 1n));
    });
    await expect.poll(() => batches.slice(2), patience).toEqual(['change: delete keys/a']);
  });
});
