import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type ConclaveClient, createClient } from '@conclave/client';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startEmbedded } from '../embed.js';
import { SeededRandom } from '../engine/platform/seeded-random.js';
import { SavedSnapshot } from './saved-snapshot.js';
import { runSnapshotCommand } from './snapshot-command.js';

/**
 * Saved by etcdctl from release 6c23ad2: member `a` at http://127.0.0.1:58425, user root:secret, revision 6,
 * `greeting` (hi, then hello), and `leased` on a lease of one hour.
 */
const golden = fileURLToPath(new URL('testdata/6c23ad2.snapshot', import.meta.url));
const goldenClusterId = '7c81ef007086fd14';
const ofEtcd = new URL('../etcd-snapshot/testdata/etcd-3.5.db.gz', import.meta.url);
const three = '--initial-cluster=a=http://a:2380,b=http://b:2380,c=http://c:2380';

let folder: string;
let file: string;
let dataDir: string;

beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'conclave-restore-'));
  [file, dataDir] = [join(folder, 'my backup.db'), join(folder, 'data')];
  fs.copyFileSync(golden, file);
});

afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(folder, { recursive: true });
});

async function run(words: string[], { now = 1.8e12, isTTY = false } = {}) {
  const output = { stdout: '', stderr: '' };
  const code = await runSnapshotCommand(words, {
    stdout: { write: (text) => (output.stdout += text) },
    stderr: { isTTY, write: (text) => (output.stderr += text) },
    now: () => now,
  });
  return { code, ...output };
}

async function json(...words: string[]): Promise<Record<string, unknown>> {
  const { code, stdout, stderr } = await run([...words, '-w', 'json']);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout) as Record<string, unknown>;
}

const restore = (...flags: string[]) => json('restore', file, `--data-dir=${dataDir}`, ...flags);

async function restoreAndDiscard(...flags: string[]): Promise<Record<string, unknown>> {
  const result = await restore(...flags);
  fs.rmSync(dataDir, { recursive: true });
  return result;
}

async function serve(options: { walDir?: string; restoreGrace?: string } = {}): Promise<ConclaveClient> {
  const member = await startEmbedded({ dataDir, port: 0, options: { center: 'off', ...options } });
  const client = createClient({
    endpoints: [member.endpoint],
    auth: { username: 'root', password: 'secret' },
  });
  onTestFinished(async () => {
    await client.close();
    await member.stop();
  });
  return client;
}

