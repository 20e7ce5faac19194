import { describe, expect, it } from 'vitest';
import {
  checkDepth,
  type ConfigTree,
  editDocument,
  flatten,
  LimitError,
  merge,
  mergeDrafts,
  parseDocument,
  parseReleased,
  parseStored,
  readPasted,
  renderDocument,
  typedValue,
} from './index.js';

const objects = (levels: number) => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`;
const lists = (levels: number) => `{"a":${'['.repeat(levels - 1)}1${']'.repeat(levels - 1)}}`;
const treeOf = (text: string) => JSON.parse(text) as ConfigTree;

describe('5,000 levels exceed the limit', () => {
  it.each([
    ['JSON objects', 'json', objects(5_000)],
    ['JSON lists', 'json', lists(5_000)],
    ['YAML flow maps', 'yaml', objects(5_000)],
    ['YAML flow lists', 'yaml', lists(5_000)],
    ['YAML block lists', 'yaml', `a:\n${'- '.repeat(5_000)}1`],
    ['YAML explicit keys', 'yaml', `${'? '.repeat(5_000)}1`],
  ] as const)('in a text of %s', (_, format, content) => {
    for (const read of [parseDocument, parseReleased, parseStored, readPasted]) {
      expect(() => read(format, content)).toThrow(LimitError);
    }
    expect(() => editDocument(format, content, new Map([['b', 1]]))).toThrow(LimitError);
    const empty = { format, content: '' };
    expect(() => mergeDrafts(empty, empty, { format, content })).toThrow(LimitError);
  });

  it.each(['properties', 'yaml'] as const)('in a pasted key of %s', (format) => {
    const key = `${'a.'.repeat(5_000)}a`;
    expect(() => readPasted(format, format === 'yaml' ? `? ${key}\n: 1` : `${key}=1`)).toThrow(LimitError);
  });

  it.each([objects, lists])('in a value', (textOf) => {
    const value = treeOf(textOf(5_000));
    expect(() => checkDepth(value)).toThrow(LimitError);
    for (const format of ['json', 'yaml', 'properties', 'text'] as const) {
      expect(() => editDocument(format, '', new Map([['', value]]))).toThrow(LimitError);
      expect(() => editDocument(format, '', new Map([['a', typedValue(textOf(5_000))]]))).toThrow(LimitError);
    }
    for (const format of ['json', 'yaml', 'properties'] as const) {
      expect(() => renderDocument(format, new Map([['a', value]]), value)).toThrow(LimitError);
    }
  });

  it('in objects that are merged or flattened', () => {
    const deep = treeOf(objects(5_000));
    for (const run of [() => merge({}, deep), () => merge(deep, deep), () => flatten(deep)]) {
      expect(run).toThrow(LimitError);
    }
  });
});

describe('checkDepth', () => {
  it.each([objects, lists])('has the limit of the parser', (textOf) => {
    checkDepth(parseDocument('json', textOf(100)).tree);
    expect(() => parseDocument('json', textOf(101))).toThrow(LimitError);
    expect(() => checkDepth(treeOf(textOf(101)), 'the body')).toThrow(
      'the body is nested deeper than the limit of 100 levels',
    );
  });

  it('rejects a value that contains itself', () => {
    const value: unknown[] = [];
    value.push(value, value);
    expect(() => checkDepth(value)).toThrow(LimitError);
  });
});
