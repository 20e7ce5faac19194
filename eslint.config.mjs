import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import tseslint from 'typescript-eslint';

/** Untyped scripts are exempt by name, from ESLint and from the type checker alike. */
const untyped = JSON.parse(readFileSync(new URL('scripts/tsconfig.json', import.meta.url), 'utf8')).exclude;

/** The body of a test, also of `it.each(…)(…)` and the like. */
const testBody =
  'CallExpression:matches([callee.name=/^(it|test)$/], [callee.object.name=/^(it|test)$/], [callee.callee.object.name=/^(it|test)$/], [callee.callee.object.callee.object.name=/^(it|test)$/]) > :function > BlockStatement';

export default tseslint.config(
  {
    ignores: [
      '**/dist/**',
      '**/node_modules/**',
      '**/generated/**',
      ...untyped.map((path) => posix.join('scripts', path)),
      'vitest.config.ts',
      'apps/console/vite.config.ts',
    ],
  },
  ...tseslint.configs.recommended,
  {
    files: ['**/*.ts', '**/*.tsx', '**/*.mjs'],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-misused-promises': 'error',
      '@typescript-eslint/await-thenable': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
      'max-lines': ['error', { max: 400, skipBlankLines: true, skipComments: true }],
      eqeqeq: 'error',
      'no-restricted-syntax': [
        'error',
        { selector: 'PropertyDefinition > PrivateIdentifier', message: 'Write `private name`.' },
        { selector: 'MethodDefinition > PrivateIdentifier', message: 'Write `private name()`.' },
        {
          selector: 'ImportDeclaration[importKind="type"]:has(ImportSpecifier)',
          message: "Write `import { type Name } from '…'`.",
        },
        {
          selector:
            ':matches(Program > VariableDeclaration, ExportNamedDeclaration > VariableDeclaration) > VariableDeclarator > Identifier.id[name=/^[A-Z][A-Z0-9_]+$/]',
          message: 'Constants are written in camelCase.',
        },
        {
          selector: `${testBody} > IfStatement > :matches(ReturnStatement, BlockStatement:has(> ReturnStatement))`,
          message: 'An early return hides a skip. Use `it.skipIf` or `skip()` from the test context.',
        },
        {
          selector:
            'IfStatement[test.callee.name=/^(hasProgram|isInstalled)$/]:has(CallExpression[callee.name=/^(it|describe|expect)$/])',
          message: 'This condition hides a skip. Use `it.skipIf` or `skip()` from the test context.',
        },
      ],
      'no-console': 'error',
    },
  },
  {
    files: ['apps/server/src/**/*.ts', 'libs/*/src/**/*.ts'],
    ignores: ['**/*.spec.ts', '**/*.fixture.ts', '**/*.contract.ts'],
    rules: {
      'no-restricted-globals': [
        'error',
        {
          name: 'Buffer',
          message: "Import it from 'node:buffer': the global is a getter that is called every time.",
        },
      ],
    },
  },
  {
    files: ['**/*.spec.ts', 'test/**/*.ts'],
    rules: { 'max-lines-per-function': 'off' },
  },
  {
    files: ['scripts/**/*.{ts,mjs}', 'bin/*.mjs'],
    languageOptions: { parserOptions: { projectService: false, project: 'scripts/tsconfig.json' } },
    rules: { 'no-console': 'off' },
  },
  // These belong to no TypeScript project.
  { ...tseslint.configs.disableTypeChecked, files: ['**/*.mjs'], ignores: ['scripts/**', 'bin/*.mjs'] },
);
