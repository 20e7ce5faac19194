import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { hasProgram, MemberProcess, type MemberProcessOptions } from '../../members/member-process.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { runEtcdctl } from '../server/command.js';
import { ClusterFixture } from './cluster-fixture.js';

async function create(options: MemberProcessOptions = {}): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', options);
  onTestFinished(() => member.remove());
  return member;
}

/** Starts the member, and returns the error with which it must end. */
async function refusal(member: MemberProcess): Promise<string> {
  expect(await member.startExpectingEnd()).toBe(1);
  const fatal = member.output.split('\n').find((line) => line.includes('"level":"fatal"')) ?? '{}';
  return (JSON.parse(fatal) as { error?: string }).error ?? member.output;
}

describe('the peer port', () => {
  it('names the remedy when the port is in use', async () => {
    const member = await create();
    const blocker: Server = createServer();
    await new Promise<void>((resolve) => blocker.listen(member.peerPort, '127.0.0.1', resolve));
    onTestFinished(() => new Promise<void>((resolve) => void blocker.close(() => resolve())));
    const diagnosis = await refusal(member);
    expect(diagnosis).toMatch(/--listen-peer-urls: http:\/\/127\.0\.0\.1:\d+ is in use/);
    expect(diagnosis).toMatch(/another port/);
  });

  it('listens for a single member too, so that others can be added later', async () => {
    const member = await create();
    await member.start();
    const members = (await (await fetch(`${member.peerUrl}/members`)).json()) as { name: string }[];
    expect(members.map(({ name }) => name)).toEqual(['test']);
    expect((await fetch(`${member.peerUrl}/version`)).status).toBe(200);
    expect((await fetch(`${member.peerUrl}/other`)).status).toBe(404);
    expect((await fetch(`${member.peerUrl}/members`, { method: 'POST' })).status).toBe(405);
  });
});

// The tests share one cluster, and the last three take it apart.
describe('a cluster with peer certificates', () => {
  let folder: string;
  let options: MemberProcessOptions;
  let fixture: ClusterFixture;
  let joining: MemberProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-peer-tls-'));
    const authority = new TestAuthority(folder);
    authority.issue('member');
    const flags = [
      `--peer-cert-file=${join(folder, 'member.pem')}`,
      `--peer-key-file=${join(folder, 'member.key')}`,
      `--peer-trusted-ca-file=${authority.certificatePath}`,
      '--peer-client-cert-auth',
    ];
    options = { flags, peerScheme: 'https' };
    fixture = await ClusterFixture.start(3, options);
    joining = await fixture.cluster.prepareJoining('m4');
  });
  afterAll(async () => {
    await fixture.end();
    rmSync(folder, { recursive: true });
  });

  it('requires TLS of every peer', async () => {
    const [{ peerUrl, url }] = fixture.members;
    expect(peerUrl).toMatch(/^https:/);
    for (const each of [peerUrl, peerUrl.replace('https', 'http')])
      await expect(fetch(`${each}/members`)).rejects.toThrow();
    await vi.waitFor(async () => {
      const text = await (await fetch(`${url}/metrics`)).text();
      expect(text.match(/^etcd_network_active_peers\{.*\} 2$/gm)).toHaveLength(2);
    });
  });

  it('rejects a member that was not added, and names the command', async () => {
    expect(await refusal(joining)).toMatch(
      /has no member with the peer URLs .*conclave member add m4 --peer-urls=/,
    );
    expect(readdirSync(joining.directory)).toEqual([]);
  });

  it.runIf(hasProgram('etcdctl'))(
    'has a new member serve, survive a crash and exit at its removal',
    async () => {
      const [first] = fixture.members;
      const client = fixture.client(fixture.members.slice(0, 3));
      for (let i = 0; i < 50; i++) await client.kv.put(`early/${i}`, String(i));
      const added = await runEtcdctl(first.address, [
        'member',
        'add',
        'm4',
        `--peer-urls=${joining.peerUrl}`,
      ]);
      expect([added.code, added.stderr]).toEqual([0, '']);
      await joining.start();
      const own = fixture.client([joining]);
      expect((await own.kv.range('early/', { prefix: true, countOnly: true })).count).toBe(50n);
      await own.kv.put('through-new', '1');
      expect((await fixture.client([first]).kv.get('through-new'))?.text).toBe('1');
      await joining.stop('SIGKILL');
      await client.kv.put('while-down', '2');
      await joining.start();
      expect((await fixture.client([joining]).kv.get('while-down'))?.text).toBe('2');
      const id = (await fixture.status(joining)).header!.member_id.toString(16);
      const removed = await runEtcdctl(first.address, ['member', 'remove', id]);
      expect([removed.code, removed.stderr]).toEqual([0, '']);
      expect(await joining.ended()).toBe(0);
      expect(joining.output).toMatch(/was removed from the cluster/);
      // After another start the member learns from the others that it was removed, because they refuse it.
      expect(await joining.startExpectingEnd()).toBe(0);
      await client.kv.put('afterwards', '3');
    },
  );

  it('rejects a member that has lost its data', async () => {
    const [member, second, third] = fixture.members;
    const { kv } = fixture.client([second, third]);
    await kv.put('kept', '1');
    await member.stop('SIGKILL');
    rmSync(member.dataDirectory, { recursive: true });
    expect(await refusal(member)).toMatch(/has run before, but --data-dir .* is empty.*member remove/);
    expect(readdirSync(member.directory)).toEqual([]);
    expect((await kv.get('kept'))?.text).toBe('1');
  });

  it('rejects a member whose flags define another cluster', async () => {
    const [{ name, clientPort, peerPort, peerUrl }, second] = fixture.members;
    const initialCluster = `m1=${peerUrl},m2=${second.peerUrl}`;
    const place = { name, clientPort, peerPort, initialCluster, state: 'new' } as const;
    const other = await create({ ...options, place });
    expect(await refusal(other)).toMatch(
      /belongs to cluster [0-9a-f]+, but --initial-cluster .* define cluster/,
    );
  });

  it('cannot be joined while no member responds', async () => {
    await Promise.all(fixture.members.map((member) => member.stop('SIGKILL')));
    const late = await fixture.cluster.prepareJoining('late');
    expect(await refusal(late)).toMatch(/cannot join: no member of the cluster responded at https:\/\/127/);
  });
});
