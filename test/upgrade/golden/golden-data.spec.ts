import { type ActivityEntry } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { billing, connect, documents, env, instanceOf, patience } from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { MemberProcess } from '../../members/member-process.js';
import { extract, isAtLeast, readCenterRecord, type Version, versions } from './archive.js';
import { readCenter } from './center-content.js';
import { fillStore, post, readStore } from './store-content.js';

/** A new store that has received the same requests. */
let reference: MemberProcess;

beforeAll(async () => {
  reference = await MemberProcess.create('conclave');
  await reference.start();
  await fillStore(reference);
  const content = await readStore(reference);
  expect(content['now']).toHaveLength(8);
  expect(content).toMatchObject({
    compacted: expect.stringContaining('compacted'),
    lease: { grantedTTL: '9000000000' },
  });
});
afterAll(() => reference.remove());

async function open(version: Version): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());
  extract(version, member.directory);
  await member.start();
  return member;
}

/** The center skips a row that it cannot read, so the count shows that it reads all. */
async function expectAuditLog(member: MemberProcess, token: string): Promise<void> {
  const root = centerOf(member, 'root');
  const range = { key: btoa('/conclave/audit/'), range_end: btoa('/conclave/audit0'), count_only: true };
  const stored = Number((await post(member, 'kv/range', range, token))['count']);
  await expect.poll(async () => (await root.audit()).isIndexing, patience).toBe(false);
  const entries: ActivityEntry[] = [];
  for (let hasMore = true; hasMore;) {
    const page = await root.audit({ limit: 100, before: entries.at(-1)?.id });
    entries.push(...page.entries);
    ({ hasMore } = page);
  }
  // Background jobs can add entries meanwhile.
  expect(entries.length).toBeGreaterThanOrEqual(stored);
  const [latest] = (await root.audit({ env, app: billing.app, changed: 'retry.max' })).entries;
  expect(latest.matches).toMatchObject([{ path: 'retry.max' }]);
}

it('opens the store of 0.1.0-first', async () => {
  const member = await open('0.1.0-first');
  expect(await readStore(member)).toEqual(await readStore(reference));
  // Without a config center, the revision and all leases are equal too.
  expect(await post(member, 'lease/leases')).toEqual(await post(reference, 'lease/leases'));
});

it.for(versions.slice(1))('opens the store and the config center of %s', async (version) => {
  const member = await open(version);
  const { token } = await post(member, 'auth/authenticate', { name: 'root', password });
  expect(await readStore(member, String(token))).toEqual(await readStore(reference));

  const record = readCenterRecord(member.directory);
  const root = centerOf(member, 'root');
  await member.waitForCenter();
  // Current responses may have additional fields. A stored `false` is no opt-out, so the effective policy pauses rollouts.
  const policy = isAtLeast(version, '0.4.0') && { rollbackOnFailure: true, pauseOnWorseRequests: true };
  expect(await readCenter(root, version)).toMatchObject({ ...record.views, ...(policy && { policy }) });

  await expectAuditLog(member, String(token));

  const [username, secret] = record.token.split(':');
  const auth = { username, password: secret };
  const { config } = connect(member, currentSdk, { ...instanceOf('pod', { appKey: record.appKey }), auth });
  let values: unknown;
  config.document$('billing').subscribe(({ tree }) => (values = tree));
  const db = record.appKey === undefined ? undefined : { password: 'golden' };
  await expect.poll(() => values, patience).toEqual({ region: 'eu', retry: { max: 4 }, db });
  if (!isAtLeast(version, '0.2.0')) await expect.poll(() => member.output).toContain('rehashed an app token');
  if (db !== undefined)
    expect((await root.secrets.reveal(billing, { path: 'db.password' })).value).toBe('golden');
  // The stored token has the permissions that preflight needs.
  await expect.poll(() => root.progress(billing), patience).toMatchObject({ applied: 1 });
  expect((await root.release({ env, documents })).preflight?.groups).toMatchObject([{ checkedBy: ['pod'] }]);
  await expect.poll(() => values, patience).toMatchObject({ retry: { max: 5 } });
  await root.rollback(billing);
  await expect.poll(() => values, patience).toMatchObject({ retry: { max: 4 } });
});
