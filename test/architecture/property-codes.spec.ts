import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { explainedCodes, propertyPage, readTexts, unexplainedCodes } from './property-codes.js';
import { repositoryRoot } from './source-tree.js';

const page = readFileSync(join(repositoryRoot, propertyPage), 'utf8');
const explained = explainedCodes(page);

describe('codes of properties', () => {
  it('each one that a source or a document uses is explained in test/README.md', () => {
    expect(unexplainedCodes(readTexts(), explained)).toEqual([]);
  });

  it('names a code without a row, with the file that uses it', () => {
    // The codes are put together here, because this file is searched, too.
    const [first, second] = [`K${99}`, `W${98}`];
    const texts = [
      { path: 'a.ts', text: `/** Holds for K1 and ${first}. */` },
      { path: 'b.md', text: `| ${second} |` },
    ];
    expect(unexplainedCodes(texts, explained)).toEqual([`${first} in a.ts`, `${second} in b.md`]);
  });

  it('takes no protocol, drawing, hexadecimal text or encoded character for a code', () => {
    const text = "HTTP/2 'M2 8.5 8 3l6 5.5' 0xE5 %E2%80 #E11 sha256:E9A1 W3C ES2023 L10n MySQL8 (S3Client)";
    expect(unexplainedCodes([{ path: 'a.ts', text }], new Set())).toEqual([]);
  });

  it('names files that exist', () => {
    const named = [...page.matchAll(/`([\w./-]+\/[\w./-]+)`/g)].map(([, path = '']) => path);
    expect(named.length).toBeGreaterThan(20);
    expect(named.filter((path) => !existsSync(join(repositoryRoot, path)))).toEqual([]);
  });
});
