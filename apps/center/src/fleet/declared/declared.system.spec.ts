import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keyTimings } from '@conclave/center-api';
import { type ConclaveClient, configClass, type ConfigOptions, type DeclaredKey } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  declaredLimits,
  declaredPrefix,
  declaredRowKey,
  encodeDeclared,
  encodeInstance,
  instanceKey,
  secretMask,
} from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { RolloutService } from '../../release/rollout/rollout.service.js';
import { idOf, root, Teams } from '../../testing/teams.js';
import { openTestCenter, type TestCenter, userWith } from '../../testing/test-center.js';
import { DeclaredService } from './declared.service.js';

const billing = idOf('shop/billing');
const retries: DeclaredKey = { path: 'retry.max', type: 'number', default: 3 };
const password: DeclaredKey = { path: 'db.password', type: 'string', secret: true };
const dayMs = 24 * 60 * 60_000;

let conclave: FakeConclave;
let store: ConclaveClient;
let center: TestCenter;
let teams: Teams;
let skewMs: number;
const clients: ConclaveClient[] = [];
const defects: unknown[] = [];

const now = (): number => conclave.clock.wall() + skewMs;
const keysOf = (name: string, caller = root) => center.app.get(DeclaredService).keys(caller, idOf(name));
const reports = async () => (await store.kv.range(declaredPrefix('prod', 'shop'), { prefix: true })).entries;

async function start(
  keys: readonly DeclaredKey[],
  config: Partial<ConfigOptions> = {},
  namespace = 'billing',
) {
  const identity = { app: 'shop', env: 'prod', instanceId: `pod-${clients.length}`, report: true };
  const client = conclave.client({ config: { ...identity, ...config } });
  clients.push(client);
  await client.config.ref(
    configClass({ name: 'Settings', namespace, declare: () => keys, validate: (value) => ({ value }) }),
  );
  await conclave.advance('2s');
  return client;
}

function report(build: string, keys: readonly DeclaredKey[], name = 'shop/billing', app = 'shop') {
  const namespaces = new Map([[name, { keys, isOpen: false }]]);
  return store.kv.put(
    declaredRowKey('prod', app, build),
    encodeDeclared({ reportedAt: Math.round(now()), namespaces }),
  );
}

beforeEach(async () => {
  conclave = fakeConclave();
  skewMs = 0;
  store = conclave.client();
  clients.push(store);
  center = await openTestCenter(store, {
    wall: now,
    clock: conclave.clock,
    onDefect: (error) => defects.push(error),
  });
  teams = new Teams(center);
  await teams.create('shop/billing', 'shop/public', 'mail/main');
  await teams.publish('shop/billing', 'retry:\n  max: 5\ndb:\n  password: hunter1\n');
});

afterEach(async () => {
  await center.close();
  for (const client of clients.splice(0)) await client.close();
  expect(defects.splice(0)).toEqual([]);
});

