import { Buffer } from 'node:buffer';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { authpb, mvccpb } from '@conclave/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Chains } from '../engine/apply/chains.js';
import { AuthState } from '../engine/auth/auth-state.js';
import { MemoryBackend } from '../engine/backend/memory-backend.js';
import { attachedKeys } from '../engine/lease/attached-keys.js';
import { MvccStore } from '../engine/mvcc/mvcc-store.js';
import { SeededRandom } from '../engine/platform/seeded-random.js';
import { runSnapshotCommand } from '../restore/snapshot-command.js';
import { type BoltRow, EtcdSnapshotError } from './bolt-format.js';
import { BoltReader } from './bolt-reader.js';
import { BoltWriter } from './bolt-writer.js';
import { encodeRevision } from './etcd-schema.js';
import { convertFromEtcd } from './from-etcd.js';
import { importState } from './state-import.js';
import { convertToEtcd, exportState } from './to-etcd.js';

/** Written by testdata/generate.sh, which printed the hash. */
const fixture = (name: string): Buffer =>
  gunzipSync(readFileSync(new URL(`testdata/${name}.gz`, import.meta.url)));
const etcd35 = fixture('etcd-3.5.db');
const etcd35Hash = 3_783_495_944;

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'etcd-snapshot-'))));
afterEach(() => rmSync(folder, { recursive: true }));

const at = (name: string): string => join(folder, name);

function saved(content: Buffer): string {
  writeFileSync(at('input'), content);
  return at('input');
}

function withReader<T>(path: string, read: (bolt: BoltReader) => T): T {
  const bolt = BoltReader.open(path);
  try {
    return read(bolt);
  } finally {
    bolt.close();
  }
}

function imported(path: string): MemoryBackend {
  const backend = new MemoryBackend({});
  withReader(path, (bolt) => [...importState(bolt, backend)]);
  return backend;
}

function written(write: (bolt: BoltWriter) => void): string {
  const file = openSync(at('written'), 'w');
  write(new BoltWriter(file));
  closeSync(file);
  return at('written');
}

const database = (buckets: Record<string, BoltRow[]>): string =>
  written((bolt) => {
    for (const [name, rows] of Object.entries(buckets)) bolt.addBucket(name, rows);
    bolt.finish();
  });

const revision = (main: number, isTombstone = false): Buffer => encodeRevision({ main, sub: 0, isTombstone });

function put(key: string, main: number, create = main, lease = 0n): BoltRow {
  const numbers = { create_revision: BigInt(create), mod_revision: BigInt(main), lease };
  const kv = {
    key: Buffer.from(key),
    value: Buffer.from('v'),
    version: create === main ? 1n : 2n,
    ...numbers,
  };
  return { key: revision(main), value: Buffer.from(mvccpb.KeyValue.encode(kv).finish()) };
}

const hashOf = (store: MvccStore): number => store.hashKv(0).hash;

describe('snapshots of etcd 3.5', () => {
  it('imports keys, history, leases and accounts', () => {
    const backend = imported(saved(etcd35));
    const store = MvccStore.open(backend);
    expect(store).toMatchObject({ currentRevision: 126, compactRevision: 100, liveKeys: 42 });
    expect(hashOf(store)).toBe(etcd35Hash);
    expect(store.get('large')?.value).toHaveLength(20_000);
    expect(attachedKeys(backend, 42n)).toEqual(['leased']);
    const auth = new AuthState(backend);
    expect(auth).toMatchObject({ isEnabled: true, userNames: ['certificate', 'root', '小明'] });
    expect(auth.user('小明')).toMatchObject({ roles: ['reader'], since: auth.revision });
    expect(auth.user('certificate')?.password).toBeUndefined();
    expect(auth.role('reader')?.permissions).toEqual([{ key: 'key/', rangeEnd: 'key0', type: 'read' }]);
    expect(new Chains(backend).format).toBe(2);
  });

  it('takes the revision from the empty row of --bump-revision', () => {
    const store = MvccStore.open(imported(saved(fixture('etcd-3.5-bumped.db'))));
    const bumped = 1e12 + 126;
    expect(store).toMatchObject({ currentRevision: bumped, compactRevision: bumped, liveKeys: 42 });
  });

  it('returns the same rows after a round trip through files', async () => {
    expect(await convertFromEtcd(saved(etcd35), at('conclave'))).toEqual({ revision: 126, keys: 42 });
    await convertToEtcd(at('conclave'), at('back'));
    const rowsOf = (bolt: BoltReader): BoltRow[][] =>
      ['key', 'lease', 'auth', 'authRoles'].map((name) => [...bolt.rows(name)]);
    expect(withReader(at('back'), rowsOf)).toEqual(withReader(at('input'), rowsOf));
    const namesOf = (bolt: BoltReader): string[] => bolt.bucketNames;
    expect(withReader(at('back'), namesOf)).toEqual(withReader(at('input'), namesOf));
    expect(readdirSync(folder)).toEqual(['back', 'conclave', 'input']);
  });

  it('imports a mutated file or rejects it as damaged, and never fails otherwise', () => {
    const random = new SeededRandom(1);
    const outcomes = new Set<string>();
    const used = [...etcd35.keys()].filter((offset) => ![0, 0x78].includes(etcd35[offset]!));
    for (let round = 0; round < (process.env['CONCLAVE_FULL'] === '1' ? 15_000 : 1_000); round++) {
      const file = Buffer.from(etcd35);
      for (let left = 1 + random.below(4); left > 0; left--) {
        const inHeader = 4_096 * random.below(19) + random.below(64);
        const offset = random.below(2) === 0 ? inHeader : used[random.below(used.length)]! + random.below(2);
        file[offset] = [0, 255, file[offset]! + 1, random.below(256)][random.below(4)]!;
      }
      try {
        const length = round % 50 === 0 ? random.below(file.length) : file.length;
        const store = MvccStore.open(imported(saved(file.subarray(0, length))));
        hashOf(store);
        outcomes.add('imported');
      } catch (error) {
        if (!(error instanceof EtcdSnapshotError)) throw new Error(`round ${round}`, { cause: error });
        outcomes.add(error.message.replace(/\d+/g, ''));
      }
    }
    expect(outcomes).toContain('imported');
    expect(outcomes.size).toBeGreaterThan(12);
  });
});

