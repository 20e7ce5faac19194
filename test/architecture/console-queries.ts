import ts from 'typescript';
import { type SourceFile } from './source-tree.js';

/** The options that only the declarations set. */
const timingOptions = ['refetchInterval', 'refetchOnMount', 'staleTime'];
const mechanism = ['apps/console/src/data/freshness.ts', 'apps/console/src/data/use-write.ts'];

/** The queries that do not declare when they become outdated, and the writes that a double click would repeat. */
export function queryViolations(files: readonly Pick<SourceFile, 'path' | 'ast'>[]): readonly string[] {
  const violations: string[] = [];
  for (const { path, ast } of files.filter((file) => !mechanism.includes(file.path))) {
    const visit = (node: ts.Node): void => {
      const problem = problemOf(node);
      if (problem !== undefined)
        violations.push(`${path}:${ast.getLineAndCharacterOfPosition(node.getStart()).line + 1}: ${problem}`);
      ts.forEachChild(node, visit);
    };
    visit(ast);
  }
  return violations;
}

function problemOf(node: ts.Node): string | undefined {
  if (ts.isImportSpecifier(node) && (node.propertyName ?? node.name).text === 'useMutation')
    return 'useMutation sends a double click twice; call useWrite';
  if (!ts.isObjectLiteralExpression(node)) return undefined;
  const names = node.properties.map(({ name }) => name?.getText());
  const timing = timingOptions.find((option) => names.includes(option));
  if (timing !== undefined)
    return `${timing} bypasses the query's declaration; change its refreshed() instead`;
  if (names.includes('queryFn') && !node.properties.some(isDeclaration))
    return 'the query declares nothing; add ...refreshed() with its events or interval, or ...snapshot';
  return undefined;
}

function isDeclaration(property: ts.ObjectLiteralElementLike): boolean {
  if (!ts.isSpreadAssignment(property)) return false;
  const { expression } = property;
  return ts.isCallExpression(expression)
    ? expression.expression.getText() === 'refreshed'
    : expression.getText() === 'snapshot';
}
