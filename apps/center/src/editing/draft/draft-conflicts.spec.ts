import { type EditDraft, type NamespaceName } from '@conclave/center-api';
import { type DocumentFormat, draftKey, valuesOf } from '@conclave/config-model';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';

let world: SecretWorld;
let id: NamespaceName;
let count = 0;
beforeAll(async () => {
  world = await SecretWorld.open();
});
afterAll(() => world.close());

/** Releases a text and leaves the draft row as it is, as a rollback does. */
async function releaseBehindDraft(change: string | (() => Promise<unknown>)): Promise<void> {
  const draft = await world.client.kv.get(draftKey(id));
  await world.client.kv.delete(draftKey(id));
  await (typeof change === 'string' ? world.save(id, change) : change());
  await world.release(id);
  if (draft !== null) await world.client.kv.put(draftKey(id), draft.text);
}

async function diverge(
  base: string,
  mine: string,
  theirs: string,
  format: DocumentFormat = 'yaml',
): Promise<void> {
  id = { ...billing, namespace: `n${++count}` };
  await world.center.catalogue.createNamespace(root, id.app, { name: id.namespace, format });
  await releaseBehindDraft(base);
  await world.save(id, mine);
  await releaseBehindDraft(theirs);
}

const threeConflicts = (): Promise<void> =>
  diverge('a: 1\nb: 1\nc: 1\n', 'a: 3\nb: 3\nc: 3\n', 'a: 2\nb: 2\nc: 2\n');

async function conflicts(edit?: EditDraft): Promise<readonly string[]> {
  if (edit !== undefined) await world.center.drafts.edit(root, id, edit);
  const { draft } = await world.center.drafts.read(root, id);
  return (draft?.conflicts ?? []).map(({ path }) => path).sort();
}

it('resolves conflicts one at a time, and blocks the release until the last one', async () => {
  await threeConflicts();
  expect(await conflicts({ keepDraft: ['a'] })).toEqual(['b', 'c']);
  expect(await conflicts({ takeRelease: ['b'] })).toEqual(['c']);
  await expect(world.release(id)).rejects.toThrow(/newer release at c;/);
  expect(await conflicts({ remove: ['c'] })).toEqual([]);
  await world.release(id);
  expect(await world.content(id)).toBe('a: 3\nb: 2\n');
});

it('accepts the paths of dotted keys without escapes in its choices', async () => {
  const text = (value: number): string => `db.a: ${value}\ndb.b: ${value}\ndb.c: ${value}\n`;
  await diverge(text(1), text(3), text(2));
  await expect(conflicts({ set: { 'db.a': 4 }, keepDraft: ['db\\.a'] })).rejects.toThrow('twice');
  expect(await conflicts({ keepDraft: ['db.a'], takeRelease: ['db.b'] })).toEqual(['db\\.c']);
  expect(await world.content(id)).toBe('db.a: 3\ndb.b: 2\ndb.c: 3\n');
});

it.each<[string, string, string, EditDraft]>([
  ['takes its deletion', 'logger: mine\n', '', { takeRelease: ['logger'] }],
  ['keeps its deletion', '', 'logger: theirs\n', { keepDraft: ['logger'] }],
  ['removes it', 'logger: mine\n', 'logger: theirs\n', { remove: ['logger'] }],
])(
  'keeps the conflict at a dotted key when a user resolves its prefix and %s',
  async (_, mine, theirs, edit) => {
    await diverge(
      'logger: old\nlogger.db: old\n',
      `${mine}logger.db: mine\n`,
      `${theirs}logger.db: theirs\n`,
    );
    expect(await conflicts(edit)).toEqual(['logger\\.db']);
  },
);

it('resolves the conflict at a dotted key when a map replaces it together with its prefix', async () => {
  const text = (value: string): string => `logger: ${value}\nlogger.db: ${value}\n`;
  await diverge(text('old'), text('mine'), text('theirs'));
  expect(await conflicts({ set: { logger: { db: 'new' } } })).toEqual([]);
});

it('still blocks the release without the field of unresolved conflicts', async () => {
  await threeConflicts();
  await conflicts({ set: { a: 4 } });
  const row = JSON.parse((await world.client.kv.get(draftKey(id)))!.text) as object;
  await world.client.kv.put(draftKey(id), JSON.stringify({ ...row, unresolved: undefined }));
  await expect(world.release(id)).rejects.toThrow(/newer release at a, b, c;/);
});

