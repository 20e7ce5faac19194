import { fakeConclave } from '@conclave/client/testing';
import { auditKey, centerPrefixes, decodeAudit, encodeAudit } from '@conclave/config-model';
import { of } from 'rxjs';
import { expect, it, onTestFinished } from 'vitest';
import { centerActor } from '../../platform/audit-log/audit-entry.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { openTestCenter } from '../../testing/test-center.js';

/** The store in memory has no users, so the test moves its auth revision. */
function storeWith(status: { enabled: boolean; authRevision: bigint }) {
  const fake = fakeConclave();
  const client = fake.client();
  const call = () => Promise.resolve({ ...status });
  Object.assign(client, { cluster: { ...client.cluster, endpoints$: of(['member']), call } });
  onTestFinished(() => client.close());
  const change = () => void (status.authRevision += 1n);
  const startCenter = async () => {
    const member = { isPresent: true, call: () => Promise.resolve(new Uint8Array(0)).finally(change) };
    const center = await openTestCenter(client, { wall: () => fake.clock.wall(), clock: fake.clock, member });
    onTestFinished(() => center.close());
    await fake.advance('1s');
    return center;
  };
  const reports = async () => {
    await fake.advance('15s');
    const { entries } = await client.kv.range(centerPrefixes.audit, { prefix: true });
    const rows = entries.map(({ text }) => decodeAudit(text));
    return rows.filter(({ by }) => by.name === 'unknown').map(({ action }) => action);
  };
  return { fake, client, status, change, startCenter, reports };
}

const securedStore = () => storeWith({ enabled: true, authRevision: 7n });

it('writes nothing to a store without users, and reports the first one', async () => {
  const { client, change, startCenter, reports } = storeWith({ enabled: false, authRevision: 1n });
  await startCenter();
  await reports();
  expect((await client.kv.range('/', { prefix: true })).entries).toEqual([]);
  change();
  expect(await reports()).toEqual(['access-changed']);
});

it('reports nothing at first, and each later change once, with two centers', async () => {
  const { status, change, startCenter, reports } = securedStore();
  await startCenter();
  await startCenter();
  expect(await reports()).toEqual([]);
  change();
  expect(await reports()).toEqual(['access-changed']);
  change();
  status.enabled = false;
  await reports();
  expect(await reports()).toEqual(['access-changed', 'authentication-disabled']);
});

it("does not report a center's change, which hides no other change of the same moment", async () => {
  const { change, startCenter, reports } = securedStore();
  const { app } = await startCenter();
  await startCenter();
  const addUser = async () => {
    await app.get(StoreUsers).addUser('ann', undefined);
    await app.get(StoreWriter).record(centerActor, { action: 'user-created', subject: 'ann' });
  };
  await addUser();
  expect(await reports()).toEqual([]);
  change();
  await addUser();
  expect(await reports()).toEqual(['access-changed']);
});

it('does not let a call that changed nothing hide a later change', async () => {
  const { fake, change, startCenter, reports } = securedStore();
  (await startCenter()).app.get(StoreUsers).changed$.next();
  await fake.advance('1s');
  change();
  expect(await reports()).toEqual(['access-changed']);
});

it('reports a change that was made while no center ran', async () => {
  const { change, startCenter, reports } = securedStore();
  await (await startCenter()).close();
  change();
  await startCenter();
  expect(await reports()).toEqual(['access-changed']);
});

it('does not report the change of a 0.6.0 center', async () => {
  const { fake, client, change, startCenter, reports } = securedStore();
  await startCenter();
  change();
  const at = fake.clock.wall();
  const entry = encodeAudit({ at, by: centerActor, action: 'password-reset', subject: 'ann' });
  await client.kv.put(auditKey(at, '00000000'), entry);
  expect(await reports()).toEqual([]);
  expect(await reports()).toEqual([]);
  change();
  expect(await reports()).toEqual(['access-changed']);
});
