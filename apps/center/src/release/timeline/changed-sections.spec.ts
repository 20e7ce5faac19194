import { differenceOf, parseStored } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { type Version } from '../../pipeline/changes/effective-values.js';
import { changedSections } from './changed-sections.js';

const padding = `padding: ${'x'.repeat(200)}\n`;
const yaml = (content: string): Version => ({ format: 'yaml', content, extends: [] });
const difference = (from: string, to: string) =>
  differenceOf(parseStored('yaml', from).values, parseStored('yaml', to).values);

it.each([
  ['a changed, an added and a removed section', `a: 1\n${padding}b:\n  c: 1\n`, `d: []\na: 2\n${padding}`],
  ['a comment and a document start', `# note\n---\n${padding}a: 1\n`, `# note\n---\n${padding}a: 2`],
  ['a list that is not indented', `${padding}a:\n- b: 1\n- 2\n`, `${padding}a:\n- b: 1\n- 3\n`],
  ['a block scalar', `a: |+\n  b: 1\n\n${padding}`, `a: |+\n  b: 1\n${padding}`],
  [
    'quoted and dotted keys that move',
    `${padding}a: 1\n"b": 1\nc: 1\nd.e: 1\n`,
    `${padding}a: 1\nd.e: 2\nc: 1\n"b": 1\n`,
  ],
  ['a line separator in a value', `${padding}a: "1\u2028b: 2"\n`, `${padding}a: "3\u2028b: 2"\n`],
  ['only a new order', `${padding}a: 1\n`, `a: 1\n${padding}`],
])('keeps the difference of %s', (_, from, to) => {
  const texts = changedSections(yaml(from), yaml(to))!;
  expect(texts.join()).not.toContain('padding');
  expect(difference(...texts)).toEqual(difference(from, to));
});

it.each<[string, Version]>([
  ['an alias', yaml(`${padding}a: &one 1\nb: *one\n`)],
  ['a merge key', yaml(`${padding}a: 1\n<<: { b: 1 }\n`)],
  ['a flow map', yaml(`{\na: 1,\n${padding}}\n`)],
  ['a base', { ...yaml(`${padding}a: 1\n`), extends: [{ app: 'platform', namespace: 'base' }] }],
  ['plain text', { ...yaml(`${padding}a: 1\n`), format: 'text' }],
])('leaves a document with %s whole', (_, before) => {
  expect(changedSections(before, { ...before, content: before.content.replace('1', '2') })).toBeUndefined();
});
