import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it, onTestFinished } from 'vitest';
import { valueRows } from './export-tables.js';

it('rejects an exported value that is not documented', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-exports-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'entry.ts');
  writeFileSync(
    file,
    `/** Opens it. Never throws. */
     export function open() {}
     export interface Shape {}
     export const bare = 1;`,
  );
  const program = ts.createProgram([file], { noLib: true, types: [] });
  const checker = program.getTypeChecker();
  const symbols = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!);
  expect(() => valueRows(symbols, checker)).toThrow('bare needs a doc comment');
  const others = symbols.filter(({ name }) => name !== 'bare');
  expect(valueRows(others, checker)).toEqual([['`open`', 'Opens it.']]);
});