it('reopens a kept value only when a later release changes it, and lets a taken value follow', async () => {
  await threeConflicts();
  await conflicts({ keepDraft: ['a'], takeRelease: ['b'] });
  await releaseBehindDraft('a: 2\nb: 1\nc: 2\n');
  expect(await conflicts()).toEqual(['c']);
  expect(await world.content(id)).toBe('a: 3\nb: 1\nc: 3\n');
  await releaseBehindDraft('a: 5\nb: 1\nc: 5\n');
  expect(await conflicts()).toEqual(['a', 'c']);
});

it('keeps choices and conflicts through saves of the text with the same base, including an invalid one', async () => {
  await threeConflicts();
  let draft = await world.center.drafts.edit(root, id, { keepDraft: ['a'] });
  for (const content of ['a: [', 'a: 3\nb: 2\nc: 3\nd: 1\n'])
    draft = await world.center.drafts.save(root, id, {
      content,
      seen: draft.revision,
      basedOn: draft.basedOn,
    });
  expect(draft.conflicts).toEqual([{ path: 'c', before: 1, after: 2 }]);
  await world.save(id, draft.content);
  expect(await conflicts()).toEqual([]);
});

it.each<[EditDraft, RegExp]>([
  [{ keepDraft: ['a'], seenRelease: '1' }, /release 2 was published/],
  [{ takeRelease: ['a', 'd'] }, /no conflict at 'd'/],
  [{ keepDraft: ['a'], takeRelease: ['a'] }, /names 'a' twice/],
])('rejects %j', async (edit, message) => {
  await threeConflicts();
  await expect(conflicts(edit)).rejects.toThrow(message);
  expect(await conflicts()).toEqual(['a', 'b', 'c']);
});

it.each<[DocumentFormat, string, string, string]>([
  ['yaml', 'x: 1\na: 1', 'x: 1\na: 3', 'x: 1'],
  ['yaml', 'x: 1', 'x: 1\ndb: 5', 'x: 1\ndb: {a: 1, b: 2}'],
  ['yaml', 'db: {a: 1}', 'db: {a: 2, b: 2}', 'db: 5'],
  ['yaml', 'a.b: [1]', 'a.b: [3]', 'a.b: [1, 2]'],
  ['properties', 'a=1\na.b=1', 'a=1\na.b=3', 'a=1\na.b=2'],
  ['text', 'one', 'three', 'two'],
])('takes the released value in %s: %j, %j, %j', async (format, base, mine, theirs) => {
  await diverge(base, mine, theirs, format);
  expect(await conflicts({ takeRelease: (await conflicts()).slice(0, 1) })).toEqual([]);
  expect(valuesOf({ format, content: await world.content(id) })).toEqual(
    valuesOf({ format, content: theirs }),
  );
});

it('encrypts a kept cleartext value where the release has a secret', async () => {
  await threeConflicts();
  await releaseBehindDraft(() => world.set(id, 'a', 'theirs'));
  expect((await world.center.drafts.edit(root, id, { keepDraft: ['a'] })).encrypted).toEqual(['a']);
  expect(await world.reveal(id, 'a', 'draft')).toBe('3');
});

it('resolves secrets without showing or storing their cleartext', async () => {
  await threeConflicts();
  const setAll = (value: string): Promise<unknown> =>
    world.secrets.set(root, id, { secrets: ['a', 'b', 'c'].map((path) => ({ path, value })) });
  await setAll('hunter-mine');
  await releaseBehindDraft(() => setAll('hunter-theirs'));
  const draft = await world.center.drafts.edit(root, id, { keepDraft: ['a'], takeRelease: ['b'] });
  expect(draft.conflicts).toEqual([{ path: 'c', isSecret: true, secretChange: 'encrypted' }]);
  await world.dataKeys.rotate(root, id);
  expect(await conflicts()).toEqual(['c']);
  await world.set(id, 'c', 'hunter-new');
  expect(await world.stored()).not.toContain('hunter');
  await world.release(id);
  const revealed = await Promise.all(['a', 'b', 'c'].map((path) => world.reveal(id, path)));
  expect(revealed).toEqual(['hunter-mine', 'hunter-theirs', 'hunter-new']);
});

it('shows the effective release in its own format while the draft has another', async () => {
  await diverge('a: 1\n', 'a: 1\nb: 1\n', 'a: 2\n');
  const seen = String((await world.client.kv.get(draftKey(id)))!.modRevision);
  await world.center.drafts.save(root, id, { format: 'json', content: '{"a":3}', seen });
  expect(await world.center.drafts.effective(root, id)).toMatchObject({ format: 'yaml', content: 'a: 2\n' });
});