describe('conclave snapshot status', () => {
  it('describes a snapshot of 6c23ad2 and writes nothing next to it', async () => {
    expect(await json('status', file)).toMatchObject({
      ...{ format: 'conclave', revision: '6', totalKey: 2, totalSize: 37_408, leases: 1, users: 1 },
      ...{ authEnabled: true, takenAt: null, clusterId: null },
    });
    expect(fs.readdirSync(folder)).toEqual(['my backup.db']);
    expect(fs.readFileSync(file).equals(fs.readFileSync(golden))).toBe(true);
  });

  it('draws a progress bar only on a terminal', async () => {
    expect((await run(['status', file], { isTTY: true })).stderr).toMatch(
      /Verifying \[#+\] 100% of 36(\.\d)? KiB\n$/,
    );
    expect((await run(['status', file])).stderr).toBe('');
  });

  it('rejects every changed byte and every truncation', async () => {
    const random = new SeededRandom(26);
    const intact = fs.readFileSync(golden);
    for (let round = 0; round < 200; round++) {
      // Half of the rounds hit the seal, the padding and the trailer.
      const at = intact.length - 1 - random.below(round % 2 === 0 ? intact.length : 600);
      const bytes = Buffer.from(intact);
      bytes[at] ^= 1 + random.below(255);
      // The snapshot is complete if only the padding and the trailer are missing.
      fs.writeFileSync(file, round % 4 < 2 || at === 36_928 ? bytes : intact.subarray(0, at));
      await expect(
        SavedSnapshot.verify(file, () => undefined),
        `byte ${at}`,
      ).rejects.toMatchObject({
        name: 'RestoreError',
      });
    }
  });
});

describe('conclave snapshot restore', () => {
  it('restores keys and users, raises the revision and writes no key of its own', async () => {
    expect(await restore()).toMatchObject({ revision: '6', clusterId: goldenClusterId, exact: false });
    const client = await serve({ restoreGrace: '0s' });
    const { entries, revision } = await client.kv.range('', { prefix: true });
    expect(entries.map(({ key, text }) => `${key}=${text}`)).toEqual(['greeting=hello', 'leased=yes']);
    expect(revision).toBeGreaterThan(10n ** 15n);
    await expect(client.kv.get('greeting', { revision: 2n })).rejects.toMatchObject({ code: 'compacted' });
  });

  it("deletes the gray rows of any number of rollouts, and names the center's reverted state", async () => {
    const { stdout: withoutCenter } = await run(['restore', file, `--data-dir=${dataDir}`, '--exact']);
    expect(withoutCenter).not.toMatch(/protection|Rollouts/);
    const source = await serve();
    const root = '/conclave/config/prod/shop/';
    const kept = ['_center/gray/trial%3Aa', 'n0/current', 'n0/gray/own-rule'].map((key) => root + key);
    const gray = Array.from({ length: 200 }, (_, at) => `${root}n${at}/gray/trial%3Arollout%3A1`);
    await Promise.all([...kept, ...gray].map((key) => source.kv.put(key, '')));
    fs.rmSync(file);
    for await (const { bytes } of source.cluster.snapshot()) fs.appendFileSync(file, bytes);
    dataDir = join(folder, 'second');
    const { stdout } = await run(['restore', file, `--data-dir=${dataDir}`]);
    expect(stdout).toMatch(
      /protection .*\n +keys .*\n +tokens .*\n +users .*\nRollouts and trials in the backup end/,
    );
    const { entries } = await (await serve({ restoreGrace: '0s' })).kv.range(root, { prefix: true });
    expect(entries.map(({ key }) => key)).toEqual(kept);
  });

  it("accepts etcdutl's flags", async () => {
    const walDir = join(folder, 'wal');
    await restore('--bump-revision', '1000', '--mark-compacted', '--skip-hash-check', '--wal-dir', walDir);
    const client = await serve({ restoreGrace: '0s', walDir });
    expect((await client.kv.range('greeting')).revision).toBe(1_006n);
  });

  it('keeps history with --exact, does not wait, and saves snapshots that name their cluster', async () => {
    await restore('--exact');
    const client = await serve({ restoreGrace: '1h' });
    expect((await client.kv.range('greeting')).revision).toBe(6n);
    expect((await client.kv.get('greeting', { revision: 2n }))?.text).toBe('hi');
    fs.rmSync(file);
    for await (const { bytes } of client.cluster.snapshot()) fs.appendFileSync(file, bytes);
    const status = await json('status', file);
    expect(status).toMatchObject({ clusterId: goldenClusterId, takenAt: expect.any(String) as string });
    expect(await json('restore', file, `--data-dir=${dataDir}2`, '--name=b', three)).toMatchObject({
      clusterId: goldenClusterId,
      clusterIdSource: 'snapshot',
      takenAt: status['takenAt'],
    });
  });

  it("restores etcd's snapshots with the same ids each time", async () => {
    fs.writeFileSync(file, gunzipSync(fs.readFileSync(ofEtcd)));
    const { format, revision, totalKey } = await json('status', file);
    expect(format).toBe('etcd');
    const first = await restoreAndDiscard();
    // This is the id of an etcd with default flags.
    expect(first).toMatchObject({ revision, totalKey, clusterId: 'cdf818194e3a8c32' });
    expect(await restore()).toEqual(first);
    expect(fs.readdirSync(dataDir)).toEqual(['member']);
  });

  it('keeps the cluster id on new addresses, and derives member ids from the options', async () => {
    const results = [
      await restoreAndDiscard('--name=a', three),
      await restoreAndDiscard('--name=b', three),
      await restoreAndDiscard('--name=a', three, '--exact'),
    ];
    expect(results.map(({ clusterId }) => clusterId)).toEqual(results.map(() => goldenClusterId));
    expect(new Set(results.map(({ memberId }) => memberId)).size).toBe(results.length);
  });

  it('derives member ids from the member list, in any order', async () => {
    const [a, b, c] = ['a=http://a:2380', 'b=http://b:2380', 'c=http://c:2380'];
    const ids: unknown[] = [];
    for (const list of [[a, b, c], [c, a, b], [a, b], [a]])
      ids.push((await restoreAndDiscard('--name=a', `--initial-cluster=${list.join()}`))['memberId']);
    expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 3]);
  });

  it('takes another cluster id on request, and warns when it has to guess', async () => {
    expect((await restoreAndDiscard('--new-cluster-id'))['clusterId']).not.toBe(goldenClusterId);
    expect(await restoreAndDiscard('--cluster-id=0xAB')).toMatchObject({ clusterId: 'ab' });
    expect(await restoreAndDiscard('--cluster-id=8971714717865671956')).toMatchObject({
      clusterId: goldenClusterId,
    });
    const guessed = await run(['restore', file, `--data-dir=${dataDir}`, '--initial-cluster-token=other']);
    expect(guessed.stderr).toMatch(/^warning: .*--cluster-id/);
    expect(guessed.stdout).toMatch(/The backup is from \d{4}-.*\nLater changes are undone/);
  });

  it("reads the server's environment variables", async () => {
    vi.stubEnv('ETCD_DATA_DIR', dataDir);
    expect(await json('restore', file)).toMatchObject({ dataDir });
  });

  it('treats an empty environment variable as absent, like the server', async () => {
    const withoutVariables = await restoreAndDiscard();
    for (const name of ['CONCLAVE_INITIAL_CLUSTER_TOKEN', 'ETCD_NAME', 'CONCLAVE_WAL_DIR'])
      vi.stubEnv(name, '');
    vi.stubEnv('ETCD_WAL_DIR', join(folder, 'wal'));
    expect(await restore()).toEqual(withoutVariables);
    expect(fs.readdirSync(join(folder, 'wal'))).not.toEqual([]);
  });

  it.each([
    ['truncated', (bytes: Buffer) => bytes.subarray(0, 20_000), /is damaged: it is incomplete/],
    ['changed', (bytes: Buffer) => bytes.fill(7, 9_000, 9_010), /checksum does not match/],
    ['empty', () => '', /it is empty/],
    ['compressed', (bytes: Buffer) => gzipSync(bytes), /gzip file. Unpack it first/],
    ['foreign', () => 'key: value\n', /not a Conclave or etcd snapshot/],
    ['damaged etcd', () => gunzipSync(fs.readFileSync(ofEtcd)).fill(7, 200, 210), /checksum does not match/],
  ])('rejects a %s file and leaves nothing behind', async (_name, change, message) => {
    fs.writeFileSync(file, change(fs.readFileSync(file)));
    const { code, stderr } = await run(['restore', file, `--data-dir=${dataDir}`]);
    expect([code, stderr]).toEqual([1, expect.stringMatching(message)]);
    expect(fs.readdirSync(folder)).toEqual(['my backup.db']);
  });

  it.each([
    [['--exact', '--bump-revision=5'], /--exact keeps revisions/],
    [['--bump-revision=-1'], /invalid --bump-revision/],
    [['--cluster-id=xyz'], /invalid --cluster-id/],
    [['--cluster-id=1', '--new-cluster-id'], /not both/],
    [['--name=d', three], /must include this member's --name/],
    [['--name=a', three, '--initial-advertise-peer-urls=http://b:2380'], /must match/],
    [['--unknown'], /unknown option/],
  ])('rejects %j as a usage error', async (flags, message) => {
    const { code, stderr } = await run(['restore', file, `--data-dir=${dataDir}`, ...flags]);
    expect([code, stderr, fs.existsSync(dataDir)]).toEqual([2, expect.stringMatching(message), false]);
  });

  it('rejects a directory as the snapshot file', async () => {
    let stderr = '';
    const output = { write: (text: string) => void (stderr += text) };
    const environment = { stdout: output, stderr: output, now: () => 0 };
    expect(await runSnapshotCommand(['status', import.meta.dirname], environment)).toBe(1);
    expect(stderr).toMatch(/^error: .* is a directory\. Pass a file\./);
  });

  it('rejects a clock that is behind the revision', async () => {
    const { code, stderr } = await run(['restore', file, `--data-dir=${dataDir}`], { now: 0 });
    expect([code, stderr, fs.existsSync(dataDir)]).toEqual([1, expect.stringMatching(/clock/), false]);
  });

  it('accepts a new volume or an interrupted restore as the target, but no data', async () => {
    for (const path of ['lost+found', 'restoring/member/db'])
      fs.mkdirSync(join(dataDir, path), { recursive: true, mode: 0o700 });
    fs.writeFileSync(join(dataDir, 'restoring/member/db/state.lmdb'), 'half');
    await restore();
    expect(fs.readdirSync(dataDir)).toEqual(['lost+found', 'member']);
    for (const flags of [[`--data-dir=${dataDir}`], [`--data-dir=${dataDir}2`, `--wal-dir=${dataDir}`]]) {
      const { code, stderr } = await run(['restore', file, ...flags]);
      expect([code, stderr]).toEqual([1, expect.stringMatching(/is not empty \(it contains member\)/)]);
    }
    expect(fs.readdirSync(dataDir)).toEqual(['lost+found', 'member']);
  });

  it('restores a file only once per member with --once, even after the data is lost again', async () => {
    expect(await restore('--once')).toMatchObject({ restored: true });
    expect(await restoreAndDiscard('--once')).toMatchObject({ restored: false, reason: 'not-empty' });
    expect(await restore('--once')).toMatchObject({ restored: false, reason: 'already-restored' });
    expect(await restoreAndDiscard('--once', '--name=b')).toMatchObject({ restored: true });
    fs.rmSync(file);
    expect(await restore('--once')).toMatchObject({ restored: false, reason: 'already-restored' });
    fs.writeFileSync(file, gunzipSync(fs.readFileSync(ofEtcd)));
    expect(await restore('--once')).toMatchObject({ restored: true });
  });
});