describe('unusual states', () => {
  it('finishes a compaction that etcd had only scheduled', () => {
    const tombstone = { key: revision(5, true), value: Buffer.from('\n\x01b') };
    const key = [put('a', 2), put('a', 3, 2), put('b', 4), tombstone, put('a', 6, 2), put('a', 7, 2)];
    const meta = [{ key: Buffer.from('scheduledCompactRev'), value: revision(6) }];
    const backend = imported(database({ key, meta }));
    const store = MvccStore.open(backend);
    while (store.compactSlice(2));
    const left: number[] = [];
    backend.scanLog({ main: 0, sub: 0 }, undefined, (main) => void left.push(main));
    expect(left).toEqual([6, 7]);
    expect(store.state).toMatchObject({ compactRevision: 6, liveKeys: 1, tombstoneHeads: 0 });
  });

  it('keeps a revision without a row, and a key whose lease is missing', () => {
    const key = [put('a', 2, 2, 9n), { key: revision(500), value: Buffer.alloc(0) }];
    const backend = imported(database({ key, meta: [] }));
    expect(attachedKeys(backend, 9n)).toEqual([]);
    const back = written((bolt) => exportState(backend, backend.applied, bolt, () => undefined));
    expect(withReader(back, (bolt) => [...bolt.rows('key')])).toMatchObject(key);
  });

  it('merges permissions for the same range', () => {
    const name = Buffer.from('role');
    const keyPermission = [0, 1].map((permType) => ({ permType, key: name, range_end: Buffer.alloc(0) }));
    const value = Buffer.from(authpb.Role.encode({ name, keyPermission }).finish());
    const auth = new AuthState(imported(database({ key: [], meta: [], authRoles: [{ key: name, value }] })));
    expect(auth.role('role')?.permissions).toEqual([{ key: 'role', rangeEnd: '', type: 'readwrite' }]);
  });

  it('converts a history of several batches', async () => {
    const key = Array.from({ length: 30_000 }, (_, n) => put(`${n % 20_000}`, n + 2, (n % 20_000) + 2));
    const input = database({ key, meta: [] });
    await convertFromEtcd(input, at('conclave'), { skipHashCheck: true });
    expect(await convertToEtcd(at('conclave'), at('back'))).toEqual({ revision: 30_001, keys: 20_000 });
    const flat = (rows: BoltRow[]): Buffer => Buffer.concat(rows.flatMap((row) => [row.key, row.value]));
    expect(withReader(at('back'), (bolt) => flat([...bolt.rows('key')])).equals(flat(key))).toBe(true);
  });

  it('rejects another application, and revisions beyond 2^53', () => {
    expect(() => imported(database({ logs: [] }))).toThrow('another application');
    const key = [{ key: revision(2 ** 53), value: Buffer.alloc(0) }];
    expect(() => imported(database({ key, meta: [] }))).toThrow('2^53');
  });
});

describe('conclave snapshot convert', () => {
  async function convert(content: Buffer, to: string, output: string, ...flags: string[]): Promise<string> {
    let text = '';
    const stream = { write: (part: string) => (text += part) };
    const words = ['convert', '--to', to, saved(content), at(output), ...flags];
    const code = await runSnapshotCommand(words, { stdout: stream, stderr: stream, now: () => 0 });
    return `${code} ${text}`;
  }

  it.each([
    ['checksum does not match', Buffer.from(etcd35).fill(1, 60_000, 60_001), 'conclave', 'output'],
    ['is truncated', etcd35.subarray(0, 30_000), 'conclave', 'output'],
    ['--skip-hash-check', etcd35.subarray(0, -32), 'conclave', 'output'],
    ['is not an etcd snapshot', Buffer.alloc(0), 'conclave', 'output'],
    ['is not a Conclave or etcd snapshot', Buffer.from('text'), 'etcd', 'output'],
    ['is already an etcd snapshot', etcd35, 'etcd', 'output'],
    ['already exists', etcd35, 'conclave', 'input'],
    ['does not exist', etcd35, 'conclave', 'missing/output'],
  ])('reports "%s" and writes nothing', async (message, content, to, output) => {
    expect(await convert(content, to, output)).toMatch(new RegExp(`^1 error: .*${message}`));
    expect(readdirSync(folder)).toEqual(['input']);
  });

  it.each(['--json', '--output=json', '-wjson'])(
    'accepts a database with --skip-hash-check and %s',
    async (flag) => {
      const output = await convert(etcd35.subarray(0, -32), 'conclave', 'output', '--skip-hash-check', flag);
      expect(output).toBe(
        `0 ${JSON.stringify({ file: at('output'), format: 'conclave', revision: '126', keys: 42 })}\n`,
      );
    },
  );
});
