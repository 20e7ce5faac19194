import { beforeAll, expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const name = { env: 'dev', app: 'shop', namespace: 'billing' };
const fixture = useFixture();

beforeAll(async () => {
  await fixture.api.createEnv({ name: name.env });
  await fixture.api.createApp({ name: name.app });
  await fixture.api.createNamespace(name.app, { name: name.namespace });
});

const save = (content: string): Promise<unknown> => fixture.api.saveDraft(name, { content, seen: '0' });
const set = (paths: readonly string[]): Promise<unknown> =>
  fixture.api.editDraft(name, { set: Object.fromEntries(paths.map((path) => [path, 1])) });

it.each([
  ['a path with 20,000 levels', /100/, () => set([`${'a.'.repeat(19_999)}a`])],
  [
    '3,000 aliases of 100 KB',
    /8 MiB/,
    () => save(`a: &a ${'x'.repeat(100_000)}\nb:\n${'- *a\n'.repeat(3_000)}`),
  ],
  ['an edit of 60,000 keys', /20,?000/, () => set(Array.from({ length: 60_000 }, (_, at) => `key${at}`))],
  ['a draft of 20 MB', /512 KiB/, () => save('x'.repeat(20_000_000))],
])('rejects %s, names the limit and saves nothing', async (_, limit, request) => {
  await expect(request()).rejects.toMatchObject({
    code: 'invalid',
    message: expect.stringMatching(limit) as string,
  });
  expect((await fixture.api.namespace(name)).draft).toBeNull();
});

it('saves and releases 20,000 short keys, and finds their changes', async () => {
  const many = { ...name, namespace: 'many' };
  await fixture.api.createNamespace(name.app, { name: many.namespace, format: 'properties' });
  const content = Array.from({ length: 20_000 }, (_, at) => `label.${at}=${at}\n`).join('');
  await fixture.api.saveDraft(many, { content, seen: '0' });
  await fixture.api.release({ env: name.env, documents: [{ app: many.app, namespace: many.namespace }] });
  expect((await fixture.api.namespace(many)).current?.content).toBe(content);
  expect(await fixture.api.releases(many, { changed: 'label.19999' })).toMatchObject([{ release: '1' }]);
});
