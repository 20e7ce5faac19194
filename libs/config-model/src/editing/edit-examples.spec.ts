import { describe, expect, it } from 'vitest';
import { type DocumentFormat } from '../formats/document.js';
import { type ConfigValue } from '../value.js';
import { editDocument } from './edit-document.js';

type Example = [text: string, edits: object, expected: string];

const edited = (format: DocumentFormat, text: string, edits: object) =>
  editDocument(format, text, new Map<string, ConfigValue | undefined>(Object.entries(edits)));

function repeatable(format: DocumentFormat, examples: Example[]) {
  it.each(examples)(`${format}: %j with %o`, (text, edits, expected) => {
    expect(edited(format, text, edits)).toBe(expected);
    expect(edited(format, expected, edits)).toBe(expected);
  });
}

describe('dotted keys and maps', () => {
  repeatable('yaml', [
    ['level:\n  com.acme: info\n', { 'level.com.acme': 'x' }, 'level:\n  com.acme: x\n'],
    ['log: info\n', { 'log.db': 'x' }, 'log: info\nlog.db: x\n'],
    ['log.db: x\n', { log: 'info' }, 'log.db: x\nlog: info\n'],
    ['', { 'a.b.c': 1, 'a.b': 2 }, 'a:\n  b: 2\n  b.c: 1\n'],
    ['a.b: 1\n', { 'a.c': 2 }, 'a.b: 1\na.c: 2\n'],
    ['a.b: 1\n', { a: { b: 1 } }, 'a.b: 1\n'],
    ['a.b: 1\n', { a: { c: 1 } }, 'a:\n  c: 1\n'],
    ['a.b: 1\nab: 2\na:\n  c: 3\n', { a: undefined }, 'ab: 2\n'],
    ['a:\n  # b: 0\n  b: 1\nc: 2\n', { 'a.b': undefined }, '  # b: 0\nc: 2\n'],
    [
      'l:\n  - a.b: 1\n    # c\n    a.c: 2\n',
      { 'l.0.a': { d: 3 } },
      'l:\n  -\n    # c\n    a:\n      d: 3\n',
    ],
    ['db: # later\n', { 'db.host': 'x' }, 'db: # later\n  host: x\n'],
    ['', { '__proto__.a': 1, 'constructor.b': 2 }, '__proto__:\n  a: 1\nconstructor:\n  b: 2\n'],
  ]);
  repeatable('json', [['{"L":{"A.B":1}}', { 'L.A.B': 2 }, '{"L":{"A.B":2}}']]);
  repeatable('properties', [
    ['a.b=1\nab=2\na.c.d=3\n', { a: undefined }, 'ab=2\n'],
    ['a.b=1\n', { 'a\\.b': 2 }, 'a.b=2\n'],
  ]);

  it.each(['yaml', 'properties'] as const)(
    '%s: removing a value keeps the keys that continue it',
    (format) => {
      expect(edited(format, 'log: a\nlog.db: b\n', { log: undefined })).toBe('log.db: b\n');
    },
  );

  it('a path that is defined twice is repaired by removing one spelling', () => {
    expect(edited('yaml', 'a.b: 1\na:\n  b: 2\n', { 'a.b': undefined })).toBe('a.b: 1\n');
  });
});

describe('lists', () => {
  repeatable('yaml', [
    ['l:\n- a # 1\n- b # 2\n', { 'l.0': 'b' }, 'l:\n- b # 1\n- b # 2\n'],
    ['l:\n- a # 1\n- b # 2\n', { l: ['b', 'c'] }, 'l:\n- b # 2\n- c\n'],
    ['l:\n- a # 1\n', { l: ['z', 'a'] }, 'l:\n- z\n- a # 1\n'],
    ['l:\n- a\n', { 'l.2': 'c', 'l.1.x': 1 }, 'l:\n- a\n- x: 1\n- c\n'],
    ['l: # all\n  - a\n', { l: [] }, 'l: [] # all\n'],
    ['l:\n- a: 1\n  b: 2\n', { 'l.0.a': undefined }, 'l:\n- b: 2\n'],
    ['l:\n- a: 1\n- a: 2\n', { 'l.0.a': undefined }, 'l:\n- {}\n- a: 2\n'],
    ['l: [a, b]\n', { 'l.0': 'x, y' }, 'l: ["x, y", b]\n'],
    ['l: [a: 1]\n', { 'l.0.b': 2 }, 'l: [{ a: 1, b: 2 }]\n'],
    ['l: [\n  a # 1\n]\n', { 'l.1': 2 }, 'l: [\n  a, # 1\n  2\n]\n'],
  ]);

  it.each(['yaml', 'json'] as const)('%s: all indexes refer to the list before the edit', (format) => {
    const edits = { 'l.0': undefined, 'l.2': undefined, 'l.3': 30, 'l.4': 40 };
    expect(edited(format, '{"l": [0, 1, 2, 3]}', edits)).toBe('{"l": [1, 30, 40]}');
  });
});

