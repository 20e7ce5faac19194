import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  currentKey,
  decodeCurrent,
  encodeGray,
  encodeInstance,
  grayKey,
  instanceKey,
} from '@conclave/config-model';
import { nodeRuntime } from '@conclave/grpc';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { foreignRights } from '../../../apps/center/src/identity/token/app-rights.js';
import { GrantRecords } from '../../../apps/center/src/identity/token/grant-records.js';
import { TokenService } from '../../../apps/center/src/identity/token/token.service.js';
import { GrantRevoker } from '../../../apps/center/src/pipeline/sharing/grant-revoker.js';
import { SharingService } from '../../../apps/center/src/pipeline/sharing/sharing.service.js';
import { Accounts } from '../../../apps/center/src/platform/member/accounts.js';
import { MemberCalls } from '../../../apps/center/src/platform/member/member-calls.js';
import { StoreUsers } from '../../../apps/center/src/platform/member/store-users.js';
import { idOf, root, Teams } from '../../../apps/center/src/testing/teams.js';
import { openTestCenter, type TestCenter, userWith } from '../../../apps/center/src/testing/test-center.js';
import { type EmbeddedMember, startEmbedded } from '../../../apps/server/src/embed.js';

const place = { env: 'prod', app: 'shop' };
const instance = instanceKey({ ...place, instance: 'pod-1' });

// Rows are in a simulated store, whose time the tests control. Users and roles are in a real member.
let store: EmbeddedMember;
let calls: MemberCalls;
let conclave: FakeConclave;
let client: ConclaveClient;
let centers: TestCenter[];
let center: TestCenter;
let teams: Teams;
let token: string;
let now: number;
/** Runs before the next revocation reaches the member. */
let beforeRevoke: (() => Promise<unknown>) | undefined;
/** Runs before the next grant reaches the member. */
let beforeGrant: (() => Promise<unknown>) | undefined;
let roleReads = 0;

async function call(path: string, request: Uint8Array): Promise<Uint8Array> {
  const hook = path.endsWith('RoleRevokePermission') ? beforeRevoke : undefined;
  if (hook !== undefined) beforeRevoke = undefined;
  await hook?.();
  if (path.endsWith('RoleGrantPermission')) await beforeGrant?.();
  if (path.endsWith('RoleGet')) roleReads += 1;
  return calls.call(path, request);
}

const open = () =>
  openTestCenter(client, { wall: () => now, clock: conclave.clock, member: { isPresent: true, call } });
const users = () => center.app.get(StoreUsers);
const newToken = async () => (await center.app.get(TokenService).create(root, { ...place, rights: [] })).name;
const extend = (...bases: string[]) => teams.publish('shop/main', `at: ${(now += 1)}\n`, { extends: bases });

beforeAll(async () => {
  store = await startEmbedded();
  calls = new MemberCalls({ ...nodeRuntime, connect: () => store.connect() });
});
afterAll(async () => {
  await calls.close();
  await store.stop();
});
beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  now = 1;
  center = await open();
  centers = [center];
  teams = new Teams(center);
  await teams.create('shop/main', 'pay/pub', 'pay/db', 'corp/pub');
  for (const name of ['corp/pub', 'pay/db']) await teams.publish(name, 'a: 1\n');
  await teams.publish('pay/pub', 'a: 1\n', { extends: ['corp/pub', 'pay/db'] });
  await conclave.settle();
  token = await newToken();
});
afterEach(async () => {
  for (const name of await users().users()) await center.app.get(TokenService).delete(root, name);
  for (const each of centers) await each.close();
  await client.close();
});

/** The namespaces of other apps that a token can read completely. */
async function readable(name = token): Promise<readonly string[]> {
  const keys = (await users().rights(name)).map(({ key }) => key);
  return ['corp/pub', 'pay/db', 'pay/pub'].filter((ref) =>
    foreignRights(place, [idOf(ref)]).every(({ key }) => keys.includes(key)),
  );
}

/** Two sweeps on all centers at once, with the grace period in between. */
async function sweep(): Promise<void> {
  for (let round = 0; round < 2; round += 1) {
    await conclave.settle();
    await Promise.all(centers.map(({ app }) => app.get(GrantRevoker).sweep()));
    now += 60_000;
  }
}

/** Reports the current releases, without their bases. */
async function report(...names: string[]): Promise<void> {
  const namespaces = names.map(async (name) => {
    const { release, sha256 } = decodeCurrent((await client.kv.get(currentKey(idOf(name))))!.text);
    return [name, { state: 'applied', release, sha256 }] as const;
  });
  const row = {
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    namespaces: new Map(await Promise.all(namespaces)),
  };
  await client.kv.put(instance, encodeInstance(row));
  await conclave.settle();
}

const both = ['corp/pub', 'pay/pub'];

