import ts from 'typescript';
import { expect, it } from 'vitest';
import { type First } from './first-value.js';
import { endpointOf, moduleImport, modulePath, nestFile } from './snippet.js';

const suggested: First = {
  name: '',
  env: 'dev',
  app: 'shop',
  namespace: 'billing',
  path: 'retry.max',
  value: '3',
};

/** The strict settings of a new Nest project. */
const options: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  strict: true,
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  noUnusedLocals: true,
  skipLibCheck: true,
  types: [],
};

/** Type-checks in-memory files against the SDK's declarations, and returns the errors of each file. */
function typeErrors(files: Readonly<Record<string, string>>): Record<string, string[]> {
  const folder = decodeURIComponent(new URL('.', import.meta.url).pathname);
  const textOf = (path: string): string | undefined => files[path.replace(folder, '')];
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => textOf(path) ?? ts.sys.readFile(path);
  host.fileExists = (path) => textOf(path) !== undefined || ts.sys.fileExists(path);
  host.directoryExists = () => true;
  const names = Object.keys(files);
  const program = ts.createProgram(
    names.map((name) => folder + name),
    options,
    host,
  );
  const errors = names.map((name): [string, string[]] => {
    const file = program.getSourceFile(folder + name);
    const found = [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)];
    return [name, found.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'))];
  });
  return Object.fromEntries(errors.filter(([, found]) => found.length > 0));
}

/** What a user enters, and the declaration that the snippet must contain. */
const examples: readonly (readonly [Partial<First>, string])[] = [
  [{}, '@IsNumber() readonly max!: number;'],
  [{ value: 'true' }, '@IsBoolean() readonly max!: boolean;'],
  [{ value: '200ms' }, '@IsString() readonly max!: string;'],
  [{ value: '1.10' }, '@IsString() readonly max!: string;'],
  [{ value: '["a"]' }, '@IsArray() readonly max!: unknown[];'],
  [{ value: '{"a":1}' }, '@IsObject() readonly max!: Record<string, unknown>;'],
  [{ value: 'null' }, '@IsOptional() readonly max!: unknown;'],
  [{ namespace: 'app', path: 'constructor' }, 'readonly _constructor!'],
  [{ namespace: 'conclave', path: '重试' }, 'readonly value!'],
  [{ namespace: 'inject', path: 'it\'s\\"`${x}`' }, 'readonly it_s_x!'],
  [{ namespace: '2fa.rules', path: 'hosts.0' }, 'readonly _0!'],
];

it.each(examples)('declares the type of %j', (entered, declaration) => {
  expect(nestFile('localhost:2379', { ...suggested, ...entered })).toContain(declaration);
});

it('compiles in a strict Nest project, for every kind of value and name', () => {
  const files = examples.flatMap(([entered], at): [string, string][] => {
    const first = { ...suggested, ...entered };
    const [, module = ''] = /\{ (\w+) \}/.exec(moduleImport(first)) ?? [];
    return [
      [`${at}/${modulePath(first)}`, nestFile(at === 0 ? undefined : 'localhost:2379', first)],
      [
        `${at}/src/app.module.ts`,
        `${moduleImport(first)}\nexport class AppModule { imports = [${module}]; }`,
      ],
    ];
  });
  // Proves that the check sees the SDK's types: the value is a number, not `any`.
  const planted = nestFile('localhost:2379', suggested).replace('value.max', 'value.max.length');
  expect(typeErrors({ ...Object.fromEntries(files), 'planted.ts': planted })).toEqual({
    'planted.ts': ["Property 'length' does not exist on type 'number'."],
  });
});

it.each([
  ['http://127.0.0.1:2379', '127.0.0.1:2379'],
  ['http://config.internal', 'config.internal:80'],
  ['https://config.internal', 'https://config.internal:443'],
  ['https://[::1]:2379', 'https://[::1]:2379'],
])('connects to the scheme and port of %s', (url, endpoint) => {
  expect(endpointOf(new URL(url))).toBe(endpoint);
});
