import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DocumentFormat, parseDocument, renderDocument } from '../formats/document.js';
import { flatten } from '../formats/flatten.js';
import { type ConfigTree, type ConfigValue, isTree } from '../value.js';
import { editDocument } from './edit-document.js';

const edited = (
  format: DocumentFormat,
  text: string,
  edits: Readonly<Record<string, ConfigValue | undefined>>,
): string => editDocument(format, text, new Map(Object.entries(edits)));

const yaml = `# Who retries, and how often.
retry:
  max: 3 # see the runbook
  backoff: "200ms"
  hosts:
    - a
    - b
  note: |
    two
    lines

# Keys of others.
mail: {from: a@b.c, to: 'd'}
empty:
`;

describe('a text document', () => {
  it('is changed as a whole, and has no values by path', () => {
    expect(editDocument('text', 'old', new Map([['', 'new']]))).toBe('new');
    expect(() => editDocument('text', 'old', new Map([['a.b', 1]]))).toThrow(
      /no value at 'a\.b'; edit the text/,
    );
  });
});

describe('an edit of YAML', () => {
  it('changes the bytes of the value, and nothing else', () => {
    expect(edited('yaml', yaml, { 'retry.max': 5 })).toBe(yaml.replace('max: 3', 'max: 5'));
    expect(edited('yaml', yaml, { 'retry.backoff': '1s' })).toBe(yaml.replace('200ms', '1s'));
    expect(edited('yaml', yaml, { 'mail.to': "it's" })).toBe(yaml.replace("'d'", "'it''s'"));
    expect(edited('yaml', yaml, { empty: 'no' })).toBe(yaml.replace('empty:', 'empty: no'));
    expect(edited('yaml', yaml, { 'retry.hosts': ['c'] })).toBe(yaml.replace('- a\n    - b', '- c'));
    expect(edited('yaml', yaml, { 'retry.note': 'x' })).toBe(yaml.replace('|\n    two\n    lines', 'x'));
    expect(edited('yaml', yaml, { 'retry.max': '01' })).toBe(yaml.replace('max: 3', 'max: "01"'));
  });

  it('adds where its neighbours stand, and takes away whole lines', () => {
    expect(edited('yaml', yaml, { 'retry.jitter': true })).toBe(
      yaml.replace('    lines\n', '    lines\n  jitter: true\n'),
    );
    expect(edited('yaml', yaml, { 'mail.cc': 'x' })).toBe(yaml.replace("'d'}", `'d', "cc": "x"}`));
    expect(edited('yaml', yaml, { 'db.pool.size': 4 })).toBe(`${yaml}db:\n  pool:\n    size: 4\n`);
    expect(edited('yaml', yaml, { 'retry.max': undefined })).toBe(
      yaml.replace('  max: 3 # see the runbook\n', ''),
    );
    expect(edited('yaml', yaml, { 'mail.from': undefined })).toBe(yaml.replace('from: a@b.c, ', ''));
    expect(edited('yaml', yaml, { 'mail.from': undefined, 'mail.to': undefined })).toBe(
      yaml.replace("mail: {from: a@b.c, to: 'd'}\n", ''),
    );
    expect(edited('yaml', '', { a: 1 })).toBe('a: 1\n');
    expect(edited('yaml', '# only this', { a: 1 })).toBe('# only this\na: 1\n');
    expect(edited('yaml', 'a:\r\n  b: 1\r\n', { 'a.c': 2 })).toBe('a:\r\n  b: 1\r\n  c: 2\r\n');
  });

  it('makes a value an object, and an object a value', () => {
    expect(edited('yaml', 'a: 1\nb: 2\n', { a: undefined, 'a.x': 1 })).toBe('a: { x: 1 }\nb: 2\n');
    expect(edited('yaml', yaml, { retry: 0 })).toBe(
      `# Who retries, and how often.\nretry: 0\n${yaml.slice(yaml.indexOf('\n# Keys'))}`,
    );
  });

  it('refuses to change what an anchor would change elsewhere', () => {
    const text = 'base: &base {host: a, port: 1}\none: *base\ntwo:\n  <<: *base\n  port: 2\n';
    expect(() => edited('yaml', text, { 'base.host': 'b' })).toThrow(
      /cannot change 'base\.host': 'one\.host' would change too/,
    );
    expect(() => edited('yaml', text, { 'one.host': 'b' })).toThrow(/edit the text/);
    expect(() => edited('yaml', text, { 'two.host': undefined })).toThrow(/edit the text/);
    expect(edited('yaml', text, { 'two.host': 'b' })).toBe(`${text}  host: b\n`);
    expect(edited('yaml', text, { 'two.port': 3 })).toBe(text.replace('port: 2', 'port: 3'));
  });
});

