import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { repositoryRoot } from '../../../members/member-process.js';

const optionTypes = /Options\b|^(RangeSelection|ConfigClassDefinition)\b|^\{/;

/** Lists the functions, decorators and methods of API reports that take options, as `function` or `Owner.method`. */
export function functionsWithOptions(reports: readonly string[]): string[] {
  const names = reports.flatMap((report) => {
    const text = readFileSync(join(repositoryRoot, 'libs/client/api', report), 'utf8');
    const code = text.slice(text.indexOf('```ts') + '```ts'.length, text.lastIndexOf('```'));
    return ts.createSourceFile('api.d.ts', code, ts.ScriptTarget.Latest, true).statements.flatMap(namesIn);
  });
  return [...new Set(names)].sort();
}

function namesIn(statement: ts.Statement): string[] {
  if (ts.isFunctionDeclaration(statement)) return takesOptions(statement) ? [statement.name!.text] : [];
  if (ts.isClassDeclaration(statement) || ts.isInterfaceDeclaration(statement))
    return methodsIn(statement.name!.text, statement.members);
  if (!ts.isVariableStatement(statement)) return [];
  return statement.declarationList.declarations.flatMap(({ name, type }) => {
    if (type !== undefined && ts.isTypeLiteralNode(type)) return methodsIn(name.getText(), type.members);
    return takesOptions(type) ? [name.getText()] : [];
  });
}

function methodsIn(owner: string, members: readonly (ts.ClassElement | ts.TypeElement)[]): string[] {
  return members.flatMap((member) => {
    const signature =
      ts.isPropertySignature(member) || ts.isPropertyDeclaration(member) ? member.type : member;
    return member.name !== undefined && takesOptions(signature) ? [`${owner}.${member.name.getText()}`] : [];
  });
}

function takesOptions(node: ts.Node | undefined): boolean {
  return (
    node !== undefined &&
    ts.isFunctionLike(node) &&
    node.parameters.some(
      ({ name, type }) => name.getText() === 'options' || optionTypes.test(type?.getText() ?? ''),
    )
  );
}
