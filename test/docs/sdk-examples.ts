import { join } from 'node:path';
import ts from 'typescript';
import { repositoryRoot } from '../members/member-process.js';
import { type PublishedComment } from './published-comments.js';

export interface Example {
  readonly location: string;
  readonly code: string;
}

/** Without the `conclave-source` condition, `@conclave/client` resolves to its built declarations. */
const options: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
  types: ['node'],
  typeRoots: [join(repositoryRoot, 'node_modules/@types')],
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
  const files = new Map(
    examples.map((example, index) => [join(repositoryRoot, `test/docs/example-${index}.mts`), example]),
  );
  const host = ts.createCompilerHost(options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.readFile = (path) => files.get(join(path))?.code ?? ts.sys.readFile(path);
  const program = ts.createProgram([...files.keys()], options, host);
  return [...files].flatMap(([path, { location }]) => {
    const file = program.getSourceFile(path)!;
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
      ({ messageText }) => `${location}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`,
    );
  });
}
