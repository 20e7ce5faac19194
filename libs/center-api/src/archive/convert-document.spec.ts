import { type DocumentFormat, parseDocument } from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DocumentRejection } from './archived-document.js';
import { convertDocument } from './convert-document.js';

type Row = readonly [name: string, format: DocumentFormat, content: string];

describe('convertDocument', () => {
  it.each<readonly [...Row, string]>([
    ['JSON with comments', 'json', '{ // a\n  "u": "http://x", /* b */\n}', '{\n  "u": "http://x"\n}'],
    [
      'a repeated property',
      'properties',
      'a=1\\\n  2\nb=3\na=4\n',
      '# an earlier value of a was removed\n\nb=3\na=4\n',
    ],
    ['YAML with a trailing separator', 'yaml', '---\na: 1\n--- # end\n', '# ---\na: 1\n# --- # end\n'],
  ])('rewrites %s, with a notice', (_, format, content, rewritten) => {
    expect(convertDocument({ format, content })).toEqual({
      format,
      content: rewritten,
      notices: [expect.any(String)],
    });
  });

  it.each(['\n', '\r\n'])('rejects properties with Spring profiles (%#)', (lineEnding) => {
    const content = ['a=1', '#---', 'spring.config.activate.on-profile=prod', 'a=2'].join(lineEnding);
    expect(() => convertDocument({ format: 'properties', content })).toThrow(
      /Spring profiles.*split the file/,
    );
  });

  it('replaces single carriage returns in YAML, which the YAML library reads as text', () => {
    expect(convertDocument({ format: 'yaml', content: 'a: 1\rb: 2\r\n' }).content).toBe('a: 1\nb: 2\r\n');
  });

  it.each<Row>([
    ['a JSON list', 'json', '[{"count":5}]'],
    ['an integer beyond 2^53', 'json', '{"id":12345678901234567890}'],
    ['several YAML documents', 'yaml', 'a: 1\n---\nb: 2\n'],
    ['a custom tag', 'yaml', 'a: !SHARDING x\n'],
    ['a number with a leading zero', 'yaml', 'zip: 01067\n'],
  ])('rejects %s, which has no keys, with the remedy', (_, format, content) => {
    expect(() => convertDocument({ format, content })).toThrow(/^line \d.*split the file, or add \.txt/);
  });

  it.each<readonly [...Row, RegExp]>([
    ['broken JSON', 'json', '{\n/* a\nb */\n"a" 1}', /^line 4/],
    ['a duplicate JSON key', 'json', '{"a":1,"a":2}', /duplicate key/],
    ['broken YAML', 'yaml', 'a: [1\n', /^line \d/],
    ['a duplicate YAML key', 'yaml', 'a: 1\na: 2\n', /duplicate key/],
    ['an alias without an anchor', 'yaml', 'a: *b\n', /no anchor/],
    ['a malformed escape', 'properties', 'a=C:\\users\n', /four hexadecimal/],
    ['JSON in properties', 'properties', '{\n"a": 1\n}', /extension \.json/],
    ['NUL characters', 'properties', 'a\0=\x001\0', /utf-16le/],
    ['600 KiB', 'text', 'x'.repeat(600 * 1024), /limit of 512 KiB/],
    ['20,000 levels', 'json', '['.repeat(20_000) + ']'.repeat(20_000), /100/],
    ['3,000 aliases', 'yaml', `a: &a ${'x'.repeat(100_000)}\nb:\n${'- *a\n'.repeat(3_000)}`, /8 MiB/],
  ])('rejects %s', (_, format, content, reason) => {
    expect(() => convertDocument({ format, content })).toThrow(reason);
  });

  it('keeps the values of an exported release that only an earlier version accepted', () => {
    const { format, content } = convertDocument({ format: 'yaml', content: 'zip: 01067\n' }, true);
    expect(parseDocument(format, content).tree).toEqual({ zip: '01067' });
  });

  it('returns a releasable document or a rejection for generated text', async () => {
    const pieces = [
      ...'{}[]:,="\\#!&*-01a \n\r',
      '---\n',
      '//',
      '/*',
      '*/',
      'a: 1\n',
      'a=1\n',
      '"a":1',
      '\\u',
    ];
    const text = fc.array(fc.constantFrom(...pieces), { maxLength: 12 }).map((each) => each.join(''));
    const property = fc.property(fc.constantFrom('json', 'yaml', 'properties'), text, (format, content) => {
      try {
        const converted = convertDocument({ format, content });
        parseDocument(converted.format, converted.content);
        expect(convertDocument(converted).content).toBe(converted.content);
      } catch (error) {
        expect(error).toBeInstanceOf(DocumentRejection);
      }
    });
    await fc.assert(property, { seed: 24, numRuns: 3_000 });
  });
});
