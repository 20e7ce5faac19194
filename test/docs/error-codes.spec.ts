import { join } from 'node:path';
import { failureStatus } from '@conclave/center-api';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { readTexts } from '../architecture/property-codes.js';
import { repositoryRoot } from '../members/member-process.js';
import { readPage } from './markdown.js';

const page = readPage('docs/reference/error-codes.md');
const texts = readTexts();
const errors = join(repositoryRoot, 'libs/client/src/base/errors.ts');
const host = join(repositoryRoot, 'libs/client/src/base/host.ts');
const failure = join(repositoryRoot, 'libs/center-api/src/failure.ts');
const program = ts.createProgram([errors, host, failure], {
  module: ts.ModuleKind.NodeNext,
  noLib: true,
  types: [],
});
const checker = program.getTypeChecker();

/** The codes exist only as union types, so the compiler has to list them. Object types supply their `code`. */
function declaredCodes(file: string, name: string): string[] {
  const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
  const declared = checker.getDeclaredTypeOfSymbol(checker.tryGetMemberInModuleExports(name, module)!);
  const code = declared.getProperty('code');
  const type = code === undefined ? declared : checker.getTypeOfSymbol(code);
  return literalsOf(type);
}

function literalsOf(type: ts.Type): string[] {
  return (type.isUnion() ? type.types : [type]).map((each) => (each as ts.StringLiteralType).value).sort();
}

/** The possible codes and reasons of each `new CenterError({ code, reason })` in the config center. */
function thrownErrors(): { codes: string[]; reasons: string[] }[] {
  // The center shares the check of an edit's condition with the console.
  const runsInCenter = /^apps\/center\/.*(?<!\.spec)\.ts$|^libs\/center-api\/src\/edit-condition\.ts$/;
  const files = texts
    .filter(({ path, text }) => runsInCenter.test(path) && /new CenterError\([^;]*reason/.test(text))
    .map(({ path }) => join(repositoryRoot, path));
  const center = ts.createProgram(files, { noLib: true, noResolve: true, types: [] });
  const types = center.getTypeChecker();
  const valuesOf = ({ properties }: ts.ObjectLiteralExpression, name: string): string[] =>
    properties
      .filter((each) => each.name?.getText() === name)
      .map((each) => (ts.isPropertyAssignment(each) ? each.initializer : each))
      .flatMap((value) => literalsOf(types.getTypeAtLocation(value)));
  const nodesIn = (node: ts.Node): ts.Node[] => [node, ...node.getChildren().flatMap(nodesIn)];
  return center
    .getSourceFiles()
    .flatMap(nodesIn)
    .filter(ts.isObjectLiteralExpression)
    .filter(({ parent }) => ts.isNewExpression(parent) && parent.expression.getText() === 'CenterError')
    .map((each) => ({ codes: valuesOf(each, 'code'), reasons: valuesOf(each, 'reason') }));
}

function documentedCodes(heading: string): string[] {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  return [...(section?.match(/(?<=^\| `)[^`]+/gm) ?? [])].sort();
}

it.each([
  ['SDK errors', errors, 'ErrorCode'],
  ['Loss reasons', errors, 'LossReason'],
  ['TLS problems', errors, 'TlsProblem'],
  ['SDK warnings', host, 'ClientWarning'],
  ['Config center API', failure, 'FailureCode'],
  ['Config center reasons', failure, 'FailureReason'],
])('documents exactly the declared codes: %s', (heading, file, name) => {
  expect(documentedCodes(heading)).toEqual(declaredCodes(file, name));
});

it('documents the HTTP status of each config center error', () => {
  for (const [code, status] of Object.entries(failureStatus))
    expect(page).toContain(`| \`${code}\` | ${status} |`);
});

it('documents the codes that the config center sends with each reason', () => {
  const thrown = thrownErrors();
  const setByClient = ['unsupported', 'not-a-center'];
  for (const reason of declaredCodes(failure, 'FailureReason').filter(
    (each) => !setByClient.includes(each),
  )) {
    const codes = new Set(thrown.flatMap((each) => (each.reasons.includes(reason) ? each.codes : [])));
    expect(page).toContain(`| \`${reason}\` | \`${[...codes].sort().join('`, `')}\` |`);
  }
});

it('documents exactly the exit codes of the CLI and the server', () => {
  const cli = readPage('apps/cli/src/exit-codes.ts').match(/(?<=^ {2}\w+: )\d+/gm) ?? [];
  const server = texts
    .filter(({ path }) => /^apps\/(server|center)\//.test(path))
    .flatMap(({ text }) => text.match(/(?<=^const exit[A-Z]\w* = )\d+(?=;)/gm) ?? []);
  const sigkill = '137';
  expect(documentedCodes('Exit codes')).toEqual([...new Set([...cli, ...server, sigkill])].sort());
});
