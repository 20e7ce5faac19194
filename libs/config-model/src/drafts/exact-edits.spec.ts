import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseDocument } from '../formats/document.js';
import { plainPath } from '../formats/path.js';
import { isTree } from '../value.js';
import { type DocumentText, valuesOf } from './change-notes.js';
import { mergeDrafts } from './merge-drafts.js';
import { takeValues } from './take-values.js';

const yaml = (content: string): DocumentText => ({ format: 'yaml', content });
const runs = { numRuns: process.env['CONCLAVE_FULL'] === '1' ? 4_000 : 200, seed: 7 };

it.each(['', 'x: &x 1\ny: *x\n'])(
  'keeps a dotted key whose map becomes a single value, after %j',
  (start) => {
    const base = yaml(`${start}cache:\n  ttl: 60\n`);
    const mine = yaml(`${base.content}cache.size: 512\n`);
    expect(mergeDrafts(base, mine, yaml(`${start}cache: false\n`))).toEqual({
      content: `${start}cache: false\ncache.size: 512\n`,
      conflicts: [],
    });
  },
);

it('keeps a dotted key that both sides have when a conflict is resolved', () => {
  const theirs = yaml('cache: false\ncache.size: 512\n');
  expect(takeValues(yaml('cache:\n  ttl: 5\ncache.size: 512\n'), theirs, ['cache'], ['cache'])).toBe(
    theirs.content,
  );
});

it('fails instead of deciding a conflict to write a key next to it', () => {
  const anchored = (content: string): DocumentText => yaml(`x: &x 1\ny: *x\n${content}`);
  const mine = anchored('a: {}\na.b:\n  d: 1\n');
  const theirs = anchored('a:\n  b: 2\n  c: 1\na.b.e: 1\n');
  expect(() => mergeDrafts(anchored('a:\n  b: 1\n'), mine, theirs)).toThrow("without changing 'a.b'");
});

/** Each key is absent or has one of its spellings and values. */
const lines = [
  ['', 'a: 1\n', 'a: 2\n', 'a:\n', 'a: {}\n', 'a:\n  b: 1\n', 'a:\n  b: 2\n  c: 1\n', 'a:\n  b:\n    c: 1\n'],
  ['', '', 'a.b: 1\n', 'a.b: 3\n', 'a.b:\n  d: 1\n'],
  ['', 'a.d: 1\n', 'a.d: 2\n'],
  ['', '', 'a.b.e: 1\n'],
];

function isValid({ content }: DocumentText): boolean {
  try {
    parseDocument('yaml', content);
    return true;
  } catch {
    return false;
  }
}

const documents = (start: string) =>
  fc
    .tuple(...lines.map((choices) => fc.constantFrom(...choices)))
    .map((chosen) => yaml(start + chosen.join('')))
    .filter(isValid);

function leavesOf(document: DocumentText): Map<string, string> {
  const leaves = [...valuesOf(document)!].filter(([, value]) => !isTree(value));
  return new Map(leaves.map(([path, value]) => [plainPath(path), JSON.stringify(value)]));
}

it.each(['', 'x: &x 1\ny: *x\n'])(
  'loses no change in merges of dotted and nested keys, after %j',
  async (start) => {
    const document = documents(start);
    await fc.assert(
      fc.property(document, document, document, (base, mine, theirs) => {
        const { content, conflicts } = mergeDrafts(base, mine, theirs);
        const [before, own, their, merged] = [base, mine, theirs, yaml(content)].map(leavesOf);
        const isContested = (path: string): boolean =>
          conflicts.some((conflict) => `${path}.`.startsWith(`${plainPath(conflict.path)}.`));
        for (const path of new Set([
          ...before!.keys(),
          ...own!.keys(),
          ...their!.keys(),
          ...merged!.keys(),
        ])) {
          const isMine = own!.get(path) !== before!.get(path);
          const sides = isMine ? [own] : isContested(path) ? [own, their] : [their];
          expect(
            sides.map((side) => side!.get(path)),
            path,
          ).toContain(merged!.get(path));
        }
        expect(mergeDrafts(base, mine, theirs, 'theirs').conflicts).toEqual([]);
      }),
      runs,
    );
  },
);
