import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Lexer } from 'yaml';
import { editDocument } from '../editing/edit-document.js';
import { parseForEdit } from '../editing/located-document.js';
import { parseDocument, parseReleased, parseStored } from './document.js';
import { setParseCache } from './parse-cache.js';

const padding = `#${'-'.repeat(2_000)}\n`;

describe('the parse cache', () => {
  beforeEach(() => setParseCache(new Map()));
  afterEach(() => setParseCache(undefined));

  it('shares one document between strict and lenient callers, but not between formats', () => {
    const text = `${padding}a: 1\n`;
    expect(parseStored('yaml', text)).toBe(parseDocument('yaml', text));
    expect(parseDocument('properties', text).values.get('a')).toBe('1');
    expect(parseDocument('yaml', text).values.get('a')).toBe(1);
  });

  it('still rejects and reports what only a lenient caller accepts', () => {
    const text = `${padding}zip: 01067\n`;
    const warnings: unknown[] = [];
    for (let run = 0; run < 2; run++) parseStored('yaml', text, (warning) => warnings.push(warning));
    expect(warnings).toHaveLength(2);
    expect(() => parseDocument('yaml', text)).toThrow('write it in quotes');
  });

  it('parses an invalid text once, and gives each caller the error that it gets without a cache', () => {
    const text = `${padding}zip: 01067\nzip: 1\n`;
    const errorsOf = () =>
      [parseDocument, parseStored, parseStored].map((parse) => {
        try {
          return parse('yaml', text);
        } catch (error) {
          return error;
        }
      });
    const [strict, lenient, again] = errorsOf();
    expect(again).toBe(lenient);
    expect(String(strict)).toContain('line 2, column 6: the number would lose');
    expect(String(lenient)).toContain("line 3, column 1: duplicate key 'zip'");
    setParseCache(undefined);
    expect(errorsOf()).toEqual([strict, lenient, again]);
  });

  it('parses each version once in a series of edits', () => {
    const lex = vi.spyOn(Lexer.prototype, 'lex');
    onTestFinished(() => lex.mockRestore());
    const textOf = (a: number, b: number) => `\uFEFF${padding}a: ${a} # first\r\nb: ${b}\r\n`;
    parseForEdit('yaml', textOf(1, 2));
    expect(editDocument('yaml', textOf(1, 2), new Map([['a', 100]]))).toBe(textOf(100, 2));
    expect(editDocument('yaml', textOf(100, 2), new Map([['b', 3]]))).toBe(textOf(100, 3));
    expect(lex).toHaveBeenCalledTimes(3);
    // The positions of the last version do not fit an earlier one.
    expect(editDocument('yaml', textOf(1, 2), new Map([['b', 4]]))).toBe(textOf(1, 4));
  });

  it('protects a shared document from edits, and leaves the documents of the SDK alone', () => {
    const text = `${padding}a:\n  list: [1]\n`;
    const { values } = parseStored('yaml', text);
    expect(editDocument('yaml', text, new Map([['a.list', [1, 2]]]))).toContain('2');
    expect(() => (values.get('a.list') as number[]).push(3)).toThrow(TypeError);
    expect(parseStored('yaml', text).tree).toEqual({ a: { list: [1] } });
    expect(Object.isFrozen(parseReleased('yaml', text).document.tree)).toBe(false);
  });
});