describe('declared keys', () => {
  it('are written once per build, without secret defaults or values from the environment', async () => {
    const keys = [
      retries,
      { ...password, default: 'letmein' },
      { path: 'url', default: 'pg://u:from-the-env@db' },
    ];
    const config = { environment: { DB_PASSWORD: 'from-the-env' } };
    await start(keys, config);
    await start(keys, config);
    expect(
      (await reports()).map(({ version, text }) => [Number(version), /letmein|from-the-env/.test(text)]),
    ).toEqual([[1, false]]);
    expect(await keysOf('shop/billing')).toEqual({
      keys: [password, retries, { path: 'url' }],
      isOpen: false,
      readers: [
        {
          keys: [{ path: 'db.password' }, { path: 'retry.max' }, { path: 'url' }],
          isOpen: false,
          restart: { paths: [] },
        },
      ],
    });
    await start([{ ...retries, type: 'string' }], config);
    expect(await reports()).toHaveLength(2);
  });

  it('say when a key applies, according to the running builds', async () => {
    const timings = async () =>
      ['retry.max', 'db.password', 'other'].map(keyTimings(await keysOf('shop/billing')));
    expect(await timings()).toEqual(['unknown', 'unknown', 'unknown']);
    await start([retries, password], { build: 'v1' });
    const second = await start([password], { build: 'v2', restartOnly: ['db'] });
    expect(await timings()).toEqual(['live', 'restart', 'unused']);
    await second.close();
    await conclave.advance('2s');
    expect(await timings()).toEqual(['live', 'live', 'unused']);
    // A row stored by 0.4.0 has no restart rules.
    await report('v1', [retries]);
    expect(await timings()).toEqual(['unknown', 'unknown', 'unknown']);
  });

  it('combine the processes of a configured build', async () => {
    await start([retries], { build: 'v1' });
    await start([password], { build: 'v1' });
    expect((await keysOf('shop/billing')).keys).toEqual([password, retries]);
  });

  it('keep their secret flags when the report is too large', async () => {
    await start([
      password,
      ...Array.from({ length: 1_000 }, (_, at) => ({ path: `${at}`.padEnd(200, 'x') })),
    ]);
    expect(await keysOf('shop/billing')).toMatchObject({ keys: [password], isOpen: true });
  });

  it('warn of unknown keys, and of types only when no instance validates', async () => {
    const client = await start([retries, password]);
    await teams.save('shop/billing', 'retry:\n  max: seven\n  maxx: 7\n');
    const request = { env: 'prod', documents: [billing], dryRun: true };
    const typo = { path: 'retry.maxx', kind: 'unknown-key', suggestion: 'retry.max' };
    expect((await center.releases.release(root, request)).documents[0]?.warnings).toEqual([typo]);
    await client.close();
    await conclave.advance('1s');
    const { revision, documents } = await teams.release(root, 'shop/billing');
    expect(revision).toBeDefined();
    expect(documents[0]?.warnings).toEqual([
      { path: 'retry.max', kind: 'wrong-type', expected: 'number' },
      typo,
    ]);
  });

  it('are open while a reader uses document$ or is unsupported', async () => {
    const client = await start([retries], { build: 'v1' });
    const key = instanceKey({ env: 'prod', app: 'shop', instance: 'old' });
    const namespaces = new Map([['shop/billing', { state: 'applied', release: 1n, sha256: '' } as const]]);
    await store.kv.put(
      key,
      encodeInstance({ sdk: '0.5.0', build: 'v1', labels: {}, address: undefined, namespaces }),
    );
    await conclave.advance('1s');
    expect((await keysOf('shop/billing')).isOpen).toBe(true);
    await store.kv.delete(key);
    await conclave.advance('1s');
    expect((await keysOf('shop/billing')).isOpen).toBe(false);
    client.config.document$('billing').subscribe();
    await conclave.advance('2s');
    expect(await keysOf('shop/billing')).toMatchObject({ keys: [retries], isOpen: true });
  });

  it("are private to their app, whose secret flags do not count for another app's values", async () => {
    await teams.publish('shop/public', 'db:\n  password: shared\n');
    await start([password], { app: 'mail' }, 'shop/public');
    const owner = userWith('ann', 'config:viewer:prod/shop/*');
    expect(await keysOf('shop/public', owner)).toEqual({
      keys: [],
      isOpen: true,
      readers: [{ keys: [], isOpen: true }],
    });
    expect((await keysOf('shop/public')).keys).toEqual([{ path: 'db.password', type: 'string' }]);
    await report('forged', [password], 'shop/billing', 'mail');
    for (const name of ['shop/public', 'shop/billing']) {
      expect((await center.drafts.read(root, idOf(name))).secretPaths).toBeUndefined();
    }
    await expect(keysOf('mail/main', owner)).rejects.toMatchObject({ code: 'forbidden' });
  });

  it('ignore malformed and oversized reports, and bound the others', async () => {
    const rows = [
      '{',
      '{"version":1,"reportedAt":1,"namespaces":{"shop/billing":{"keys":[7]}}}',
      ' '.repeat(declaredLimits.row + 1),
    ];
    for (const [at, row] of rows.entries())
      await store.kv.put(`${declaredPrefix('prod', 'shop')}%${at}`, row);
    await report('bad-name', [password], 'no name\\');
    await report(
      'many',
      Array.from({ length: 5_000 }, (_, at) => ({ path: `k${at}\\` })),
    );
    await start([retries]);
    const { keys, isOpen } = await keysOf('shop/billing');
    expect([keys.length, isOpen]).toEqual([2_000, true]);
  });

  it('expire after 30 days, except for running builds and the newest, while secret flags persist', async () => {
    await report('expired', [password]);
    await start([retries], { build: 'running' });
    skewMs = 5 * dayMs;
    await report('recent', [retries]);
    skewMs = 31 * dayMs;
    await (await start([retries], { build: 'newest' })).close();
    await start([retries], { build: 'running' });
    expect((await reports()).map(({ key }) => key.split('/').at(-1))).toEqual([
      'newest',
      'recent',
      'running',
    ]);
    expect((await center.drafts.read(root, billing)).secretPaths).toEqual(['db.password']);
  });
});

