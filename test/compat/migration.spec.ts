import { closeSync, mkdtempSync, openSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { BoltWriter } from '../../apps/server/src/etcd-snapshot/bolt-writer.js';
import { encodeRevision } from '../../apps/server/src/etcd-snapshot/etcd-schema.js';
import { runCommand } from '../e2e/server/command.js';
import { conclaveProgram, hasProgram, type MemberKind, MemberProcess } from '../members/member-process.js';
import { MigratedStore } from './migrated-store.js';

describe.skipIf(!hasProgram('etcd') || !hasProgram('etcdctl'))('migration from etcd and back', () => {
  const members: MemberProcess[] = [];
  /** etcd 3.4 has no etcdutl. */
  const etcdutl = hasProgram('etcdutl') ? 'etcdutl' : 'etcdctl';
  let folder: string;
  let original: Awaited<ReturnType<MigratedStore['observe']>>;

  async function run(program: string, ...words: string[]): Promise<string> {
    const [command, ...args] = program === 'conclave' ? [process.execPath, conclaveProgram] : [program];
    const { code, stdout, stderr } = await runCommand(command, [...args, ...words]);
    expect(code, stderr).toBe(0);
    return stdout.toString() + stderr;
  }

  /** Starts a member, after restoring a snapshot if one is given. */
  async function start(
    kind: MemberKind,
    snapshot?: string,
    ...restoreFlags: string[]
  ): Promise<MigratedStore> {
    const flags = ['--bcrypt-cost=4', '--heartbeat-interval=20', '--election-timeout=200'];
    if (kind === 'conclave') flags.push('--restore-grace=0');
    const member = await MemberProcess.create(kind, { flags });
    members.push(member);
    if (snapshot !== undefined) {
      const { name, peerUrl, dataDirectory } = member;
      const place = [`--name=${name}`, `--data-dir=${dataDirectory}`, `--initial-cluster=${name}=${peerUrl}`];
      const words = [...place, `--initial-advertise-peer-urls=${peerUrl}`, ...restoreFlags];
      await run(
        kind === 'etcd' ? etcdutl : 'conclave',
        'snapshot',
        'restore',
        join(folder, snapshot),
        ...words,
      );
    }
    await member.start();
    const store = new MigratedStore(member);
    if (snapshot !== undefined) await store.logIn();
    return store;
  }

  async function saveAndStop({ member }: MigratedStore, name: string): Promise<void> {
    const connection = [`--endpoints=${member.address}`, '--user=root:root password'];
    await run('etcdctl', ...connection, 'snapshot', 'save', join(folder, name));
    await member.stop();
  }

  const convert = (input: string, output: string): Promise<string> =>
    run('conclave', 'snapshot', 'convert', '--to', 'etcd', join(folder, input), join(folder, output));

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'migration-'));
    const etcd = await start('etcd');
    await etcd.seed();
    original = await etcd.observe();
    await saveAndStop(etcd, 'etcd.db');
  });

  afterAll(async () => {
    await Promise.all(members.map((member) => member.remove()));
    rmSync(folder, { recursive: true, force: true });
  });

  it('keeps HashKV, history, leases, users and passwords with --exact', async () => {
    expect(new Set(original.hashes.map(({ hash }) => hash)).size).toBe(original.hashes.length);
    expect(original.access).toEqual({ read: 200, write: 403, wrongPassword: 400 });
    const conclave = await start('conclave', 'etcd.db', '--exact');
    expect(await conclave.observe()).toEqual(original);

    await conclave.writeHistory(2, 20);
    await conclave.addUser('added later');
    const changed = await conclave.observe();
    await saveAndStop(conclave, 'conclave.db');
    expect(await convert('conclave.db', 'back.db')).toContain('gate.adopt');
    expect(statSync(join(folder, 'back.db')).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder).sort()).toEqual(['back.db', 'conclave.db', 'etcd.db']);

    await run(etcdutl, 'snapshot', 'status', join(folder, 'back.db'));
    const etcd = await start('etcd', 'back.db');
    expect(await etcd.observe()).toEqual(changed);
    expect(await etcd.hashAt(original.revision)).toEqual(original.hashes.at(-1));
    await etcd.logIn('added later');

    // Deleting nearly all rows makes bbolt rebalance every page that the converter wrote.
    await etcd.logIn();
    await etcd.deleteAllAndCompact();
    await saveAndStop(etcd, 'emptied.db');
    await run(etcdutl, 'snapshot', 'status', join(folder, 'emptied.db'));
  });

  it('carries a raised revision to etcd, although no write followed it', async () => {
    const conclave = await start('conclave', 'etcd.db');
    const raised = await conclave.revision();
    expect(raised).toBeGreaterThan(1e15);
    await saveAndStop(conclave, 'raised.db');
    await convert('raised.db', 'raised-back.db');
    const etcd = await start('etcd', 'raised-back.db');
    expect(await etcd.revision()).toBe(raised);
    expect(await etcd.rangeAt(0)).toEqual(original.ranges.at(-1));
  });

  it.each([1_024, 16_384, 65_536])(
    "passes bbolt's consistency check with pages of %i bytes",
    async (size) => {
      const path = join(folder, `pages-${size}.db`);
      const file = openSync(path, 'wx');
      const bolt = new BoltWriter(file, size);
      const rows = Array.from({ length: 5_000 }, (_, at) => ({
        key: encodeRevision({ main: at + 2, sub: 0, isTombstone: false }),
        value: Buffer.from(`\n\x04${String(at).padStart(4, '0')}`),
      }));
      bolt.addBucket('key', rows);
      bolt.finish();
      closeSync(file);
      const status = await run(etcdutl, 'snapshot', 'status', path, '--write-out=json');
      expect(status).toContain('"revision":5001,"totalKey":5000');
    },
  );
});