describe('spellings', () => {
  repeatable('yaml', [
    ['a: # who\nb: 1\n', { a: 'x' }, 'a: x # who\nb: 1\n'],
    ['\uFEFFa: 1\rb: 2', { a: undefined, b: 3, c: 4 }, '\uFEFFb: 3\rc: 4\r'],
    ['a: | # why\n  x\n\nb: 1\n', { a: 'y' }, 'a: y # why\n\nb: 1\n'],
    ['a: 0x10\nb: >\n  x\n', { a: 16, b: 'x\n' }, 'a: 0x10\nb: >\n  x\n'],
    ['a: !!str &n 5\n', { a: 6 }, 'a: &n 6\n'],
    ['? a\nb: {c}\n', { a: 1, 'b.c': 2 }, '? a\n: 1\nb: {c: 2}\n'],
    ['---\n# none\n...\n', { a: 1 }, '---\n# none\na: 1\n...\n'],
    ['zip: 01067\nb: +1\n', { zip: '01067' }, 'zip: "01067"\nb: +1\n'],
    ['', { '<<': 1 }, '"<<": 1\n'],
    ['a: &n 1\nb: *n\n', { b: 2 }, 'a: &n 1\nb: 2\n'],
    ['a: &n {x: 1}\nb:\n  <<: *n\n', { 'b.x': 1 }, 'a: &n {x: 1}\nb:\n  <<: *n\n'],
    ['a: &n {x: 1}\nb:\n  <<: *n\n', { b: { z: 1 } }, 'a: &n {x: 1}\nb:\n  z: 1\n'],
  ]);
  repeatable('json', [
    ['{\r\n\t"a": 1.0\r\n}', { a: 1, b: [2] }, '{\r\n\t"a": 1.0,\r\n\t"b": [\r\n\t\t2\r\n\t]\r\n}'],
  ]);
  repeatable('properties', [
    ['banner\rport=1\r', { banner: 'off', a: 1 }, 'banner=off\rport=1\ra=1\r'],
    ['a b\n', { a: '=c' }, 'a ==c\n'],
    ['a\\\n  b=1\n', { ab: 2 }, 'ab=2\n'],
    ['a=1\\', { b: 2 }, 'a=1\\\n\nb=2\n'],
    ['\uFEFFa=\\u00e9', { a: 'é' }, '\uFEFFa=\\u00e9'],
  ]);
});

it.each<Example>([
  ['l: [a]', { 'l.2': 1 }, "'l' is a list of length 1"],
  ['l: [a]', { 'l.length': 0 }, "'l' is a list of length 1"],
  ['l: [a]', { 'l.0.b': 1 }, 'item 0 is not a map'],
  ['l: [{a: 1}]', { 'l.0': undefined, 'l.0.a': 2 }, 'the same edit removes item 0'],
  ['', { 'a.b': 1, 'a\\.b': 2 }, "also sets it as 'a.b'"],
  ['', { a: { 'b.c': 1, b: { c: 2 } } }, 'is defined twice'],
  ['', { a: 2 ** 60 }, 'cannot be stored exactly'],
  ['a: &n 1\nb: *n', { a: undefined }, 'the alias has no anchor'],
  ['a: &n [1, 2]\nb: *n', { 'b.0': 3 }, 'comes from a YAML alias'],
])('%j rejects %o', (text, edits, message) => {
  expect(() => edited('yaml', text, edits)).toThrow(message);
});