describe('cleartext at a secret path', () => {
  const masked = { path: 'db.password', isSecret: true };

  it('is left out of every diff, also of releases that were cached before the flag', async () => {
    await teams.publish('shop/billing', 'retry:\n  max: 6\ndb:\n  password: hunter2\n');
    expect(JSON.stringify(await center.activity.list(root, 'prod'))).toContain('hunter2');
    await start([retries, password]);
    const saved = await center.drafts.edit(root, billing, {
      set: { 'db.password': 'hunter3' },
      cleartext: true,
    });
    const { draft } = await center.drafts.read(root, billing);
    const diffs = [
      saved.changes,
      draft?.changes,
      await teams.release(root, 'shop/billing'),
      (await center.history.release(root, billing, 2n)).changes,
      await center.rollbacks.rollback(root, billing),
      await center.activity.list(root, 'prod'),
    ].map((diff) => JSON.stringify(diff));
    for (const diff of diffs)
      expect([diff.includes('hunter'), diff.includes('"isSecret":true')]).toEqual([false, true]);
    expect(saved.changes).toMatchObject([masked]);
    expect(diffs[3]).toContain('"before":5,"after":6');
    expect([saved.content, draft?.content]).toEqual(
      Array(2).fill(expect.stringContaining('password: hunter3')),
    );
  });

  it('is found by its path, but not by its value', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-declared-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    await center.close();
    center = await openTestCenter(store, { wall: now, index: join(folder, 'index.sqlite') });
    const search = async (text: string) => (await center.search.find(root, { text })).found;
    await expect
      .poll(() => conclave.advance('1s').then(() => search('hunter1')), { timeout: 20_000 })
      .toHaveLength(1);
    await start([password]);
    expect([await search('hunter1'), await search('password hunt')]).toEqual([[], []]);
    expect(await search('db.password')).toMatchObject([{ path: 'db.password', text: secretMask }]);
    await teams.save('shop/billing', 'db:\n  password: hunter9\n');
    await conclave.advance('1s');
    expect(await search('hunter9')).toEqual([]);
    expect((await search('db.password')).at(-1)).toMatchObject({ isDraft: true, text: secretMask });
    expect(JSON.stringify(await center.audit.find(root, {}))).not.toContain('hunter');
  }, 30_000);

  it('is masked in a base of the same app, whose readers learn no other secret path', async () => {
    await teams.publish('shop/public', 'db:\n  password: shared\n');
    for (const name of ['shop/billing', 'mail/main'])
      await teams.publish(name, 'a: 1\n', { extends: ['shop/public'] });
    await start([password, { path: 'stripe.key', secret: true }]);
    const mailer = userWith('max', 'config:viewer:prod/mail/*');
    expect((await center.drafts.read(mailer, idOf('shop/public'))).secretPaths).toEqual(['db.password']);
    expect((await center.drafts.effective(mailer, idOf('mail/main'))).inherited).toMatchObject([masked]);
  });

  it.each(['rollout', 'trial'])('covers a base that only a %s links', async (kind) => {
    await teams.publish('shop/public', 'db:\n  password: hunter2\n');
    await start([password]);
    await teams.save('shop/billing', 'a: 1\n', { extends: ['shop/public'] });
    const request = { env: 'prod', documents: [billing] };
    const started =
      kind === 'trial'
        ? center.trials.start(root, { ...request, app: 'shop', instance: 'pod-1' })
        : center.app.get(RolloutService).start(root, { ...request, plan: { steps: ['1'], manual: true } });
    await Promise.all([started, conclave.advance('5s')]);
    await teams.save('shop/billing', 'a: 2\n', { extends: [] });
    await conclave.advance('2s');
    const { changes } = await center.history.release(root, idOf('shop/public'), 1n);
    expect(changes).toMatchObject([{ path: 'db.password', isSecret: true }]);
  });

  it('covers a base from the draft that links it, and after the link is removed', async () => {
    await teams.publish('shop/public', 'db:\n  password: hunter2\n');
    await start([password]);
    const flagged = async () => (await center.drafts.read(root, idOf('shop/public'))).secretPaths ?? [];
    expect(await flagged()).toEqual([]);
    await teams.save('shop/billing', 'a: 1\n', { extends: ['shop/public'] });
    await expect.poll(flagged).toEqual(['db.password']);
    await teams.publish('shop/billing', 'a: 1\n', { extends: ['shop/public'] });
    await teams.publish('shop/billing', 'a: 2\n', { extends: [] });
    await conclave.advance('2s');
    expect(await flagged()).toEqual(['db.password']);
  });
});
