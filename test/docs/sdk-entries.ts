import { join } from 'node:path';
import ts from 'typescript';
import { repositoryRoot } from '../members/member-process.js';
import { programOf } from './response-schemas.js';

export interface SdkEntries {
  readonly checker: ts.TypeChecker;
  /** The exports of the main and the Nest entry point, by module name. */
  readonly exports: ReadonlyMap<string, readonly ts.Symbol[]>;
}

const files = { '@conclave/client': 'index.ts', '@conclave/client/nest': 'nest/index.ts' };

let entries: SdkEntries | undefined;

/** The pages share one program, because creating it takes seconds. */
export function sdkEntries(): SdkEntries {
  if (entries !== undefined) return entries;
  const pathOf = (file: string): string => join(repositoryRoot, 'libs/client/src', file);
  const program = programOf(Object.values(files).map(pathOf));
  const checker = program.getTypeChecker();
  const exportsOf = (file: string): ts.Symbol[] =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(pathOf(file))!)!);
  const exports = new Map(Object.entries(files).map(([name, file]) => [name, exportsOf(file)]));
  return (entries = { checker, exports });
}
