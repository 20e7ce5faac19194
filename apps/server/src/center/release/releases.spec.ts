import { type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { parseDocument } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Center } from '../center.js';

const ann = { kind: 'person', name: 'Ann', verified: false } as const;
const env = 'prod';
const main = { env, app: 'shop', namespace: 'main' };
const base = { env, app: 'pay', namespace: 'main' };

let client: ConclaveClient;
let center: Center;
const openCenter = () => new Center(client, { wall: () => 1, version: '1' });

beforeEach(async () => {
  client = fakeConclave().client();
  center = openCenter();
  await center.catalogue.createEnv({ name: env }, ann);
  for (const app of ['shop', 'pay']) {
    await center.catalogue.createApp({ name: app }, ann);
    await center.catalogue.createNamespace(app, { name: 'main' }, ann);
  }
});
afterEach(() => client.close());

const release = (...documents: NamespaceName[]) => center.releases.release({ env, documents }, ann);
const save = (content: string, bases: string[] = []) =>
  center.drafts.save(main, { content, seen: '0', extends: bases }, ann);
const publish = (content: string, bases?: string[]) => save(content, bases).then(() => release(main));
const share = (isPublic: boolean) =>
  center.catalogue.changeNamespace({ app: 'pay', namespace: 'main' }, { isPublic }, ann);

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
    await center.drafts.edit(main, { set: { a: 2 } }, ann);
    await center.rollbacks.rollback(main, ann);
    await expect(release(main)).rejects.toMatchObject({ reason: 'nothing-to-release' });
  });
});

describe('concurrent jobs', () => {
  it('on three centers each set and release a path, and none fails or is lost', async () => {
    const centers = [center, openCenter(), openCenter()];
    const values = Array.from({ length: 30 }, (_, job) => [`job${job}`, job] as const);
    await Promise.all(
      values.map(async ([path, job]) => {
        const { drafts, releases } = centers[job % centers.length]!;
        await drafts.edit(main, { set: { [path]: job } }, ann);
        await releases.release({ env, documents: [main], skipUnchanged: true }, ann);
      }),
    );
    const { current } = await center.drafts.read(main);
    expect(parseDocument('yaml', current!.content).values).toEqual(new Map(values));
  });

  it('keep a first release that arrives while an editor is open', async () => {
    await publish('a: 1\n');
    const draft = await center.drafts.save(main, { content: 'b: 2\n', seen: '0', basedOn: '0' }, ann);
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
    await expect(center.trials.start(trial, ann)).rejects.toMatchObject(rejected);
  });

  it('stays extended until the link is removed, and no rollback restores the link', async () => {
    await share(true);
    await publish('a: 1\n', ['pay/main']);
    await share(false);
    await publish('a: 2\n', ['pay/main']);
    await publish('a: 3\n');
    await expect(center.rollbacks.rollback(main, ann)).rejects.toMatchObject(rejected);
  });
});
