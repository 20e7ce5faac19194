import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it, onTestFinished } from 'vitest';
import { optionRows } from './option-tables.js';

it('reads options from doc comments, and rejects a missing comment or default', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-options-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'options.ts');
  writeFileSync(
    file,
    `interface Options {
       retry?: {
         /** The longest delay. Default: 1.5 s. */
         max?: number | string;
       };
       limit: number;
       /** The lifetime. */
       ttl?: number;
     }`,
  );
  const program = ts.createProgram([file], { noLib: true, types: [] });
  const checker = program.getTypeChecker();
  const [retry, limit, ttl] = checker
    .getTypeAtLocation(program.getSourceFile(file)!.statements[0])
    .getProperties()
    .map((option) => () => optionRows(option, checker));
  expect(retry()).toEqual([['`retry.max`', '`number|string`', '1.5 s', 'The longest delay.']]);
  expect(limit).toThrow('limit needs a doc comment');
  expect(ttl).toThrow('ttl needs a doc comment');
});
