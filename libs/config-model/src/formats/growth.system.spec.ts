import { beforeAll, describe, expect, it } from 'vitest';
import * as yaml from 'yaml';
import { editDocument } from '../editing/edit-document.js';
import { overlay } from '../overlay.js';
import { type DocumentFormat, parseDocument } from './document.js';
import { setParseCache } from './parse-cache.js';

// A config center of an earlier spec in this worker may have left its cache, which would hide the work.
beforeAll(() => setParseCache(undefined));

type Walk = (this: { readonly length: number }, ...values: unknown[]) => unknown;

/** The built-in methods that go through a list or a text element by element. */
const listWalks = [
  'every',
  'filter',
  'find',
  'flatMap',
  'includes',
  'indexOf',
  'map',
  'reduce',
  'slice',
  'some',
];
const textWalks = ['replace', 'replaceAll', 'slice', 'split', 'substr', 'substring', 'trim'];

/**
 * Counts the elements of lists and texts that the function goes through. The number is the same on every
 * machine, however busy it is.
 */
function workOf(run: () => unknown): number {
  let work = 0;
  const restore: (() => void)[] = [];
  const count = (prototype: object, name: string): void => {
    const own = Object.getOwnPropertyDescriptor(prototype, name) as { readonly value: Walk };
    restore.push(() => Object.defineProperty(prototype, name, own));
    const value: Walk = function (...values) {
      const result = Reflect.apply(own.value, this, values);
      // Methods that cut a text cost as much as the part that they return.
      work += typeof result === 'string' ? result.length : this.length;
      return result;
    };
    Object.defineProperty(prototype, name, { ...own, value });
  };
  for (const name of listWalks) count(Array.prototype, name);
  for (const name of textWalks) count(String.prototype, name);
  try {
    run();
  } finally {
    for (const one of restore) one();
  }
  return work;
}

/** The factor by which the work grows when the text is four times as long. */
function growth(text: (keys: number) => string, read: (text: string) => unknown): number {
  const [few, many] = [text(300), text(1_200)];
  read(few);
  return workOf(() => read(many)) / workOf(() => read(few));
}

const keys = (count: number, line: (at: number) => string, between = '\n'): string =>
  Array.from({ length: count }, (_, at) => line(at)).join(between);

describe('reading a document takes work in proportion to its size', () => {
  const texts: readonly (readonly [string, DocumentFormat, (count: number) => string])[] = [
    ['keys', 'yaml', (count) => keys(count, (at) => `key${at}: ${at}`)],
    ['flat names', 'yaml', (count) => keys(count, (at) => `retry.key${at}: ${at}`)],
    ['aliases', 'yaml', (count) => `all: &all { a: 1 }\n${keys(count, (at) => `key${at}: { <<: *all }`)}`],
    ['anchors', 'yaml', (count) => keys(count, (at) => `key${at}: &a${at} ${at}\nalias${at}: *a${at}`)],
    ['keys', 'json', (count) => `{${keys(count, (at) => `"key${at}": ${at}`, ',')}}`],
    [
      'flat names',
      'json',
      (count) => `{"retry": {}, ${keys(count, (at) => `"retry.key${at}": ${at}`, ',')}}`,
    ],
    ['keys', 'properties', (count) => keys(count, (at) => `retry.key${at}=${at}`)],
    ['continued lines', 'properties', (count) => `a=${keys(count, (at) => `${at}\\`)}`],
  ];

  it.each(texts)('%s in %s', (_, format, text) => {
    const read = (content: string) => {
      const document = parseDocument(format, content);
      const layer = { document, origin: format };
      return overlay([layer, layer]);
    };
    expect(growth(text, read)).toBeLessThan(6);
  });

  it('and more than that is noticed: a parser that compares every key with all others', () => {
    expect(
      growth(texts[0]![2], (content) => yaml.parseDocument(content, { uniqueKeys: true })),
    ).toBeGreaterThan(10);
  });
});

describe('the work of an edit is proportional to its size', () => {
  it.each<[string, DocumentFormat, (count: number) => string, string?]>([
    ['nested keys', 'yaml', (count) => `a:\n${keys(count, (at) => `  k${at}: x`)}`, 'a.k'],
    ['dotted keys', 'yaml', (count) => keys(count, (at) => `a.${at}: x`)],
    ['list items', 'yaml', (count) => `a:\n${keys(count, () => '- x')}`],
    ['one line', 'json', (count) => `{"a": {${keys(count, (at) => `"${at}": "x"`, ',')}}}`],
    ['maps', 'properties', (count) => keys(count, (at) => `a.${at}.b=x`)],
  ])('%s in %s', (_, format, text, prefix = 'a.') => {
    const edit = (content: string) => {
      const count = content.split('x').length - 1;
      const valueOf = (at: number) => (at < count && at % 2 === 0 ? undefined : at);
      editDocument(
        format,
        content,
        new Map(Array.from({ length: 2 * count }, (_, at) => [prefix + at, valueOf(at)])),
      );
    };
    expect(growth(text, edit)).toBeLessThan(6);
  });
});
