import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { auditKey, decodeRelease, encodeAudit, encodeRelease, releaseKey } from '@conclave/config-model';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { openVerdictRoot } from '../../fleet/verdict/verdict-row.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';
import { openIndexDatabase } from '../index/index-database.js';

const root = person('Root');
const ann = userWith('ann', 'config:viewer:prod/shop/*');
const env = 'prod';
const shop = { env, app: 'shop', namespace: 'main' };
const pay = { env, app: 'pay', namespace: 'main' };

let folder: string;
let client: ConclaveClient;
let center: TestCenter;

async function open({ hasIndex = true, releases = 100 } = {}) {
  folder = mkdtempSync(join(tmpdir(), 'conclave-activity-'));
  client = fakeConclave().client();
  let now = 1_000;
  const index = hasIndex ? join(folder, 'index.sqlite') : undefined;
  center = await openTestCenter(client, {
    wall: () => (now += 1),
    index,
    history: { releases, auditDays: 90 },
  });
  await center.catalogue.createEnv(root, { name: env });
  for (const { app } of [shop, pay]) {
    await center.catalogue.createApp(root, { name: app });
    await center.catalogue.createNamespace(root, app, { name: 'main' });
  }
}

afterEach(async () => {
  vi.restoreAllMocks();
  await center.close();
  await client.close();
  rmSync(folder, { recursive: true });
});

async function release(id: typeof shop, content: string, comment = '') {
  await center.drafts.save(root, id, { content, seen: '0' });
  await center.releases.release(root, { env, documents: [id], comment });
}

/** A verdict adds an audit entry, some time after its release. */
const concluded = () =>
  expect
    .poll(async () => (await client.kv.range(openVerdictRoot, { prefix: true })).entries, { timeout: 30_000 })
    .toEqual([]);
const indexed = () =>
  expect.poll(async () => (await center.audit.find(root, {})).isIndexing, { timeout: 30_000 }).toBe(false);
const comments = (entries: readonly { comment: string }[]) =>
  entries.map((each) => each.comment).filter(Boolean);

describe("a team's pages", () => {
  it.each([true, false])('list its entries behind hundreds of others (index: %s)', async (hasIndex) => {
    await open({ hasIndex });
    await release(shop, 'a: 1\n', 'first');
    await release(shop, 'a: 2\n', 'second');
    await concluded();
    const alone = await center.activity.list(ann, env);
    const audit = center.app.get(StoreWriter);
    for (let count = 0; count < 350; count += 1)
      await audit.record(root.actor, { action: 'draft-discarded', ...pay });
    if (hasIndex) await indexed();
    expect(comments(alone)).toEqual(['second', 'first']);
    expect(await center.activity.list(ann, env)).toEqual(alone);
    expect(await center.activity.list(ann, env, { before: alone[0]!.id, limit: 1 })).toEqual([alone[1]]);
    if (hasIndex)
      expect(await center.audit.find(ann, { env })).toMatchObject({ entries: alone, hasMore: false });
  });

  it('show each release with its own changes, also across several batches of reads', async () => {
    await open({ hasIndex: false });
    for (let at = 1; at <= 35; at += 1) await release(at % 2 === 0 ? pay : shop, `a: ${at}\n`, `${at}`);
    const entries = (await center.activity.list(root, env, { limit: 35 })).toReversed();
    expect(entries.map(({ releases }) => releases)).toMatchObject(
      Array.from({ length: 35 }, (_, at) => [
        { app: at % 2 === 0 ? 'shop' : 'pay', isInForce: at >= 33, changes: [{ after: at + 1 }] },
      ]),
    );
  });

  it('find its value although other teams have more matches than the limit', async () => {
    await open();
    await release(pay, Array.from({ length: 600 }, (_, at) => `timeout${at}: 1\n`).join(''));
    await release(shop, 'request-timeout: 5\n');
    await indexed();
    const { found } = await center.search.find(ann, { text: 'timeout' });
    expect(found).toMatchObject([{ app: 'shop', path: 'request-timeout' }]);
  });

  it("find another team's values only while their namespace is public, and never its comments", async () => {
    await open();
    await release(pay, 'timeout: 1\n', 'timeout raised');
    await indexed();
    const found = async () => (await center.search.find(ann, { text: 'timeout' })).found;
    expect(await found()).toEqual([]);
    await center.catalogue.changeNamespace(root, pay, { isPublic: true });
    expect(await found()).toMatchObject([{ kind: 'value', app: 'pay' }]);
  });

  it('work for a user with thousands of roles', async () => {
    await open();
    await release(shop, 'a: 1\n', 'ours');
    await indexed();
    const roles = Array.from({ length: 2_000 }, (_, at) => `config:viewer:prod/app${at}/*`);
    const busy = userWith('li', ...roles, 'config:viewer:prod/shop/main');
    expect(comments((await center.audit.find(busy, {})).entries)).toEqual(['ours']);
  });

  it("hide other teams' entries after their releases are pruned, and entries about users", async () => {
    await open({ releases: 1 });
    for (let step = 0; step < 4; step += 1) await release(pay, `a: ${step}\n`, 'incident');
    await concluded();
    await center.app.get(StoreWriter).record(root.actor, { action: 'user-created', subject: 'li' });
    await indexed();
    const actions = ['namespace-created', 'app-created', 'env-created'];
    expect((await center.activity.list(ann, env)).map(({ action }) => action)).toEqual(actions);
    expect((await center.audit.find(ann, {})).entries.map(({ action }) => action)).toEqual(actions);
    expect((await center.audit.find(root, { env })).entries[0]).toMatchObject({ subject: 'li' });
  });
});

