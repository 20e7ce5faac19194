import { describe, expect, it } from 'vitest';
import { notesAfter, valuesOf } from './drafts/change-notes.js';
import { editDocument } from './editing/edit-document.js';
import { checkEdits } from './editing/value-edits.js';
import { parseDocument, parseReleased } from './formats/document.js';
import { typedValue } from './formats/typed-value.js';
import { byteLength, LimitError } from './limits.js';

const pathOf = (levels: number) => Array<string>(levels).fill('a').join('.');
const times = <T>(length: number, item: (at: number) => T) => Array.from({ length }, (_, at) => item(at));
const keys = (count: number) => new Map(times(count, (at) => [`k${at}`, at] as const));

function expectLimit(run: () => unknown, limit: string) {
  expect(run).toThrow(
    expect.toSatisfy(
      (error) => error instanceof LimitError && error.message.includes(limit) && error.message.length < 300,
    ),
  );
}

describe('edit limits', () => {
  it.each([
    ['a deep path', new Map([[pathOf(20_000), 1]]), '100 levels'],
    ['a deep path to remove', new Map([[pathOf(101), undefined]]), '100 levels'],
    ['a deep value', new Map([['a', typedValue('['.repeat(5_000) + ']'.repeat(5_000))]]), '100 levels'],
    ['a path and a value together', new Map([[pathOf(60), { [pathOf(41)]: 1 }]]), '100 levels'],
    ['many paths', keys(20_001), '20000'],
    ['a large value', new Map([['a', '界'.repeat(180_000)]]), '524288 bytes'],
  ])('reject %s before the document is parsed', (_, edits, limit) => {
    expectLimit(() => checkEdits(edits), limit);
    expectLimit(() => editDocument('yaml', 'invalid: [', edits), limit);
  });

  it.each(['yaml', 'json', 'properties'] as const)('allow 100 levels in %s', (format) => {
    const text = editDocument(format, '', new Map([[pathOf(100), 'x']]));
    expect([...parseDocument(format, text).values]).toEqual([[pathOf(100), 'x']]);
  });

  it('allow 20,000 paths', () => {
    expect(Object.keys(JSON.parse(editDocument('json', '', keys(20_000))))).toHaveLength(20_000);
  });

  it.each(['yaml', 'json'] as const)('reject an edit that indentation makes too large in %s', (format) => {
    expectLimit(
      () => editDocument(format, '', new Map([[pathOf(90), times(5_000, () => 1)]])),
      '524288 bytes',
    );
  });
});

describe('a document that expands beyond a limit', () => {
  const long = 'x'.repeat(10_000);
  const aliases = times(900, (at) => `k${at}: *a`).join('\n');

  it.each([
    ['aliases of a string', 'yaml', `a: &a ${long}\n${aliases}`, '8 MiB', 901],
    ['aliases of a key', 'yaml', `a: &a [{? ${long} : 1}]\n${aliases}`, '8 MiB', 901],
    [
      'a long key above many values',
      'json',
      JSON.stringify({ [long]: Object.fromEntries(keys(1_700)) }),
      '16 MiB',
      1_700,
    ],
  ] as const)('through %s is rejected, but readable if released', (_, format, content, limit, size) => {
    expectLimit(() => parseDocument(format, content), limit);
    expectLimit(() => editDocument(format, content, keys(1)), limit);
    const { document, warnings } = parseReleased(format, content);
    expect([document.values.size, warnings.length]).toEqual([size, 1]);
    expect(valuesOf({ format, content })).toBeUndefined();
    const note = { by: { kind: 'person', name: 'Ann', verified: false }, at: 1 } as const;
    const notes = notesAfter({ format, content }, undefined, { format, content: '{"b": 1}' }, note);
    expect([...notes.keys()]).toEqual(['b']);
  });

  it('is distinguished from one with a syntax error', () => {
    expect(() => parseDocument('yaml', 'a: [')).toThrow(
      expect.toSatisfy((error) => !(error instanceof LimitError)),
    );
  });
});

it('sizes are counted in UTF-8', () => {
  expect(['a', 'ü', '界', '😀'].map(byteLength)).toEqual([1, 2, 3, 4]);
});
