import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { namespaceKey, parseRef } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { InfoService } from '../../application/info.service.js';
import { ReleasePipeline } from '../publishing/release-pipeline.js';
import { idOf, root, Teams } from '../../testing/teams.js';
import { openTestCenter, type TestCenter, userWith } from '../../testing/test-center.js';
import { SharingService } from './sharing.service.js';

const shop = userWith('ann', 'config:admin:*/shop/*');
const pay = userWith('bob', 'config:admin:*/pay/*');
const main = idOf('shop/main');
const base = idOf('pay/pub');

let conclave: FakeConclave;
let client: ConclaveClient;
let center: TestCenter;
let teams: Teams;

beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  center = await openTestCenter(client, { wall: () => 1 });
  teams = new Teams(center);
  await teams.create('shop/main', 'shop/pub', 'pay/pub', 'pay/pub2', 'pay/db');
  await teams.publish('pay/db', 'password: hidden\n');
  await teams.publish('pay/pub', 'level: info\nport: 1\n', { extends: ['pay/db'] });
});
afterEach(async () => {
  await center.close();
  await client.close();
});

const link = (content = 'port: 2\n') => teams.publish('shop/main', content, { extends: ['pay/pub'] });

describe('the release pipeline', () => {
  it('needs a released base, which may be in the same release', async () => {
    await teams.save('shop/main', 'a: 1\n', { extends: ['pay/pub2'] });
    const dryRun = { env: 'prod', documents: [main], dryRun: true };
    await expect(center.releases.release(shop, dryRun)).rejects.toThrow(/has no release in prod/);
    await teams.save('pay/pub2', 'b: 1\n');
    expect((await teams.release(root, 'shop/main', 'pay/pub2')).documents).toHaveLength(2);
  });

  it.each(['properties', 'text'] as const)('rejects %s over YAML', async (format) => {
    await expect(teams.publish('shop/main', 'a=1', { format, extends: ['pay/pub'] })).rejects.toThrow(
      /which is yaml/,
    );
  });

  it('rejects cycles without naming the namespaces in between', async () => {
    await expect(teams.publish('pay/db', 'a: 1', { extends: ['pay/db'] })).rejects.toThrow(/cycle/);
    await teams.publish('shop/pub', 'a: 1\n');
    await teams.publish('pay/db', 'a: 1\n', { extends: ['shop/pub'] });
    await expect(teams.publish('shop/pub', 'a: 1\n', { extends: ['pay/pub'] })).rejects.toThrow(
      /^shop\/pub cannot extend pay\/pub, which would form a cycle; [^/]*$/,
    );
  });

  it("rejects a base's new format in a release and a rollback, unless its dependents change too", async () => {
    await link();
    const flat = { format: 'properties' } as const;
    await teams.save('pay/pub', 'a=1', { ...flat, extends: [] });
    await expect(teams.release(pay, 'pay/pub')).rejects.toThrow(/extended by a namespace of shop \(/);
    await teams.save('shop/main', 'b=1', flat);
    await teams.release(root, 'pay/pub', 'shop/main');
    await expect(center.rollbacks.rollback(root, { ...base, to: '1' })).rejects.toThrow(
      /extended by shop\/main/,
    );
    expect((await center.rollbacks.rollback(root, base)).documents).toHaveLength(2);
  });

  it("points to --to when a group includes another team's namespace", async () => {
    await link();
    await teams.save('shop/main', 'a: 2\n');
    await teams.save('pay/db', 'a: 2\n');
    await teams.release(root, 'shop/main', 'pay/db');
    await expect(center.rollbacks.rollback(shop, main)).rejects.toThrow(/^(?!.*pay).*--to 1$/);
    await center.rollbacks.rollback(shop, { ...main, to: '1' });
  });

  /** Releases a link to pay/pub, and runs `race` between its first validation and its commit. */
  function releaseDuring(race: () => Promise<unknown>, extraReads = 0): Promise<unknown> {
    let racing: Promise<unknown> | undefined;
    const pipeline = new ReleasePipeline(client, {
      wall: () => 1,
      checks: [
        async ({ reads }) =>
          void (await Promise.all(
            Array.from({ length: extraReads }, (_, at) =>
              reads.get(namespaceKey({ app: 'x', namespace: `n${at}` })),
            ),
          )),
      ],
      preparations: [async () => void (await (racing ??= race()))],
    });
    const document = { id: main, format: 'yaml', content: '', extends: [base], seenCurrent: 0n } as const;
    return pipeline.release(
      { kind: 'release', caller: shop, env: 'prod', documents: [document] },
      { comment: '' },
    );
  }

  it.each([0, 200])(
    'notices a base that became private after validation, among %i more rows',
    async (rows) => {
      await expect(releaseDuring(() => teams.setPublic('pay/pub', false), rows)).rejects.toThrow(
        /not a public/,
      );
    },
  );

  it('notices a base that changed its format after validation', async () => {
    const race = () => teams.publish('pay/pub', 'a=1', { format: 'properties', extends: [] });
    await expect(releaseDuring(race)).rejects.toThrow(/which is properties/);
  });

  it('stays within the limit of comparisons, and retries after an unrelated write', async () => {
    await expect(releaseDuring(() => teams.setPublic('pay/pub2', false), 200)).resolves.toBeDefined();
  });

  it.each([
    ['a: 1\n', 1],
    ['a: 2\n', 2],
  ])('counts `extends` among the changes of the draft %j', async (content, draftChanges) => {
    await teams.publish('shop/main', 'a: 1\n');
    await teams.save('shop/main', content, { extends: ['pay/pub'] });
    await conclave.settle();
    expect(await center.catalogue.namespaces(shop, 'prod', 'shop')).toContainEqual(
      expect.objectContaining({ namespace: 'main', draftChanges }),
    );
  });

  it('reports a change of only `extends`', async () => {
    await teams.publish('shop/main', 'a: 1\n');
    await teams.save('shop/main', 'a: 1\n', { extends: ['pay/pub'] });
    const changed = { changes: [], settings: [{ setting: 'extends', before: '', after: 'pay/pub' }] };
    expect((await center.drafts.read(shop, main)).draft).toMatchObject(changed);
    expect((await teams.release(shop, 'shop/main')).documents).toMatchObject([changed]);
    const listed = (await center.activity.list(shop, 'prod')).flatMap(({ releases = [] }) => releases);
    expect(listed.find(({ release }) => release === '2')).toMatchObject(changed);
    expect(await center.history.release(shop, main, 2n)).toMatchObject(changed);
    expect((await center.rollbacks.rollback(shop, main)).documents[0]?.settings).toEqual([
      { setting: 'extends', before: 'pay/pub', after: '' },
    ]);
  });

  it('enforces the limits that it reports before it reads a namespace', async () => {
    const { limits } = await center.app.get(InfoService).read(shop);
    const names = (count: number) => Array.from({ length: count + 1 }, (_, at) => `shop/n${at}`);
    await expect(teams.release(shop, ...names(limits.documents))).rejects.toThrow(/26 namespaces exceed/);
    const save = (draft: object) => center.drafts.save(shop, main, { content: '', seen: '0', ...draft });
    await expect(save({ extends: names(limits.bases!) })).rejects.toThrow(/65 extended namespaces exceed/);
    await expect(save({ content: '#'.repeat(limits.documentBytes + 1), seen: '9' })).rejects.toThrow(
      /524289 bytes/,
    );
    const nested = (levels: number) => ({
      format: 'json',
      content: `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`,
    });
    await expect(save(nested(limits.depth! + 1))).rejects.toThrow(/100/);
    expect((await save(nested(limits.depth!))).problem).toBeUndefined();
  });
});

describe('a public namespace', () => {
  it('shows other teams its released values, and nothing else', async () => {
    await teams.save('pay/pub', 'level: drafted\n');
    await conclave.settle();
    const state = await center.drafts.read(shop, base);
    expect(state).toMatchObject({
      isReadOnly: true,
      draft: null,
      current: { content: 'level: info\nport: 1\n' },
    });
    const list = await center.catalogue.namespaces(shop, 'prod', 'pay');
    expect(list.map(({ namespace }) => namespace)).toEqual(['pub', 'pub2']);
    const seen = JSON.stringify([state, list, await center.drafts.effective(shop, base, true)]);
    expect(seen).not.toMatch(/drafted|draftSavedAt|hidden"|db/);
    await expect(center.history.releases(shop, base)).rejects.toMatchObject({ code: 'forbidden' });
  });

  it('is hidden without a role in the environment, and private and missing ones look alike', async () => {
    const denied = { code: 'forbidden' };
    await expect(center.drafts.read(userWith('eve', 'config:admin:dev/*/*'), base)).rejects.toMatchObject(
      denied,
    );
    await expect(center.drafts.read(shop, idOf('pay/db'))).rejects.toMatchObject(denied);
    await expect(center.drafts.effective(shop, idOf('pay/none'))).rejects.toMatchObject(denied);
  });

  it('passes on its own values with their origin, until it is private', async () => {
    await link();
    expect(await center.drafts.effective(shop, main)).toEqual({
      format: 'yaml',
      content: 'level: info\nport: 2\n',
      inherited: [{ path: 'level', value: 'info', origin: parseRef('pay/pub') }],
      hiddenBases: [],
    });
    await teams.setPublic('pay/pub', false);
    expect(await center.drafts.effective(shop, main)).toMatchObject({
      inherited: [],
      hiddenBases: [parseRef('pay/pub')],
    });
  });
});

describe('a private link', () => {
  let sharing: SharingService;
  const pending = { env: 'prod', base: parseRef('pay/pub'), app: 'shop' };

  beforeEach(async () => {
    sharing = center.app.get(SharingService);
    await link();
    await teams.setPublic('pay/pub', false);
    await conclave.settle();
  });

  it('keeps working, and is listed for both teams until the base is public', async () => {
    await link('port: 3\n');
    await center.rollbacks.rollback(shop, main);
    expect(await sharing.links(shop, 'prod')).toEqual([{ ...pending, namespaces: ['main'] }]);
    expect(await sharing.links(pay, 'prod')).toEqual([{ ...pending, namespaces: [] }]);
    expect(await sharing.links(userWith('eve', 'config:admin:*/mail/*'), 'prod')).toEqual([]);
    await teams.setPublic('pay/pub', true);
    expect(await sharing.links(pay, 'prod')).toEqual([]);
  });

  it('can be removed and restored once its owner has approved it', async () => {
    await expect(sharing.decide(shop, base, 'shop', 'approved')).rejects.toMatchObject({ code: 'forbidden' });
    await expect(sharing.decide(pay, base, 'shpo', 'approved')).rejects.toMatchObject({ code: 'not-found' });
    await sharing.decide(pay, base, 'shop', 'approved');
    await teams.publish('shop/main', 'a: 1\n', { extends: [] });
    await conclave.settle();
    for (const team of [pay, shop])
      expect(await sharing.links(team, 'prod')).toMatchObject([{ decision: 'approved' }]);
    expect(await sharing.links(userWith('eve', 'config:admin:*/other/*'), 'prod')).toEqual([]);
    await center.rollbacks.rollback(shop, main);
    expect(await center.activity.list(pay, 'prod')).toContainEqual(
      expect.objectContaining({ action: 'link-approved', subject: 'shop' }),
    );
  });

  it('blocks releases but not rollbacks once its owner has rejected it', async () => {
    await link('port: 3\n');
    await sharing.decide(pay, base, 'shop', 'rejected');
    await center.rollbacks.rollback(shop, main);
    await expect(link('port: 4\n')).rejects.toThrow(/owner rejected the link/);
    await teams.publish('shop/main', 'port: 4\n', { extends: [] });
    await conclave.settle();
    expect(await sharing.links(pay, 'prod')).toEqual([]);
  });

  it('is not approved for a later namespace with the same name', async () => {
    await sharing.decide(pay, base, 'shop', 'approved');
    await client.kv.delete(namespaceKey(base));
    await center.catalogue.createNamespace(pay, 'pay', { name: 'pub' });
    expect(await sharing.links(pay, 'prod')).toEqual([{ ...pending, namespaces: [] }]);
  });
});

it("keeps list items with another team's `app` in a team's own diff", async () => {
  await teams.publish('shop/main', 'routes: [{ app: pay }, { app: shop }]\n');
  const { changes } = await center.drafts.edit(shop, main, { set: { routes: [{ app: 'pay' }] } });
  expect(changes).toMatchObject([{ before: [{ app: 'pay' }, { app: 'shop' }], after: [{ app: 'pay' }] }]);
});
