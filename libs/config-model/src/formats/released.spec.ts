import { describe, expect, it } from 'vitest';
import { ConfigModelError } from '../error.js';
import { type DocumentFormat, parseDocument, parseReleased } from './document.js';
import { valueAt } from './path-resolver.js';

/** Parses a text both ways: the errors for a writer, and the values for a reader of the released document. */
function bothWays(format: DocumentFormat, text: string) {
  let refusal: unknown;
  try {
    parseDocument(format, text);
  } catch (error) {
    refusal = error;
  }
  expect(refusal).toBeInstanceOf(ConfigModelError);
  const { document, warnings } = parseReleased(format, text);
  const [first] = warnings;
  const place = `line ${first?.position.line}, column ${first?.position.column}: ${first?.message}`;
  expect((refusal as Error).message).toBe(place);
  return { refusal: place, tree: document.tree, values: document.values, warnings };
}

describe('documents of earlier versions are refused for writers, and corrected for readers', () => {
  it.each([
    ['a: 1\nkey: !!binary aGVsbG8=', 'line 2, column 6', { a: 1, key: 'aGVsbG8=' }],
    ['in: !!set {eu, us}', 'line 1, column 5', { in: ['eu', 'us'] }],
    ['in: !!set\n  ? eu\n  ? us', 'line 1, column 5', { in: ['eu', 'us'] }],
    ['order: !!omap\n  - b: 1\n  - a: 2', 'line 1, column 8', { order: { b: 1, a: 2 } }],
    ['pairs: !!pairs [a: 1, a: 2]', 'line 1, column 8', { pairs: [{ a: 1 }, { a: 2 }] }],
    ['since: !!timestamp 2026-01-05', 'line 1, column 8', { since: '2026-01-05' }],
    ['city: Dresden\nzip: 01067', 'line 2, column 6', { city: 'Dresden', zip: '01067' }],
    ['account: 00.50', 'line 1, column 10', { account: '00.50' }],
    ['offset: +5', 'line 1, column 9', { offset: 5 }],
    ["1: a\n'1': b", 'line 2, column 1', { 1: 'b' }],
  ])('%j', (text, place, tree) => {
    const read = bothWays('yaml', text);
    expect(read.refusal).toContain(`${place}: `);
    expect(read.tree).toEqual(tree);
    expect(read.warnings).toHaveLength(1);
  });

  it.each([
    ['yaml', 'retry:\n  max: 3\nretry.max: 5', [3, 1, 2, 3]],
    ['yaml', 'a: 1\nretry.max: 5\nretry: { max: 3 }', [3, 10, 2, 1]],
    ['json', '{"retry.max": 5,\n "retry": {"max": 3}}', [2, 12, 1, 2]],
    ['json', '{"retry": {"x.y": 1,\n "max": 3}, "retry.max": 5}', [2, 13, 2, 2]],
  ] as const)('%s: one path flat and nested, with both places: %j', (format, text, [line, column, l, c]) => {
    const { refusal, tree } = bothWays(format, text);
    expect(refusal).toBe(
      `line ${line}, column ${column}: 'retry.max' is defined twice, as a dotted and as a nested key: here and at line ${l}, column ${c}; keep one of them`,
    );
    expect(valueAt(tree, 'retry.max')).toBe(3);
  });

  it('a logger name may be a value and the beginning of another name', () => {
    const { values } = parseDocument('yaml', 'logger: info\nlogger.db: debug\nlogger.db.pool: warn');
    expect([...values.values()]).toEqual(['info', 'debug', 'warn']);
    expect(() => parseDocument('json', '{"a.b": {"c": 1}, "a": {"b": {"d": 2}}}')).not.toThrow();
  });

  it.each([
    ['properties', (key: string) => `x=1\n${key}=2`, 'line 2, column 1'],
    ['yaml', (key: string) => `x: 1\n${key}: 2`, 'line 2, column 1'],
    ['json', (key: string) => `{"x": 1,\n"${key}": 2}`, 'line 2, column 1'],
  ] as const)('%s: a key of more levels than a document may have', (format, text, place) => {
    const key = (levels: number): string => Array<string>(levels).fill('a').join('.');
    expect(parseDocument(format, text(key(100))).values.size).toBe(2);
    for (const levels of format === 'yaml' ? [101, 500] : [101, 100_000]) {
      const { refusal, tree, values } = bothWays(format, text(key(levels)));
      expect(refusal).toContain(`${place}: the document is nested deeper than 100 levels`);
      expect(values.size).toBe(2);
      expect(Object.keys(tree)).toEqual(['x', key(levels)]);
    }
  });
});

