import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

export const repositoryRoot = resolve(dirname(fileURLToPath(import.meta.url)), '../..');

/** One TypeScript source of the repository, parsed. */
export interface SourceFile {
  /** Path from the root of the repository, with forward slashes. */
  readonly path: string;
  readonly text: string;
  /**
   * True for code that does not run in production: specs, contracts, fixtures, and `testing` folders that are
   * not published.
   */
  readonly isSpec: boolean;
  readonly ast: ts.SourceFile;
  /** The imported files: repository paths (`apps/…/x.ts`) for relative imports, package names for others. */
  readonly imports: readonly string[];
}

let sources: readonly SourceFile[] | undefined;

/** Reads all sources of apps, libs and test, without generated code. Specs share them, and a file is parsed on demand. */
export function readSources(): readonly SourceFile[] {
  return (sources ??= ['apps', 'libs', 'test']
    .flatMap((folder) => walk(join(repositoryRoot, folder)))
    .filter((file) => file.endsWith('.ts'))
    .map(readSource));
}

/** Reads the console's sources, including its components. */
export function readConsoleSources(): readonly SourceFile[] {
  return walk(join(repositoryRoot, 'apps/console/src')).map(readSource);
}

function walk(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.isDirectory()) {
      return ['node_modules', 'dist', 'generated'].includes(entry.name) ? [] : walk(join(folder, entry.name));
    }
    return /\.tsx?$/.test(entry.name) ? [join(folder, entry.name)] : [];
  });
}

function readSource(file: string): SourceFile {
  const text = readFileSync(file, 'utf8');
  const path = relative(repositoryRoot, file).replaceAll('\\', '/');
  let ast: ts.SourceFile | undefined;
  let imports: readonly string[] | undefined;
  return {
    path,
    text,
    get ast() {
      return (ast ??= ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true));
    },
    isSpec: /\.(spec|contract|fixture)\.tsx?$/.test(path) || isUnpublishedTesting(path),
    get imports() {
      return (imports ??= importsOf(this.ast, path));
    },
  };
}

function isUnpublishedTesting(path: string): boolean {
  return path.includes('/testing/') && !path.startsWith('libs/client/src/testing/');
}

function importsOf(ast: ts.SourceFile, path: string): string[] {
  const found: string[] = [];
  const keywords = [...ast.text.matchAll(/\b(?:import|from)\b/g)].map(({ index }) => index);
  const visit = (node: ts.Node): void => {
    if ((ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) && node.moduleSpecifier) {
      found.push((node.moduleSpecifier as ts.StringLiteral).text);
    }
    if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
      const [argument] = node.arguments;
      if (ts.isStringLiteral(argument)) found.push(argument.text);
    }
    // Only the nodes with such a keyword are entered, because visiting all takes as long as parsing them.
    if (keywords.some((at) => node.pos <= at && at < node.end)) ts.forEachChild(node, visit);
  };
  visit(ast);
  return found.map((specifier) =>
    specifier.startsWith('.') ? join(dirname(path), specifier).replace(/\.js$/, '.ts') : specifier,
  );
}
