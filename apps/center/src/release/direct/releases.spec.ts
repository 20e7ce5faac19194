import { type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { parseDocument } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openTestCenter, person, type TestCenter } from '../../testing/test-center.js';

const ann = person('Ann');
const env = 'prod';
const main = { env, app: 'shop', namespace: 'main' };
const base = { env, app: 'pay', namespace: 'main' };

let client: ConclaveClient;
let center: TestCenter;
const openCenter = () => openTestCenter(client, { wall: () => 1 });

beforeEach(async () => {
  client = fakeConclave().client();
  center = await openCenter();
  await center.catalogue.createEnv(ann, { name: env });
  for (const app of ['shop', 'pay']) {
    await center.catalogue.createApp(ann, { name: app });
    await center.catalogue.createNamespace(ann, app, { name: 'main' });
  }
});
afterEach(() => client.close());

const release = (...documents: NamespaceName[]) => center.releases.release(ann, { env, documents });
const save = (content: string, bases: string[] = []) =>
  center.drafts.save(ann, main, { content, seen: '0', extends: bases });
const publish = (content: string, bases?: string[]) => save(content, bases).then(() => release(main));
async function share(isPublic: boolean): Promise<void> {
  await center.catalogue.changeNamespace(ann, { app: 'pay', namespace: 'main' }, { isPublic });
  await center.drafts.edit(ann, base, { set: { isPublic } });
  await release(base);
}

describe('a release without changes', () => {
  it('is rejected with a reason that separates it from a mistyped name', async () => {
    const rejected = (reason: string) => ({ code: 'invalid', reason });
    await publish('a: 1\n');
    await expect(release(main, base)).rejects.toMatchObject(rejected('nothing-to-release'));
    await expect(release(main, { ...base, app: 'py' })).rejects.toMatchObject(rejected('unknown-name'));
    await save('a: 2\n');
    await expect(release(main, base)).rejects.toMatchObject(rejected('partly-unchanged'));
  });

  it('leaves no draft that would undo a later rollback', async () => {
    await share(true);
    await publish('a: 1\n');
    await publish('# second\na: 2\n', ['pay/main']);
    await center.drafts.edit(ann, main, { set: { a: 2 } });
    await center.rollbacks.rollback(ann, main);
    await expect(release(main)).rejects.toMatchObject({ reason: 'nothing-to-release' });
  });

  it.each([
    ['deletes a draft whose changes a rollback has released', { a: 1 }, {}, undefined],
    ['keeps that draft in a dry run', { a: 1 }, { dryRun: true }, 'a: 1\n'],
    [
      'keeps the changes that it leaves out',
      { a: 1, b: 1 },
      { documents: [{ ...main, without: ['b'] }] },
      'a: 1\nb: 1\n',
    ],
  ])('%s', async (_, set, options, expected) => {
    await publish('a: 1\n');
    await publish('a: 2\n');
    await center.drafts.edit(ann, main, { set });
    await center.rollbacks.rollback(ann, main);
    const request = { env, documents: [main], skipUnchanged: true, ...options };
    expect((await center.releases.release(ann, request)).documents).toEqual([]);
    await center.rollbacks.rollback(ann, { ...main, to: '2' });
    const { current, draft } = await center.drafts.read(ann, main);
    expect([current?.content, draft?.content]).toEqual(['a: 2\n', expected]);
  });
});

describe('concurrent jobs', () => {
  it('on three centers each set and release a path, and none fails or is lost', async () => {
    const centers = [center, await openCenter(), await openCenter()];
    const values = Array.from({ length: 30 }, (_, job) => [`job${job}`, job] as const);
    await Promise.all(
      values.map(async ([path, job]) => {
        const { drafts, releases } = centers[job % centers.length]!;
        await drafts.edit(ann, main, { set: { [path]: job } });
        await releases.release(ann, { env, documents: [main], skipUnchanged: true });
      }),
    );
    const { current } = await center.drafts.read(ann, main);
    expect(parseDocument('yaml', current!.content).values).toEqual(new Map(values));
  });

  it('keep a first release that arrives while an editor is open', async () => {
    await publish('a: 1\n');
    const draft = await center.drafts.save(ann, main, { content: 'b: 2\n', seen: '0', basedOn: '0' });
    expect(draft.content).toBe('b: 2\na: 1\n');
  });
});

describe("another app's private namespace", () => {
  const rejected = { code: 'invalid', field: 'extends' };

  it('cannot be extended in a draft, and neither can one that does not exist yet', async () => {
    await expect(save('a: 1\n', ['pay/main'])).rejects.toMatchObject(rejected);
    await expect(save('a: 1\n', ['pay/future'])).rejects.toMatchObject(rejected);
  });

  it('cannot be extended by releasing or trying an earlier draft', async () => {
    await share(true);
    await save('a: 1\n', ['pay/main']);
    await share(false);
    await expect(release(main)).rejects.toMatchObject(rejected);
    const trial = { env, app: 'shop', instance: 'pod-1', documents: [main] };
    await expect(center.trials.start(ann, trial)).rejects.toMatchObject(rejected);
  });

  it('stays extended until the link is removed, and no rollback restores the link', async () => {
    await share(true);
    await publish('a: 1\n', ['pay/main']);
    await share(false);
    await publish('a: 2\n', ['pay/main']);
    await publish('a: 3\n');
    await expect(center.rollbacks.rollback(ann, main)).rejects.toMatchObject(rejected);
  });
});
