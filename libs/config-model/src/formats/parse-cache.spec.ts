import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { editDocument } from '../editing/edit-document.js';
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

  it('protects a shared document from edits, and leaves the documents of the SDK alone', () => {
    const text = `${padding}a:\n  list: [1]\n`;
    const { values } = parseStored('yaml', text);
    expect(editDocument('yaml', text, new Map([['a.list', [1, 2]]]))).toContain('2');
    expect(() => (values.get('a.list') as number[]).push(3)).toThrow(TypeError);
    expect(parseStored('yaml', text).tree).toEqual({ a: { list: [1] } });
    expect(Object.isFrozen(parseReleased('yaml', text).document.tree)).toBe(false);
  });
});
