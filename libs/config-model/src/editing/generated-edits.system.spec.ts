import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as yaml from 'yaml';
import { parseDocument } from '../formats/document.js';
import { valueAt } from '../formats/path-resolver.js';
import { overlay } from '../overlay.js';
import { readValue } from '../read-value.js';
import { type ConfigTree, type ConfigValue, isCollection, isList, isTree } from '../value.js';
import { editDocument } from './edit-document.js';
import { Speller } from './spellings.fixture.js';

type Format = 'yaml' | 'json' | 'properties';
type Leaf = [path: string, value: ConfigValue];

const runs = { numRuns: process.env['CONCLAVE_FULL'] === '1' ? 5_000 : 300, seed: 24 };
const strings = [
  'word',
  'word',
  '',
  ' a ',
  '01',
  'true',
  'a: b',
  'a, b]',
  'x #y',
  "it's",
  '=',
  'a\nb\n',
  '\\',
  '界',
  '-',
];
const { tree, value } = fc.letrec<{ tree: ConfigTree; value: ConfigValue }>((tie) => ({
  tree: fc.dictionary(fc.constantFrom('a', 'b', 'c d', 'constructor', '__proto__'), tie('value'), {
    minKeys: 1,
    maxKeys: 4,
  }),
  value: fc.oneof(
    { maxDepth: 3, depthSize: 'xlarge' },
    fc.constantFrom<ConfigValue>(...strings, 0, -1.5, true, null),
    fc.array(tie('value'), { maxLength: 3 }),
    tie('tree'),
  ),
}));
const choices = fc.array(fc.noBias(fc.nat(839)), { minLength: 41, maxLength: 41 });

// The oracle works on lists of dotted paths, and shares no code with the resolver.
const isWithin = (path: string, parent: string) => `${path}.`.startsWith(`${parent}.`);
const nodesOf = (node: ConfigValue, prefix = ''): Leaf[] =>
  Object.entries(isCollection(node) ? node : {}).flatMap(([key, child]): Leaf[] => [
    [prefix + key, child],
    ...nodesOf(child, `${prefix}${key}.`),
  ]);
/** A list counts as a leaf too, so that turning it into a map is noticed. */
const leavesOf = (node: ConfigValue) =>
  nodesOf(node).flatMap(([path, each]): Leaf[] => (isTree(each) ? [] : [[path, isList(each) ? [] : each]]));
const sorted = (leaves: Leaf[]) => leaves.map((leaf) => JSON.stringify(leaf)).sort();

function parsedLeaves(format: Format, text: string): Leaf[] {
  if (format === 'properties') return [...parseDocument(format, text).values];
  const plain = text.replace('\uFEFF', '').replace(/\r\n?/g, '\n');
  return leavesOf(format === 'json' ? JSON.parse(plain) : yaml.parse(plain));
}

function spell(format: Format, original: ConfigTree, speller: Speller) {
  const flat = leavesOf(original).filter(([, leaf]) => !isList(leaf));
  const body =
    format === 'properties'
      ? speller.properties(new Map(flat.map(([path, leaf]) => [path, String(leaf)])))
      : speller[format](original);
  const eol = body.includes('\n') ? speller.pick('\n', '\r\n', '\r') : '\n';
  return { eol, text: speller.pick('', '\uFEFF') + (body + speller.pick('\n', '')).replaceAll('\n', eol) };
}

/** Paths that can be set: existing ones, new keys, the end of a list, and dotted keys next to a value. */
function targetsOf(original: ConfigTree): string[] {
  return nodesOf(original).flatMap(([path, node]) => {
    if (isList(node)) return [path, `${path}.${node.length}`];
    const isExtensible = isTree(node) || (node !== null && !/\d$/.test(path));
    return isExtensible ? [path, `${path}.new`, `${path}.other.key`] : [path];
  });
}