it('lists and pages by revision under clock skew, also from the index of an earlier release', async () => {
  await open();
  for (const [order, at] of [5_000, 3_600_000, 6_000, 4_000].entries()) {
    const row = { at, by: root.actor, action: 'draft-discarded', ...shop, comment: `${order}` };
    await client.kv.put(auditKey(at, '00000000'), encodeAudit(row));
  }
  const expectOrder = async (): Promise<void> => {
    await indexed();
    const first = (await center.audit.find(ann, { limit: 2 })).entries;
    const page = { limit: 2, before: first[1]!.id };
    const second = (await center.audit.find(ann, page)).entries;
    expect(comments([...first, ...second])).toEqual(['3', '2', '1', '0']);
    await expect.poll(() => center.activity.list(ann, env, page)).toEqual(second);
  };
  await expectOrder();
  const lost = `${'5500'.padStart(20, '0')}-00000000`;
  expect(comments((await center.audit.find(ann, { before: lost })).entries)).toEqual(['3', '0']);

  await center.close();
  const index = join(folder, 'index.sqlite');
  const database = await openIndexDatabase(index);
  await database.writing.undoLastMigration();
  await database.close();
  center = await openTestCenter(client, { index, wall: () => 7_000 });
  await expectOrder();
});

it('does not recreate the data directory of a member after it was moved aside', async () => {
  await open();
  await center.close();
  const memberFolder = join(folder, 'moved');
  center = await openTestCenter(client, {
    index: join(memberFolder, 'index.sqlite'),
    memberFolder,
    wall: () => 0,
  });
  await expect(center.audit.find(ann, {})).rejects.toThrow('was moved or deleted');
  expect(existsSync(memberFolder)).toBe(false);
});

it('finds a dotted key by either spelling of its path, in values and in the audit log', async () => {
  await open();
  await release(shop, 'hint: see retry.max\nretry.max: 5\n', 'added');
  await release(shop, 'hint: see retry.max\nretry.max: 5\nother: 1\n', 'other');
  await indexed();
  for (const text of ['Retry.Max', 'retry\\.max']) {
    expect((await center.search.find(ann, { text })).found[0]).toMatchObject({ path: 'retry\\.max' });
    expect(comments((await center.audit.find(ann, { changed: text })).entries)).toEqual(['added']);
  }
});

describe('the changes of a release', () => {
  it('are found in the history behind more than a page of other releases', async () => {
    await open({ hasIndex: false, releases: 200 });
    await release(shop, 'fraud-check: true\n', 'added');
    for (let step = 0; step < 100; step += 1) await release(shop, `fraud-check: true\nstep: ${step}\n`);
    expect(comments(await center.history.releases(ann, shop, { changed: 'fraud' }))).toEqual(['added']);
  });

  it('exclude the unchanged values after the previous release is pruned', async () => {
    await open({ hasIndex: false, releases: 1 });
    for (const a of [1, 2, 3]) await release(shop, `a: ${a}\nb: 1\n`);
    await expect(center.history.release(ann, shop, 1n)).rejects.toThrow('no longer retained');
    const { changes, settings } = await center.history.release(ann, shop, 2n);
    expect(changes).toMatchObject([{ path: 'a', before: 1, after: 2, by: root.actor }]);
    expect(settings).toBeUndefined();
  });

  it('are found in the audit log after the release is pruned, also those of a rollback', async () => {
    await open({ releases: 1 });
    await release(shop, 'Fraud-Check: true\nstep: 0\n', 'added');
    await release(shop, 'step: 0\n', 'removed');
    await center.rollbacks.rollback(root, { ...shop, comment: 'restored' });
    for (let step = 1; step < 4; step += 1)
      await release(shop, `Fraud-Check: true\nstep: ${step}\n`, 'other');
    await indexed();
    const { entries } = await center.audit.find(ann, { changed: 'fraud-check' });
    expect(comments(entries)).toEqual(['restored', 'removed', 'added']);
    expect(entries[0]).toMatchObject({ releases: [], namespaces: [{ app: 'shop', namespace: 'main' }] });
    expect(entries[0]).not.toHaveProperty('paths');
  });

  it('are the same for a release that an older program wrote without a summary', async () => {
    await open();
    await release(shop, 'a: 1\nb: 1\nc: 1\nd: 1\n');
    await release(shop, 'a: 2\nb: 2\nc: 2\n');
    const summarized = await center.activity.list(ann, env, { limit: 1 });
    expect(summarized[0]?.releases).toMatchObject([
      { changeCount: 4, isInForce: true, changes: { length: 3 } },
    ]);
    const key = releaseKey(shop, 2n);
    const row = decodeRelease((await client.kv.get(key))!.text);
    expect(row.diff?.count).toBe(4);
    await client.kv.put(key, encodeRelease({ ...row, diff: undefined }));
    expect(await center.activity.list(ann, env, { limit: 1 })).toEqual(summarized);
  });

  it('are read from the store once, not for every page', async () => {
    await open({ hasIndex: false });
    for (let step = 0; step < 10; step += 1) await release(shop, `a: ${step}\nb: 1\n`);
    const pages = () =>
      Promise.all([
        center.activity.list(ann, env),
        center.history.releases(ann, shop),
        center.drafts.read(ann, shop),
      ]);
    const first = await pages();
    const get = vi.spyOn(client.kv, 'get');
    expect(await pages()).toEqual(first);
    const releases = get.mock.calls.map(([key]) => String(key)).filter((key) => key.includes('/releases/'));
    expect(new Set(releases)).toEqual(new Set([releaseKey(shop, 10n)]));
  });
});
