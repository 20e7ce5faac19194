// The lint rules of this project that Oxlint does not have. .oxlintrc.json loads this file as a plugin.

/**
 * @typedef {object} Context
 * @property {(problem: { node: unknown, message: string }) => void} report
 * @property {{ getDeclaredVariables(node: unknown): { name: string, references: { isValueReference: boolean }[] }[] }} sourceCode
 */

/** The body of a test, also of `it.each(…)(…)` and the like. */
const testBody =
  'CallExpression:matches([callee.name=/^(it|test)$/], [callee.object.name=/^(it|test)$/], [callee.callee.object.name=/^(it|test)$/], [callee.callee.object.callee.object.name=/^(it|test)$/]) > :function > BlockStatement';

const skipAdvice = 'Use `it.skipIf` or `skip()` from the test context.';

/** @type {Readonly<Record<string, string>>} the message for each selector */
const restrictions = {
  'PropertyDefinition > PrivateIdentifier': 'Write `private name`.',
  'MethodDefinition > PrivateIdentifier': 'Write `private name()`.',
  'ImportDeclaration[importKind="type"]:has(ImportSpecifier)': "Write `import { type Name } from '…'`.",
  ':matches(Program > VariableDeclaration, ExportNamedDeclaration > VariableDeclaration) > VariableDeclarator > Identifier.id[name=/^[A-Z][A-Z0-9_]+$/]':
    'Constants are written in camelCase.',
  [`${testBody} > IfStatement > :matches(ReturnStatement, BlockStatement:has(> ReturnStatement))`]: `An early return hides a skip. ${skipAdvice}`,
  'IfStatement[test.callee.name=/^(hasProgram|isInstalled)$/]:has(CallExpression[callee.name=/^(it|describe|expect)$/])': `This condition hides a skip. ${skipAdvice}`,
};

/** @param {Context} context */
function restrictSyntax(context) {
  return Object.fromEntries(
    Object.entries(restrictions).map(([selector, message]) => [
      selector,
      (/** @type {unknown} */ node) => context.report({ node, message }),
    ]),
  );
}

/**
 * Oxlint's own rule also reports classes that Nest injects, whose imports the decorator metadata needs.
 *
 * @param {Context} context
 */
function requireTypeImports(context) {
  /** @type {unknown[]} */
  const specifiers = [];
  let hasDecorator = false;
  return {
    'ImportDeclaration[importKind="value"] > ImportSpecifier[importKind="value"]': (
      /** @type {unknown} */ node,
    ) => specifiers.push(node),
    TSImportType: (/** @type {unknown} */ node) =>
      context.report({ node, message: 'Import this type at the top of the file.' }),
    Decorator: () => (hasDecorator = true),
    'Program:exit'() {
      for (const node of hasDecorator ? [] : specifiers) {
        const [{ name, references }] = context.sourceCode.getDeclaredVariables(node);
        if (references.length > 0 && !references.some(({ isValueReference }) => isValueReference))
          context.report({ node, message: `Write \`type ${name}\`, because only the type is used.` });
      }
    },
  };
}

export default {
  meta: { name: 'conclave' },
  rules: {
    'no-restricted-syntax': { create: restrictSyntax },
    'type-imports': { create: requireTypeImports },
  },
};
