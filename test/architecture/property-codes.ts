import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import ts from 'typescript';
import { repositoryRoot } from './source-tree.js';

/** The page that explains every code. */
export const propertyPage = 'test/README.md';

/**
 * A code is one letter with one or two digits, and stands alone. A number behind it means that it belongs to the
 * path of a drawing (`M2 8.5`), and a letter, digit or `%` beside it that it is part of another word.
 */
const code = /(?<![\w%#&/.-])[EKLMPRSW][1-9]\d?(?![\w%]|[.,]\d| -?\d)/g;

export interface Text {
  /** The path from the root of the repository. */
  readonly path: string;
  readonly text: string;
}

/** The codes that have a row in the tables of the page. */
export function explainedCodes(page: string): ReadonlySet<string> {
  return new Set([...page.matchAll(/^\| ([A-Z]\d{1,2}) \|/gm)].map(([, found = '']) => found));
}

/** The codes in these texts without a row, each with the first file that uses it. */
export function unexplainedCodes(texts: readonly Text[], explained: ReadonlySet<string>): readonly string[] {
  const users = new Map<string, string>();
  for (const { path, text } of texts) {
    for (const [found] of text.matchAll(code)) {
      if (!explained.has(found) && !users.has(found)) users.set(found, path);
    }
  }
  return [...users].map(([found, path]) => `${found} in ${path}`);
}

/** All sources and documents of the repository. Built, generated and installed files are left out. */
export function readTexts(): readonly Text[] {
  const ignored = ['node_modules', 'dist', 'generated', '**/.*'].map((name) => `**/${name}`);
  return ts.sys
    .readDirectory(repositoryRoot, ['.ts', '.tsx', '.mjs', '.md'], ignored)
    .map((file) => ({ path: relative(repositoryRoot, file), text: readFileSync(join(file), 'utf8') }));
}
