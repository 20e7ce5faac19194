import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type AuditQuery } from '@conclave/center-api';
import { fakeConclave } from '@conclave/client/testing';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';

const root = person('root');
const [billing, vault] = ['billing', 'vault'].map((namespace) => ({ env: 'prod', app: 'shop', namespace }));
const folder = mkdtempSync(join(tmpdir(), 'conclave-audit-'));
const client = fakeConclave().client();
let center: TestCenter;

beforeAll(async () => {
  let now = 1_800_000_000_000;
  center = await openTestCenter(client, { wall: () => (now += 1), index: join(folder, 'index.sqlite') });
  const { catalogue, drafts, releases } = center;
  for (const name of ['prod', 'staging']) await catalogue.createEnv(root, { name });
  await catalogue.createApp(root, { name: 'shop' });
  for (const { namespace: name } of [billing, vault]) await catalogue.createNamespace(root, 'shop', { name });
  await drafts.edit(person('ann'), billing, { set: { a: 1, b: 1, c: 1, d: 1 } });
  await drafts.edit(person('bob'), billing, { set: { 'retry.max': 4 } });
  await drafts.edit(person('cleo'), billing, { set: { unfinished: 1 } });
  await drafts.edit(person('dan'), vault, { set: { 'retry.limit': 1 } });
  await releases.release(root, { env: 'prod', documents: [{ ...billing, without: ['unfinished'] }, vault] });
});
afterAll(async () => {
  await center.close();
  await client.close();
  rmSync(folder, { recursive: true });
});

function entries(query: AuditQuery, caller = root) {
  return vi.waitFor(async () => {
    const page = await center.audit.find(caller, { env: 'prod', ...query });
    expect(page.isIndexing).toBe(false);
    return page.entries;
  }, 30_000);
}

it.for(['root', 'ann', 'bob', 'dan'])('finds a release under %s', async (by) => {
  const [entry] = await entries({ by, action: 'released' });
  expect(entry.editors?.toSorted()).toEqual(['ann', 'bob', 'dan']);
});

it('does not name a user whose changes stay in the draft', async () => {
  expect(await entries({ by: 'cleo' })).toEqual([]);
});

it('shows the keys that match with their editors, also after the previewed changes', async () => {
  expect((await entries({ changed: 'RETRY.' }))[0].matches).toEqual([
    { app: 'shop', namespace: 'billing', path: 'retry.max', editedBy: 'bob' },
    { app: 'shop', namespace: 'vault', path: 'retry.limit', editedBy: 'dan' },
  ]);
});

it('reveals no editor or key of a namespace that the caller cannot view', async () => {
  const viewer = userWith('eve', 'config:viewer:prod/shop/billing');
  expect(await entries({ by: 'dan' }, viewer)).toEqual([]);
  const found = await entries({ changed: 'retry' }, viewer);
  expect(found).toHaveLength(1);
  expect(JSON.stringify(found)).not.toMatch(/dan|vault|limit/);
});

it('records that removing the mark as production turns the automatic rollback off', async () => {
  await center.catalogue.changeEnv(root, 'prod', { isProduction: false });
  expect((await entries({ action: 'env-changed' }))[0].settings).toEqual([
    { setting: 'production', before: true, after: false },
    { setting: 'rollbackOnFailure', before: true, after: false },
  ]);
});

it('lists a deleted environment in the log of another, for its viewers only', async () => {
  await center.app.get(DeletionService).delete(root, { kind: 'env', env: 'staging' });
  const deletionsFor = async (role: string) =>
    (await entries({}, userWith('eve', role))).filter(({ env }) => env === 'staging');
  expect(await deletionsFor('config:viewer:*/*/*')).toMatchObject([{ action: 'env-deleted' }]);
  expect(await deletionsFor('config:viewer:prod/*/*')).toEqual([]);
});