describe('an edit of JSON', () => {
  const json = '{\n    "retry": {"max": 3, "backoff": "200ms"},\n    "list": [\n        1\n    ]\n}\n';

  it('changes the bytes of the value, and nothing else', () => {
    expect(edited('json', json, { 'retry.max': 5 })).toBe(json.replace('3', '5'));
    expect(edited('json', json, { 'retry.jitter': [1, 'a'] })).toBe(
      json.replace('"200ms"}', '"200ms", "jitter": [1, "a"]}'),
    );
    expect(edited('json', json, { 'retry.max': undefined })).toBe(json.replace('"max": 3, ', ''));
    expect(edited('json', json, { list: undefined })).toBe(
      '{\n    "retry": {"max": 3, "backoff": "200ms"}\n}\n',
    );
    expect(edited('json', json, { more: { a: 1 } })).toBe(
      json.replace('    ]\n}', '    ],\n    "more": {\n      "a": 1\n    }\n}'),
    );
    expect(edited('json', '', { a: 1 })).toBe('{\n  "a": 1\n}\n');
  });
});

describe('an edit of properties', () => {
  const text = '# c\nretry.max = 3\r\nhost: a\\\n   b\nlast=1';

  it('keeps comments, separators and line ends', () => {
    expect(edited('properties', text, { 'retry.max': 5 })).toBe(text.replace('3', '5'));
    expect(edited('properties', text, { host: ' x\n' })).toBe(text.replace('a\\\n   b', '\\ x\\n'));
    expect(edited('properties', text, { host: undefined })).toBe(text.replace('host: a\\\n   b\n', ''));
    expect(edited('properties', text, { 'new key': 'v' })).toBe(`${text}\r\nnew\\ key=v\r\n`);
  });
});

describe('any edit', () => {
  const name = fc.constantFrom('a', 'b', 'c.d', 'e f', '"', '#x', '0', 'true', 'ü', '~');
  const leaf = fc.oneof(
    fc.string(),
    fc.constantFrom('01', 'yes', 'null', '- a', 'a: b', 'x # y', '', ' ', 'a\nb\n', '|'),
    fc.integer(),
    fc.boolean(),
    fc.array(fc.oneof(fc.string(), fc.integer(), fc.dictionary(name, fc.integer(), { maxKeys: 2 })), {
      maxLength: 3,
    }),
  );
  const { tree } = fc.letrec<{ tree: ConfigTree; value: ConfigValue }>((tie) => ({
    tree: fc.dictionary(name, tie('value'), { maxKeys: 4 }),
    value: fc.oneof({ depthSize: 'small' }, leaf, tie('tree')),
  }));

  it.each(['yaml', 'json'] as const)('gives generated %s the expected values', async (format) => {
    await fc.assert(
      fc.property(tree, tree, (from, to) => {
        const text = renderDocument(format, flatten(from), from);
        const before = parseDocument(format, text).values;
        const after = flatten(to);
        const edits = new Map<string, ConfigValue | undefined>();
        for (const path of before.keys()) if (!after.has(path)) edits.set(path, undefined);
        for (const [path, value] of after) if (!isTree(value)) edits.set(path, value);
        const result = parseDocument(format, editDocument(format, text, edits)).values;
        for (const [path, value] of edits) expect(result.get(path)).toEqual(value);
      }),
      { numRuns: process.env['CONCLAVE_FULL'] ? 5_000 : 200, seed: 7 },
    );
  });
});
