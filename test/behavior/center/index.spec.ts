import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Found } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { IndexPosition } from '../../../apps/center/src/activity/index/entities/index-position.js';
import { openIndexDatabase } from '../../../apps/center/src/activity/index/index-database.js';
import { Projector } from '../../../apps/center/src/activity/index/projector.js';
import {
  openTestCenter,
  person,
  type TestCenter,
  userWith,
} from '../../../apps/center/src/testing/test-center.js';
import { indexedRowsIn } from '../../e2e/center/indexed-rows-in.js';
import { PostgresServer, postgresPrograms } from '../../e2e/sdk/postgres-server.js';

const ann = person('Ann');
const li = person('Li');
const databases = ['SQLite', ...(postgresPrograms === undefined ? [] : ['PostgreSQL'])];

describe.each(databases)('search and audit on %s', (kind) => {
  let postgres: PostgresServer | undefined;
  let folder: string;
  let conclave: FakeConclave;
  let client: ConclaveClient;
  let center: TestCenter;
  let running: TestCenter[] = [];
  let opened = 0;
  let now = Date.UTC(2026, 0, 1);

  beforeAll(async () => {
    if (kind === 'PostgreSQL') postgres = await PostgresServer.start();
  });
  afterAll(() => postgres?.end());

  /** A new, unused database. */
  function place(): string {
    opened += 1;
    if (postgres === undefined) return join(folder, `${opened}.sqlite`);
    postgres.createDatabase(`index${opened}`);
    return `postgres://postgres@/index${opened}?host=${encodeURIComponent(postgres.folder)}`;
  }

  async function open(index: string): Promise<TestCenter> {
    const opening = await openTestCenter(client, { wall: () => now, index });
    running.push(opening);
    return opening;
  }

  async function close(closing: TestCenter): Promise<void> {
    running = running.filter((each) => each !== closing);
    await closing.close();
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-index-'));
    conclave = fakeConclave();
    client = conclave.client();
    center = await open(place());
    await center.catalogue.createEnv(ann, { name: 'prod' });
    await center.catalogue.createApp(ann, { name: 'shop', description: 'Where people buy' });
    for (const name of ['billing', 'limits']) await center.catalogue.createNamespace(ann, 'shop', { name });
  });

  afterEach(async () => {
    await Promise.all(running.map(close));
    await client.close();
    rmSync(folder, { recursive: true });
  });

  async function release(namespace: string, content: string, by = ann, comment = ''): Promise<void> {
    now += 1_000;
    const name = { env: 'prod', app: 'shop', namespace };
    const { draft } = await center.drafts.read(ann, name);
    await center.drafts.save(by, name, { content, seen: draft?.revision ?? '0' });
    await center.releases.release(by, { env: 'prod', documents: [name], comment });
  }

  /** The search results, once the index is complete. */
  async function found(text: string, searched = center): Promise<readonly Found[]> {
    await expect
      .poll(async () => {
        const { isIndexing, missing } = await searched.search.find(ann, { text });
        return isIndexing ? 'indexing' : missing;
      })
      .toBeUndefined();
    return (await searched.search.find(ann, { text })).found;
  }

  it('finds names, values and releases by any of their words, and nothing that is gone', async () => {
    await release('billing', 'retry:\n  max: 5\nurl: http://payments.example/v2\n', ann, 'Pay sooner');
    const url = { kind: 'value', env: 'prod', app: 'shop', namespace: 'billing', release: '1', path: 'url' };
    expect(await found('PAYMENTS v2')).toEqual([{ ...url, text: 'http://payments.example/v2' }]);
    expect(await found('people')).toMatchObject([{ kind: 'app', app: 'shop', text: 'Where people buy' }]);
    expect(await found('retry.max')).toMatchObject([{ path: 'retry.max', text: '5' }]);
    expect(await found('sooner')).toMatchObject([{ kind: 'release', release: '1', text: 'Pay sooner' }]);
    await release('billing', 'retry:\n  max: 5\n');
    expect(await found('payments')).toEqual([]);
  });

  it('names the groups that it has cut, and finds the rest beyond one batch', async () => {
    await release('billing', Array.from({ length: 600 }, (_, at) => `key${at}: old-cache\n`).join(''));
    expect(await found('old-cache')).toHaveLength(8);
    const search = (limit: number) => center.search.find(ann, { text: 'old-cache', limit });
    expect(await search(599)).toMatchObject({ found: { length: 599 }, more: ['value'] });
    const all = await search(600);
    expect([new Set(all.found.map(({ path }) => path)).size, all.more]).toEqual([600, undefined]);
  });

  it('finds inherited values that are not overridden, if the caller can view both namespaces', async () => {
    await release('limits', 'redis:\n  url: old-cache\n  replica: old-cache\n');
    const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
    await center.drafts.save(ann, billing, {
      content: 'redis.replica: own\n',
      extends: ['shop/limits'],
      seen: '0',
    });
    await center.releases.release(ann, { env: 'prod', documents: [billing] });
    const inheritedFrom = { app: 'shop', namespace: 'limits' };
    const inherited = { kind: 'value', ...billing, path: 'redis.url', text: 'old-cache', inheritedFrom };
    expect((await found('old-cache')).slice(2)).toEqual([inherited]);
    expect(await found('billing old-cache')).toEqual([inherited]);
    for (const [namespace, count] of [
      ['billing', 0],
      ['limits', 2],
    ] as const) {
      const viewer = userWith('vic', `config:viewer:prod/shop/${namespace}`);
      expect((await center.search.find(viewer, { text: 'old-cache' })).found).toHaveLength(count);
    }
  });

  it('finds the changed values of a draft that parses, for its viewers and without ciphertext', async () => {
    await release('billing', 'kept: needle\n');
    const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
    const content = 'kept: needle\nadded: needle\nlist: [needle, "enc:v1:own:AAAA"]\n';
    const { revision } = await center.drafts.save(ann, billing, { content, seen: '0' });
    const drafted = async (text: string) => (await found(text)).filter(({ isDraft }) => isDraft);
    await expect.poll(() => drafted('needle')).toMatchObject([{ path: 'added' }, { path: 'list' }]);
    expect(await drafted('enc:v1')).toEqual([]);
    const other = userWith('vic', 'config:viewer:prod/shop/limits');
    expect((await center.search.find(other, { text: 'needle' })).found).toEqual([]);
    await center.drafts.save(ann, billing, { content: `${content}timeout`, seen: revision });
    await expect.poll(() => drafted('needle')).toEqual([]);
  });

  it('writes its position only once per 1,000 instance reports', async () => {
    const database = await openIndexDatabase(place());
    const projector = new Projector(client, database);
    const stop = new AbortController();
    const following = projector.run(stop.signal);
    const storedAfter = async (reports: number): Promise<bigint> => {
      for (let at = 0; at < reports; at++) await client.kv.put('/conclave/instances/prod/shop/a', `${at}`);
      const { revision } = await client.kv.range('any');
      await expect.poll(() => projector.position$.value).toBe(revision);
      return BigInt((await database.writing.manager.findOneByOrFail(IndexPosition, { id: 1 })).revision);
    };
    const first = await storedAfter(0);
    expect(await storedAfter(999)).toBe(first);
    expect(await storedAfter(1)).toBe(first + 1_000n);
    stop.abort();
    await following;
    await database.close();
  });

  it('takes what people type for what it says, and never for a pattern', async () => {
    await release('billing', `share: 100%\nname: a_b\nquote: "it's"\nchinese: 支付超时\nzero: "a\\0b"\n`);
    const paths = async (text: string) => (await found(text)).map(({ path }) => path);
    expect(await paths('100%')).toEqual(['share']);
    expect(await paths('%')).toEqual(['share']);
    expect(await paths('a_b')).toEqual(['name']);
    expect(await paths("it's")).toEqual(['quote']);
    expect(await paths('超时')).toEqual(['chinese']);
    expect(await paths("' OR 1=1 --")).toEqual([]);
  });

  it('tells who deleted a key, and who did what in which time', async () => {
    await release('billing', 'a: 1\nretry: 5\n');
    await release('limits', 'b: 1\n');
    await release('billing', 'a: 1\n', li, 'Never again');
    await found('a');
    const { entries } = await center.audit.find(ann, { changed: 'RETRY' });
    expect(entries.map(({ by, comment }) => [by.name, comment])).toEqual([
      ['Li', 'Never again'],
      ['Ann', ''],
    ]);
    expect((await center.audit.find(ann, { by: 'li' })).entries).toHaveLength(1);
    expect((await center.audit.find(ann, { namespace: 'limits', action: 'released' })).entries).toHaveLength(
      1,
    );
    // Verdicts are audited too, at any time after their release.
    const action = 'released';
    const first = await center.audit.find(ann, { action, limit: 2 });
    expect(first).toMatchObject({ hasMore: true, entries: [{ by: li.actor }, { by: ann.actor }] });
    const rest = await center.audit.find(ann, { action, before: first.entries[1]!.id });
    expect(rest.entries).toHaveLength(1);
    const { at } = first.entries[0]!;
    expect((await center.audit.find(ann, { action, since: at })).entries).toHaveLength(1);
    expect((await center.audit.find(ann, { action, until: at })).entries).toHaveLength(2);
  });

  it('goes on where it was, and is made anew with the same answers', async () => {
    const database = center.index.place!;
    await release('billing', 'a: 1\n');
    await found('a');
    await close(center);
    center = await open(place());
    for (let round = 1; round <= 30; round += 1)
      await release('billing', `a: ${round}\nb${round}: new\n`, li, `${round}`);
    await center.rollbacks.rollback(ann, { env: 'prod', app: 'shop', namespace: 'billing', comment: 'back' });
    const [resumed, fresh] = [await open(database), await open(place())];
    for (const each of [center, resumed, fresh]) expect(await found('b29', each)).toHaveLength(1);
    const [followed, ...others] = await Promise.all(
      [center, resumed, fresh].map((each) => indexedRowsIn(each.index.place!)),
    );
    expect(followed!.length).toBeGreaterThan(90);
    for (const other of others) expect(other).toEqual(followed);
  });

  it('is made anew for another store, and when history it needs is compacted away', async () => {
    await release('billing', 'a: old\n');
    await found('old');
    const database = center.index.place!;
    await close(center);
    center = await open(place());
    await release('billing', 'a: new\n');
    const { revision } = await client.kv.put('other', 'x');
    await client.kv.compact(revision);
    center = await open(database);
    expect(await found('old')).toEqual([]);
    expect(await found('new')).toHaveLength(1);
  });

  it('has one database for several centers, which write every row once', async () => {
    const database = center.index.place!;
    const others = [await open(database), await open(database)];
    for (let round = 1; round <= 20; round += 1) await release('billing', `a: ${round}\n`);
    for (const each of [center, ...others]) expect(await found('a', each)).not.toEqual([]);
    const fresh = await open(place());
    await found('a', fresh);
    expect(await indexedRowsIn(database)).toEqual(await indexedRowsIn(fresh.index.place!));
  });

  it('indexes a key that is too long for a database index, and the keys after it', async () => {
    const key = Array.from({ length: 100 }, (_, at) =>
      createHash('sha256').update(String(at)).digest('hex'),
    ).join('');
    await release('billing', `? ${key}\n: long\n`);
    await release('limits', 'gamma: 1\n');
    expect(await found('gamma')).toHaveLength(1);
    expect(await found(key.slice(-30))).toHaveLength(1);
  });

  it('still finds names when the open database fails its queries', async () => {
    await found('shop');
    const database = await openIndexDatabase(center.index.place!);
    for (const table of ['indexed_text', 'indexed_audit'])
      await database.writing.query(`DROP TABLE ${table}`);
    await database.close();
    const result = await center.search.find(ann, { text: 'shop' });
    expect(result.found[0]).toMatchObject({ kind: 'app' });
    expect(result.missing).toMatch(/the search index is unavailable/);
    await expect(center.audit.find(ann, {})).rejects.toMatchObject({ code: 'unavailable' });
  });

  it.runIf(kind === 'SQLite')(
    'replaces a file that is damaged, and does without a file that cannot be',
    async () => {
      const database = join(folder, 'damaged.sqlite');
      writeFileSync(database, 'this is no database, and long enough to be taken for one'.repeat(100));
      center = await open(database);
      await release('billing', 'a: intact\n');
      expect(await found('intact')).toHaveLength(1);
      expect(statSync(database).size).toBeGreaterThan(0);
      const without = await open('/dev/null/index.sqlite');
      const result = await without.search.find(ann, { text: 'shop' });
      expect(result).toMatchObject({
        found: [{ kind: 'app' }, { kind: 'namespace' }, { kind: 'namespace' }],
      });
      expect(result.missing).toMatch(/the search index is unavailable/);
      await expect(without.audit.find(ann, {})).rejects.toMatchObject({ code: 'unavailable' });
    },
  );
});
