import { encodeReaderKey, readerKeyPlace, readerKeysPrefix } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { UnauthorizedError } from '../base/errors.js';
import { configClass } from './model/config-class.js';
import { type DocumentView, type NamespaceStatus } from './model/document-view.js';
import { encryptSealed, sealSecret } from './model/secret-keys.js';
import { FakeCenter } from './testing/fake-center.js';

const key = Buffer.alloc(32, 7);
const secretKeys = { k1: key };
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
const sealed = (text: string, path: string, id = billing, keyId = 'k1'): string =>
  sealSecret(keyId, key, { id, path }, text);

function watch(center: FakeCenter, options: Parameters<FakeCenter['client']>[0] = { secretKeys }) {
  const client = center.client(options);
  const views: DocumentView[] = [];
  let statuses: ReadonlyMap<string, NamespaceStatus> = new Map();
  client.config.document$('billing').subscribe((view) => views.push(view));
  client.config.status$.subscribe((status) => (statuses = status));
  return { client, views, status: () => statuses.get('billing') };
}

describe('sealed values', () => {
  it('are in clear in the values and in the tree, and nowhere else', async () => {
    const center = new FakeCenter();
    const content = `db: { user: app, password: "${sealed('hunter2', 'db.password')}" }\nkeys: ["a", "${sealed('second', 'keys')}"]`;
    center.publish({ billing: { content } });
    const { views, client } = watch(center);
    await center.clock.advance(1_000);
    const [view] = views;
    expect(view?.tree).toEqual({ db: { user: 'app', password: 'hunter2' }, keys: ['a', 'second'] });
    expect(view?.values.get('db.password')).toBe('hunter2');
    expect(view?.origins.get('db.password')).toMatchObject({ source: 'server', secret: true });
    expect(view?.origins.get('db.user')).not.toHaveProperty('secret');
    expect(view?.text).toBe(content);
    await client.close();
    const cached = [...center.cache.states.values()].flatMap((state) => state.entries);
    expect(cached).not.toHaveLength(0);
    for (const { value } of cached) expect(Buffer.from(value).toString()).not.toContain('hunter2');
  });

  it('open in every format, and where a public namespace gives them', async () => {
    const center = new FakeCenter();
    const base = { env: 'dev', app: 'base', namespace: 'defaults' };
    center.publish({
      'base/defaults': { content: `token=${sealed('of base', 'token', base)}`, format: 'properties' },
    });
    center.publish({
      billing: {
        content: `db.password=${sealed('hunter2', 'db.password')}`,
        format: 'properties',
        extends: ['base/defaults'],
      },
      plain: { content: sealed('whole text', '', { ...billing, namespace: 'plain' }), format: 'text' },
    });
    const { views, client } = watch(center);
    const plain: DocumentView[] = [];
    client.config.document$('plain').subscribe((view) => plain.push(view));
    await center.clock.advance(1_000);
    expect(views.at(-1)?.tree).toEqual({ token: 'of base', db: { password: 'hunter2' } });
    expect(views.at(-1)?.text).not.toContain('hunter2');
    expect(plain[0]?.values.get('')).toBe('whole text');
    await client.close();
  });

  it('open where a document writes their names flat, and a document over it nests them', async () => {
    const center = new FakeCenter();
    const base = { env: 'dev', app: 'base', namespace: 'defaults' };
    center.publish({
      'base/defaults': { content: `db.password: "${sealed('of base', 'db\\.password', base)}"` },
    });
    center.publish({
      billing: {
        content: `db: { user: app }\ndb.token: "${sealed('own', 'db\\.token')}"`,
        extends: ['base/defaults'],
      },
    });
    const { views, client } = watch(center);
    await center.clock.advance(1_000);
    expect(views[0]?.tree).toEqual({ db: { user: 'app', password: 'of base', token: 'own' } });
    await client.close();
  });

  it.each([
    [
      'another key',
      () => sealSecret('k1', Buffer.alloc(32, 8), { id: billing, path: 'p' }, 'x'),
      /does not decrypt it/,
    ],
    [
      'a missing key',
      () => sealed('x', 'p', billing, 'k9'),
      /key 'k9', which is missing from config.secretKeys/,
    ],
    ['another path', () => sealed('x', 'q'), /for another path/],
    ['another namespace', () => sealed('x', 'p', { ...billing, namespace: 'other' }), /for another path/],
    ['another environment', () => sealed('x', 'p', { ...billing, env: 'prod' }), /for another path/],
    ['damage', () => `${sealed('x', 'p').slice(0, -2)}AA`, /does not decrypt it/],
    ['a newer format', () => 'enc:v2:k1:AAAA', /upgrade it/],
  ])('refuse a release with %s, tell why, and keep the last good one', async (_name, value, reason) => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'p: good' } });
    const { views, status, client } = watch(center);
    await center.clock.advance(1_000);
    center.publish({ billing: { content: `p: "${value()}"\nother: 2` } });
    await center.clock.advance(1_000);
    expect(views.map((view) => view.tree)).toEqual([{ p: 'good' }]);
    expect(status()).toMatchObject({ state: 'rejected', release: '1' });
    expect(status()?.error).toMatch(reason);
    expect(status()?.error).toContain("'p' cannot be decrypted");
    expect(center.warnings).toMatchObject([{ code: 'release-rejected', namespace: 'billing' }]);
    center.publish({ billing: { content: `p: "${sealed('better', 'p')}"` } });
    await center.clock.advance(1_000);
    expect(views.at(-1)?.tree).toEqual({ p: 'better' });
    expect(status()).toMatchObject({ state: 'applied', release: '3' });
    await client.close();
  });

  it('start from the cache when the newest release cannot be opened', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: `p: "${sealed('good', 'p')}"` } });
    const first = watch(center);
    await center.clock.advance(1_000);
    await first.client.close();
    center.publish({ billing: { content: `p: "${sealed('newer', 'p', billing, 'k2')}"` } });
    const { views, status, client } = watch(center);
    await center.clock.advance(1_000);
    expect(views.map((view) => view.tree)).toEqual([{ p: 'good' }]);
    expect(status()).toMatchObject({ state: 'rejected', release: '1' });
    await client.close();
    const strict = watch(center, { secretKeys, start: { mode: 'require-live' } });
    await center.clock.advance(10_000);
    expect(strict.views).toEqual([]);
    await strict.client.close();
  });

  it('open with a data key that arrives after its watch was denied for a while', async () => {
    const center = new FakeCenter();
    const appKey = { id: 'app1', bytes: Buffer.alloc(32, 9) };
    const keyId = 'dk-0123456789abcdef';
    center.publish({ billing: { content: `p: "${sealed('hunter2', 'p', billing, keyId)}"` } });
    const { views, status } = watch(center, { appKey: `${appKey.id}:${appKey.bytes.toString('base64url')}` });
    await center.clock.advance(1_000);
    expect(status()?.state).toBe('rejected');
    const prefix = readerKeysPrefix(billing);
    const watcher = center.store.watchers.find(({ created }) => String(created?.key) === prefix);
    watcher!.fail(new UnauthorizedError('permission denied'));
    await center.clock.settle();
    const wrapped = [encryptSealed(appKey, readerKeyPlace('dev', billing, keyId), key)];
    center.store.putKey(prefix + keyId, encodeReaderKey({ namespace: billing, wrapped }));
    await center.clock.advance(31_000);
    expect(views.at(-1)?.tree).toEqual({ p: 'hunter2' });
  });

  it('never appear in messages about the class that refuses them', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: `p: "${sealed('good', 'p')}"` } });
    const client = center.client({ secretKeys, report: true });
    const Billing = configClass<{ p: string }>({
      name: 'Billing',
      namespace: 'billing',
      validate: ({ p }) =>
        p === 'good' ? { value: { p } } : { violations: [`p: '${String(p)}' is not what it should be`] },
    });
    const starting = client.config.ref(Billing);
    await center.clock.advance(1_000);
    const ref = await starting;
    center.publish({ billing: { content: `p: "${sealed('hunter2', 'p')}"` } });
    await center.clock.advance(10_000);
    expect(ref.value.p).toBe('good');
    expect(center.warnings[0]?.message).toContain("p: '[secret]' is not what it should be");
    const everything = [...center.store.keys(), ...center.warnings.map(({ message }) => message)].join();
    expect(everything).not.toContain('hunter2');
    await client.close();
  });

  it('lists every malformed key before anything is read', () => {
    const center = new FakeCenter();
    const make = () => center.client({ secretKeys: { 'a b': key, short: Buffer.alloc(16) } });
    expect(make).toThrow("config.secretKeys: 'a b' is not a valid key id");
    expect(make).toThrow("'short' is not a Uint8Array of 32 bytes");
  });

  it('text that only looks sealed is text', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'p: "enc:on"' } });
    const { views, client } = watch(center, {});
    await center.clock.advance(1_000);
    expect(views[0]?.tree).toEqual({ p: 'enc:on' });
    await client.close();
  });
});
