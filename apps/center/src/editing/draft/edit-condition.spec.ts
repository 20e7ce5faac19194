import { type EditDraft, type NamespaceName } from '@conclave/center-api';
import { type DocumentFormat, valuesOf } from '@conclave/config-model';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';

let world: SecretWorld;
let id: NamespaceName;
let count = 0;
beforeAll(async () => {
  world = await SecretWorld.open();
});
afterAll(() => world.close());

async function open(content: string, format: DocumentFormat = 'yaml'): Promise<void> {
  id = { ...billing, namespace: `n${++count}` };
  await world.center.catalogue.createNamespace(root, id.app, { name: id.namespace, format });
  await world.save(id, content);
}

const edit = (change: EditDraft) => world.center.drafts.edit(root, id, change);
const changed = { code: 'conflict', reason: 'value-changed' };

it.each<[string, string, EditDraft]>([
  ['a changed value', 'a: 50\n', { set: { a: 2, b: 1 }, seenValues: { a: 1 } }],
  ['a changed type', 'a: "1"\n', { set: { a: 2 }, seenValues: { a: 1 } }],
  ['a deleted value', 'b: 1\n', { set: { a: 2 }, seenValues: { a: 1 } }],
  ['an added null', 'a: null\n', { set: { a: 2 }, seenValues: {} }],
  ['an added map', 'mail:\n  host: a\n', { set: { mail: 'off' }, seenValues: {} }],
  ['a moved list item', 'l: [b, c]\n', { remove: ['l.0'], seenValues: { 'l.0': 'a' } }],
  ['the removal of a changed value', 'a: 50\n', { remove: ['a'], seenValues: { a: 1 } }],
])('rejects %s, and saves nothing', async (_, content, change) => {
  await open(content);
  await expect(edit(change)).rejects.toMatchObject(changed);
  expect((await world.center.drafts.read(root, id)).draft?.content).toBe(content);
});

it.each<[DocumentFormat, string, EditDraft, string]>([
  ['yaml', 'a: 1\nb: 50\n', { set: { a: 2 }, seenValues: { a: 1 } }, 'a: 2\nb: 50\n'],
  ['yaml', 'a: 1\nb: 50\n', { remove: ['a'], seenValues: { a: 1 } }, 'b: 50\n'],
  ['yaml', 'a.b: 1\n', { set: { 'a\\.b': 2 }, seenValues: { 'a.b': 1 } }, 'a.b: 2\n'],
  ['properties', 'a=1\n', { set: { a: 2 }, seenValues: { a: '1' } }, 'a=2\n'],
  ['properties', 'a.b=1\n', { set: { a: 'x' }, seenValues: {} }, 'a.b=1\na=x\n'],
  ['text', 'old', { set: { '': 'new' }, seenValues: { '': 'old' } }, 'new'],
])('edits the %s %j with %j, and accepts a retry', async (format, content, change, result) => {
  await open(content, format);
  expect((await edit(change)).content).toBe(result);
  expect((await edit(change)).content).toBe(result);
});

it('compares a secret by its ciphertext, and accepts a retry', async () => {
  await open('a: 1\n');
  const { draft } = await world.set(id, 'pin', 'first');
  const seenValues = { pin: valuesOf(draft)!.get('pin')! };
  await expect(edit({ set: { pin: 'x' }, seenValues: { pin: 'first' } })).rejects.toMatchObject(changed);
  const { content } = await edit({ set: { pin: 'second' }, seenValues });
  expect((await edit({ set: { pin: 'second' }, seenValues })).content).toBe(content);
  await expect(edit({ set: { pin: 'third' }, seenValues })).rejects.toMatchObject(changed);
  expect(await world.reveal(id, 'pin', 'draft')).toBe('second');
});

it('lets only one of two concurrent edits of a value succeed', async () => {
  await open('a: 1\n');
  const results = await Promise.allSettled([2, 3].map((a) => edit({ set: { a }, seenValues: { a: 1 } })));
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
});