describe('YAML', () => {
  it('a map of shared limits may be used as often as there are services', () => {
    const services = Array.from({ length: 3_000 }, (_, i) => `  s${i}:\n    <<: *limits\n    port: ${i}`);
    const text = `limits: &limits { timeout: 5, retries: 3 }\nservices:\n${services.join('\n')}`;
    expect(valueAt(parseDocument('yaml', text).tree, 'services.s2999')).toEqual({
      timeout: 5,
      retries: 3,
      port: 2_999,
    });
  });

  it('merged maps give way to what stands beside them, and the first to the next', () => {
    const text =
      'a: &a { x: 1, y: 1 }\nb: &b { y: 2, z: 2 }\nc: { z: 9, <<: [*a, *b], x: 3 }\nd: { <<: *a, <<: *b }';
    const { tree } = parseDocument('yaml', text);
    expect(tree['c']).toEqual({ x: 3, y: 1, z: 9 });
    expect(tree['d']).toEqual({ x: 1, y: 1, z: 2 });
  });

  it.each([
    ['a: *none', 'line 1, column 4: the alias has no anchor before it'],
    [
      'a: &a 1\nb: { <<: *a }',
      'line 2, column 10: the merge key << requires a map, an alias of a map, or a list of these',
    ],
    [
      'a: 1\n---\nb: 2',
      'line 2, column 1: multiple YAML documents are not supported; put each in its own namespace',
    ],
  ])('refuses %j with its place', (text, message) => {
    expect(() => parseDocument('yaml', text)).toThrow(message);
  });

  it.each(['\n', '\r\n', '\r'])('lines may end with %j, comments too', (end) => {
    const text = ['# billing', 'retry:', '  max: 5', 'text: |', '  a', '  b', ''].join(end);
    expect(parseDocument('yaml', text).tree).toEqual({ retry: { max: 5 }, text: 'a\nb\n' });
    expect(() => parseDocument('yaml', `${text}retry: 1`)).toThrow('line 7, column 1');
  });

  it('keys are names as they are written', () => {
    const { tree } = parseDocument('yaml', '01067: Dresden\n8080: web\n1.10: old\ntrue: yes');
    expect(tree).toEqual({ '01067': 'Dresden', 8080: 'web', '1.10': 'old', true: 'yes' });
  });

  it.each([
    ['lists in a line', (levels: number) => `a: ${'['.repeat(levels)}`],
    ['maps in a line', (levels: number) => '{a: '.repeat(levels)],
    ['lists by dashes', (levels: number) => `${'- '.repeat(levels)}x`],
    [
      'maps by indentation',
      (levels: number) => Array.from({ length: levels }, (_, i) => `${' '.repeat(i)}a:`).join('\n'),
    ],
    [
      'aliases',
      (levels: number) =>
        [
          'a0: &a0 {x: 1}',
          ...Array.from({ length: levels }, (_, i) => `a${i + 1}: &a${i + 1} {x: *a${i}}`),
        ].join('\n'),
    ],
  ])('refuses at once what is nested too deep by %s', (_, text) => {
    for (const levels of [110, 1_000]) {
      expect(() => parseDocument('yaml', text(levels))).toThrow(
        /^line \d+, column \d+: the document is nested deeper than 100 levels$/,
      );
    }
  });
});

it.each(['yaml', 'json', 'properties'] as const)(
  '%s: a byte-order mark is no part of the first key',
  (format) => {
    const text = { yaml: 'a: 1', json: '{"a": 1}', properties: 'a=1' };
    expect([...parseDocument(format, `\uFEFF${text[format]}`).values.keys()]).toEqual(['a']);
  },
);