function setProperty(format: Format, edit: typeof editDocument) {
  return fc.property(
    tree,
    fc.array(value, { minLength: 1, maxLength: 3 }),
    choices,
    (original, values, picks) => {
      const speller = new Speller(picks);
      const { text, eol } = spell(format, original, speller);
      const nodes = new Map(nodesOf(original));
      const edits = new Map<string, ConfigValue>();
      let expected = parsedLeaves(format, text);
      for (const each of values) {
        const path = speller.pick('new', ...targetsOf(original));
        if ([...edits.keys()].some((other) => isWithin(path, other) || isWithin(other, path))) continue;
        // Whether a scalar replaces a map depends on the map's spelling, which the examples cover.
        const typed = isTree(nodes.get(path) ?? null) && !isTree(each) ? { a: each } : each;
        const next = format === 'properties' ? speller.pick(...strings) : typed;
        edits.set(path, next);
        expected = expected.filter(([at]) => (format === 'properties' ? at !== path : !isWithin(at, path)));
        expected.push(...leavesOf({ [path]: next }));
      }
      const result = edit(format, text, edits);
      expect(sorted(parsedLeaves(format, result))).toEqual(sorted(expected));
      const document = parseDocument(format, result);
      const merged = overlay([{ document, origin: '' }]).tree;
      for (const [path, next] of edits) {
        expect(sorted(leavesOf([readValue(document, path)!]))).toEqual(sorted(leavesOf([next])));
        if (next !== null && !isTree(next))
          expect(JSON.stringify(valueAt(merged, path))).toBe(JSON.stringify(readValue(document, path)));
      }
      for (const [comment, at] of speller.comments) {
        const isReplaced = [...edits.keys()].some(
          (path) => isWithin(at, path) && isCollection(nodes.get(path) ?? null),
        );
        if (!isReplaced) expect(result).toContain(comment);
      }
      expect(result.replaceAll(eol, '')).not.toMatch(/[\r\n]/);
      expect(edit(format, result, edits)).toBe(result);
    },
  );
}

function without(node: ConfigValue, paths: string[], prefix = ''): ConfigValue {
  if (!isCollection(node)) return node;
  const kept = Object.entries(node)
    .filter(([key]) => !paths.includes(prefix + key))
    .map(([key, child]): Leaf => [key, without(child, paths, `${prefix}${key}.`)]);
  return isTree(node) ? Object.fromEntries(kept) : kept.map(([, item]) => item);
}

describe.each(['yaml', 'json', 'properties'] as const)('generated %s', (format) => {
  it('reads back what was set, and keeps other values, comments and line endings', async () => {
    await fc.assert(setProperty(format, editDocument), runs);
  });

  it('is byte-identical after a path is set to its value', async () => {
    await fc.assert(
      fc.property(tree, choices, (original, picks) => {
        const speller = new Speller(picks);
        const { text } = spell(format, original, speller);
        const [path] = speller.pick(...nodesOf(original));
        const edits: Leaf[] =
          format === 'properties'
            ? parsedLeaves(format, text)
            : [[path, readValue(parseDocument(format, text), path)!]];
        expect(editDocument(format, text, new Map(edits))).toBe(text);
      }),
      runs,
    );
  });

  it('loses only the paths that are removed', async () => {
    await fc.assert(
      fc.property(tree, choices, fc.integer({ min: 1, max: 4 }), (original, picks, length) => {
        const speller = new Speller(picks);
        const { text } = spell(format, original, speller);
        const paths = Array.from({ length }, () => speller.pick(...targetsOf(original)));
        const edits = new Map(paths.map((path) => [path, undefined]));
        const result = editDocument(format, text, edits);
        const expected =
          format === 'properties'
            ? parsedLeaves(format, text).filter(([at]) => !paths.some((path) => isWithin(at, path)))
            : leavesOf(without(original, paths));
        expect(sorted(parsedLeaves(format, result))).toEqual(sorted(expected));
        for (const [comment, at] of speller.comments) {
          if (!paths.some((path) => isWithin(at, path) || isWithin(path, at)))
            expect(result).toContain(comment);
        }
        if (!paths.some((path) => /\d$/.test(path))) expect(editDocument(format, result, edits)).toBe(result);
      }),
      runs,
    );
  });
});

it.each<[string, typeof editDocument]>([
  [
    'removes another key',
    (format, text, edits) => editDocument(format, text, new Map([['b', undefined], ...edits])),
  ],
  ['drops comments', (...edit) => editDocument(...edit).replace(/# note \d+;/g, '')],
  ['converts line endings', (...edit) => editDocument(...edit).replaceAll('\r\n', '\n')],
])('the property fails for an editor that %s', async (_, faulty) => {
  const run = fc.assert(setProperty('yaml', faulty), { ...runs, endOnFailure: true });
  await expect(run).rejects.toThrow('Property failed');
});