describe('a grant for `extends`', () => {
  it('covers public bases of bases, and three centers revoke and audit it once', async () => {
    centers.push(await open(), await open());
    await extend('pay/pub');
    await sweep();
    expect(await readable()).toEqual(both);
    await extend();
    await sweep();
    expect(await readable()).toEqual([]);
    const entries = (await center.activity.list(root, 'prod')).filter(({ action }) =>
      action.startsWith('grant-'),
    );
    expect(entries.map(({ action, detail }) => `${action} ${detail}`).sort()).toEqual(
      ['added', 'revoked'].flatMap((action) => both.map((name) => `grant-${action} ${name}`)),
    );
  });

  it('costs no read of a role while links and permissions stay the same', async () => {
    await newToken();
    await extend('pay/pub');
    await extend('pay/pub');
    roleReads = 0;
    await extend('pay/pub');
    expect(roleReads).toBe(0);
  });

  it('is restored by a release with the same links after a permission was revoked in the store', async () => {
    await extend('pay/pub');
    await extend('pay/pub');
    const elsewhere = await open();
    centers.push(elsewhere);
    await elsewhere.app.get(StoreUsers).revokeRight(token, foreignRights(place, [idOf('corp/pub')])[0]);
    expect(await readable()).toEqual(['pay/pub']);
    await extend('pay/pub');
    expect(await readable()).toEqual(both);
  });

  it('is restored on a store that does not report its auth revision, such as etcd 3.4', async () => {
    const accounts = center.app.get(Accounts);
    const account = await accounts.describe('', true);
    vi.spyOn(accounts, 'describe').mockResolvedValue({ ...account, authRevision: 0n });
    await extend('pay/pub');
    await extend('pay/pub');
    await users().revokeRight(token, foreignRights(place, [idOf('corp/pub')])[0]);
    await extend('pay/pub');
    expect(await readable()).toEqual(both);
  });

  it('is completed by the next release after an interrupted grant', async () => {
    beforeGrant = () => Promise.reject(new Error('crashed'));
    await expect(extend('pay/pub').finally(() => (beforeGrant = undefined))).rejects.toThrow('crashed');
    expect(await readable()).toEqual([]);
    await center.releases.release(root, { env: place.env, documents: [idOf('shop/main')] });
    expect(await readable()).toEqual(both);
  });

  it('is revoked by the timer, also from a token that was created after the link', async () => {
    await extend('pay/pub');
    await conclave.settle();
    const later = await newToken();
    expect(await readable(later)).toEqual(both);
    await extend();
    await expect
      .poll(
        async () => {
          now += 30_000;
          await conclave.advance('30s');
          return readable(later);
        },
        { timeout: 20_000 },
      )
      .toEqual([]);
  });

  it('does not replace a manual grant, which stays with its bases', async () => {
    for (const right of foreignRights(place, [idOf('pay/pub')])) await users().grantRight(token, right);
    await extend('pay/pub');
    await extend();
    await sweep();
    expect(await readable()).toEqual(both);
  });

  it('stays until instances have applied the release that dropped the link', async () => {
    await extend('pay/pub');
    await report('shop/main');
    await extend();
    await sweep();
    expect(await readable()).toEqual(both);
    await report('shop/main');
    await sweep();
    expect(await readable()).toEqual([]);
  });

  it('stays for a gray release', async () => {
    await extend('pay/pub');
    const head = decodeCurrent((await client.kv.get(currentKey(idOf('shop/main'))))!.text);
    await client.kv.put(
      grayKey(idOf('shop/main'), 'canary'),
      encodeGray({ ...head, priority: 1, match: { instances: ['a'] } }),
    );
    await extend();
    await sweep();
    expect(await readable()).toEqual(both);
  });

  it('stays for 30 days after the last direct reader', async () => {
    await extend('pay/pub');
    await report('corp/pub');
    await extend();
    await sweep();
    await client.kv.delete(instance);
    await sweep();
    expect(await readable()).toEqual(['corp/pub']);
    now += 30 * 86_400_000;
    await sweep();
    expect(await readable()).toEqual([]);
  });

  it('is not kept by a report after the owner has rejected the link', async () => {
    await extend('corp/pub');
    await teams.setPublic('corp/pub', false);
    await report('corp/pub');
    await center.app.get(SharingService).decide(root, idOf('corp/pub'), 'shop', 'rejected');
    await extend();
    await sweep();
    expect(await readable()).toEqual([]);
  });

  it('survives a release that adds the link again during its revocation', async () => {
    await extend('corp/pub');
    await extend();
    beforeRevoke = () => extend('corp/pub');
    await sweep();
    expect([beforeRevoke, await readable()]).toEqual([undefined, ['corp/pub']]);
  });

  it('is revoked after an interrupted attempt, and forgotten with its token', async () => {
    await extend('corp/pub');
    await extend();
    beforeRevoke = () => Promise.reject(new Error('crashed'));
    await expect(sweep()).rejects.toThrow('crashed');
    await sweep();
    expect(await readable()).toEqual([]);
    await extend('corp/pub');
    await center.app.get(TokenService).delete(root, token);
    await sweep();
    expect(await center.app.get(GrantRecords).list()).toEqual([]);
  });
});

it('an instance report grants a new token no private namespace', async () => {
  await report('pay/db', 'pay/pub');
  expect(await readable(await newToken())).toEqual(both);
});

it('an app admin creates a token for a private link only after its approval, even as a viewer of the base', async () => {
  const admin = userWith('ann', 'config:admin:*/shop/*', 'config:viewer:*/*/*');
  const create = () => center.app.get(TokenService).create(admin, { ...place, rights: [] });
  const decide = (decision: 'approved' | 'rejected') =>
    center.app.get(SharingService).decide(root, idOf('corp/pub'), 'shop', decision);
  const denial = { code: 'forbidden', message: expect.stringContaining('corp/pub') as string };
  await extend('corp/pub');
  await teams.setPublic('corp/pub', false);
  await conclave.settle();
  await expect(create()).rejects.toMatchObject(denial);
  await decide('rejected');
  await expect(create()).rejects.toMatchObject(denial);
  await decide('approved');
  expect(await readable((await create()).name)).toEqual(['corp/pub']);
});
