import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { center } from './center-directions.js';
import { readSources } from './source-tree.js';

/** `platform` has the mechanisms, and `application` starts the process and turns errors into responses. */
const features = readSources().filter(
  ({ path, isSpec }) => !isSpec && new RegExp(`^${center}/(?!platform/|application/)[\\w-]+/`).test(path),
);

const timers = /^(?:setTimer|setTimeout|setInterval|setImmediate)$/;
const rxjsTiming = /^(?:timer|interval|timeout|delay|delayWhen|retry|retryWhen|repeat|catchError|\w+Time)$/;
const sdkErrors = /^(?:isConclaveError|\w+Error)$/;
/** Their random values are never stored in the store or sent to a client. */
const unseededFiles = /(?:keyring-file|reader-logins)\.ts$/;

function nodesOf(root: ts.Node): ts.Node[] {
  const found = [root];
  for (const node of found) ts.forEachChild(node, (child) => void found.push(child));
  return found;
}

const parsedFeatures = features.map(({ path, ast }) => ({ path, ast, nodes: nodesOf(ast) }));

const methodOf = (node: ts.Node): string | undefined =>
  ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)
    ? node.expression.name.text
    : undefined;

function imports(node: ts.Node, from: RegExp, name: RegExp): boolean {
  if (!ts.isImportSpecifier(node)) return false;
  const { moduleSpecifier } = node.parent.parent.parent;
  return (
    from.test((moduleSpecifier as ts.StringLiteral).text) && name.test((node.propertyName ?? node.name).text)
  );
}

/** A loop over a collection does each thing once. Any other loop repeats if it handles errors, commits or counts attempts. */
function isRetryLoop(node: ts.Node): boolean {
  if (!ts.isForStatement(node) && !ts.isWhileStatement(node) && !ts.isDoStatement(node)) return false;
  return nodesOf(node).some(
    (each) =>
      ts.isCatchClause(each) ||
      methodOf(each) === 'catch' ||
      (methodOf(each) === 'commit' && (each as ts.CallExpression).arguments.length > 0) ||
      (ts.isIdentifier(each) && /attempt|retr(?:y|ies)|^tries/i.test(each.text)),
  );
}

/** Passing a message on is fine. Comparing or searching it is not. */
function matchesMessage(node: ts.Node): boolean {
  if (!ts.isPropertyAccessExpression(node) || node.name.text !== 'message') return false;
  const { parent } = node;
  if (ts.isBinaryExpression(parent)) return /^[!=]==$/.test(parent.operatorToken.getText());
  return /^(?:includes|startsWith|endsWith|match|search|indexOf|test|exec)$/.test(
    (ts.isPropertyAccessExpression(parent) ? parent.name.text : methodOf(parent)) ?? '',
  );
}

function writesDirectly(node: ts.Node): boolean {
  if (!ts.isCallExpression(node)) return false;
  if (/\bkv\s*\.(?:put|delete)\w*$/.test(node.expression.getText())) return true;
  return (
    methodOf(node) === 'do' && !node.arguments.every((each) => /\bop\.(?:get|range)\(/.test(each.getText()))
  );
}

/** An observer whose error handler ignores the error ends its subscription in silence. */
function dropsWatchError(node: ts.Node): boolean {
  if (!ts.isPropertyAssignment(node) || node.name.getText() !== 'error') return false;
  return /^\(\) => (?:undefined|null|\{\s*\})$/.test(node.initializer.getText());
}

const rules: Readonly<
  Record<string, readonly [isViolation: (node: ts.Node) => boolean, ...planted: string[]]>
> = {
  'has no retry loop; use StoreWriter.retry or a job': [
    isRetryLoop,
    'for (let attempt = 0; attempt < 5; attempt += 1) await work();',
    'for (;;) if (await writer.commit([same], [put])) break;',
    'while (isOpen) try { await work(); } catch {}',
    'do await work().catch(log); while (isOpen);',
  ],
  'has no timer; use a job, or `after` to limit a wait': [
    (node) =>
      (ts.isIdentifier(node) && timers.test(node.text)) ||
      imports(node, /^rxjs/, rxjsTiming) ||
      imports(node, /^node:timers/, /./),
    'clock.setTimer(1, work);',
    'setInterval(work, 1);',
    "import { retry as again } from 'rxjs';",
    "import { scheduler } from 'node:timers/promises';",
  ],
  'does not classify errors of the store; use store-errors.ts': [
    (node) =>
      imports(node, /^@conclave\/(?:client|grpc)$/, sdkErrors) ||
      (ts.isIdentifier(node) && node.text === 'retryable') ||
      (ts.isStringLiteral(node) && node.text === 'maybe-applied'),
    "import { isConclaveError } from '@conclave/client';",
    "import { MaybeAppliedError } from '@conclave/client';",
    'if (error.retryable) work();',
  ],
  'does not match the text of an error': [
    matchesMessage,
    "error.message.includes('exists');",
    '/not found/.test(error.message);',
    'error.message !== problem;',
  ],
  'writes only through StoreWriter': [
    writesDirectly,
    "this.client.kv.put('a', 'b');",
    "kv.txn().do(op.get('a'), op.delete('a')).commit();",
    'kv.txn().do(...operations).commit();',
  ],
  'takes its IDs, tokens and keys from CenterRandom': [
    (node) =>
      (imports(node, /^node:crypto$/, /^random/) && !unseededFiles.test(node.getSourceFile().fileName)) ||
      (ts.isPropertyAccessExpression(node) && node.getText() === 'Math.random'),
    "import { randomUUID } from 'node:crypto';",
    'const jitter = Math.random();',
  ],
  'drops no error of a watch; use a job': [dropsWatchError, 'rows$.subscribe({ error: () => undefined });'],
};

describe.each(Object.entries(rules))('a feature of the config center %s', (_, [isViolation, ...planted]) => {
  it('holds in every file', () => {
    expect(features.length).toBeGreaterThan(100);
    const violations = parsedFeatures.flatMap(({ path, ast, nodes }) =>
      nodes
        .filter(isViolation)
        .map((node) => `${path}:${ast.getLineAndCharacterOfPosition(node.getStart()).line + 1}`),
    );
    expect(violations).toEqual([]);
  });

  it.each(planted)('is violated by %s', (text) => {
    expect(nodesOf(ts.createSourceFile('a.ts', text, ts.ScriptTarget.ES2023, true)).some(isViolation)).toBe(
      true,
    );
  });
});

it('keeps verdicts and rollouts apart, and their evidence below both', () => {
  const importsOf = (folder: string, other: RegExp): readonly string[] =>
    features
      .filter(({ path }) => path.startsWith(`${center}/release/${folder}/`))
      .flatMap((file) => file.imports.filter((each) => other.test(each)));
  expect(importsOf('verdict', /release\/rollout\//)).toEqual([]);
  expect(importsOf('rollout', /release\/verdict\//)).toEqual([]);
  expect(importsOf('evidence', /release\/(?:rollout|verdict)\//)).toEqual([]);
});
