import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { compile } from '../e2e/packages/compilers.js';
import { repositoryRoot } from '../members/member-process.js';
import { type PublishedComment } from './published-comments.js';

export interface Example {
  readonly location: string;
  readonly code: string;
}

/** Without the `conclave-source` condition, `@conclave/client` resolves to its built declarations. */
const compilerOptions = {
  module: 'nodenext',
  target: 'ES2023',
  lib: ['ES2023', 'ESNext.Disposable'],
  types: ['node'],
  skipLibCheck: true,
  noEmit: true,
  strict: true,
  noUnusedLocals: true,
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
};

/**
 * Reads the examples from the comment's text. The compiler's tags are no substitute, because it starts a new tag
 * at each decorator, even inside a code fence.
 *
 * @throws when an example is not a `ts` code fence.
 */
export function examplesOf({ location, text }: PublishedComment): Example[] {
  return text
    .split(/(?<=^|\s)@example\b/)
    .slice(1)
    .map((section) => {
      const code = /^\n```ts\n([^]+?)^```$/m.exec(section);
      if (code?.index !== 0) throw new Error(`${location}: put a ts code fence on the line after @example`);
      return { location, code: code[1] };
    });
}

/** Type-checks each example as a module of its own, all in one program. */
export function typeErrors(examples: readonly Example[]): string[] {
  mkdirSync(join(repositoryRoot, 'dist'), { recursive: true });
  const folder = mkdtempSync(join(repositoryRoot, 'dist/sdk-examples-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [index, { code }] of examples.entries()) writeFileSync(join(folder, `${index}.mts`), code);
  const errors = compile(folder, { compilerOptions }).match(/^\S.*/gm) ?? [];
  return errors.map((error) =>
    error.replace(/^(\d+)\.mts\S+ error TS\d+/, (_, index: string) => examples[Number(index)].location),
  );
}
