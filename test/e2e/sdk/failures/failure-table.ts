import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type MemberKind, repositoryRoot } from '../../../members/member-process.js';

const path = join(repositoryRoot, 'docs/reference/failure-semantics.md');
/** `UPDATE_FAILURES=1` writes the observations into the document instead of comparing them. */
const isUpdate = process.env['UPDATE_FAILURES'] === '1';
const columns: readonly MemberKind[] = ['conclave', 'etcd'];

/**
 * Compares an observation with docs/reference/failure-semantics.md. The text must be in the given row, in the column of
 * the server. The figures follow in brackets. They differ between runs, so they are only updated and not
 * compared.
 */
export function seen(row: string, kind: MemberKind, text: string, figures = ''): void {
  const lines = readFileSync(path, 'utf8').split('\n');
  const at = lines.findIndex((line) => line.startsWith(`| ${row} |`));
  expect(at, `docs/reference/failure-semantics.md has no row '${row}' of what was seen`).toBeGreaterThan(0);
  const cells = (lines[at] ?? '').split('|').map((cell) => cell.trim());
  const column = columns.indexOf(kind) + 4;
  if (isUpdate) {
    cells[column] = figures === '' ? text : `${text} (${figures})`;
    lines[at] = `|${cells
      .slice(1, -1)
      .map((cell) => ` ${cell} `)
      .join('|')}|`;
    writeFileSync(path, lines.join('\n'));
    return;
  }
  expect(cells[column]?.replace(/ \([^()]*\)$/, '')).toBe(text);
}

/** Formats a duration as in the document. */
export function ms(milliseconds: number): string {
  return `${Math.round(milliseconds)} ms`;
}
