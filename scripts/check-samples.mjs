// Type-checks the samples of the pages that users copy into an application of Nest:
//   node scripts/check-samples.mjs <project> <major version of Nest>
// The project has all packages that they import, and is compiled with the options that `nest new` of that version writes.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const nestPages = [
  'README.md',
  'docs/getting-started/nest-quickstart.md',
  'docs/guides/nest.md',
  'docs/guides/nest-locks.md',
  'docs/guides/jobs.md',
  'docs/guides/fencing.md',
  'docs/guides/config-center.md',
];

/** The programs of these pages are ES modules. */
const modulePages = [
  'docs/guides/sdk.md',
  'docs/reference/sdk-behavior.md',
  'docs/guides/locks.md',
  'docs/reference/locks.md',
];

/** Pages with further files of the same program. */
const continuations = new Map([['docs/guides/fencing.md', 'docs/reference/sql-fencing.md']]);

const nodeNext = {
  module: 'nodenext',
  moduleResolution: 'nodenext',
  resolvePackageJsonExports: true,
  esModuleInterop: true,
  isolatedModules: true,
  target: 'ES2023',
};
const generated = {
  10: { type: 'commonjs', compilerOptions: { module: 'commonjs', target: 'ES2021' } },
  11: { type: 'commonjs', compilerOptions: { ...nodeNext, strictNullChecks: true } },
  12: {
    type: 'module',
    compilerOptions: {
      ...nodeNext,
      strict: true,
      strictPropertyInitialization: false,
      types: ['vitest/globals', 'node'],
    },
  },
};
const always = {
  declaration: true,
  emitDecoratorMetadata: true,
  experimentalDecorators: true,
  allowSyntheticDefaultImports: true,
  skipLibCheck: true,
  noEmit: true,
};

/** A sample is called as its first line says. */
function nameOf(code, at) {
  const [, name = `sample-${at}.ts`] = /^\/\/ (\S+\.ts)\n/.exec(code) ?? [];
  return name;
}

/** Each page has a folder of its own. */
function writeSamples(folder, pages) {
  for (const page of pages) {
    const own = join(folder, page.replaceAll(/\W/g, '-'));
    mkdirSync(own, { recursive: true });
    const text = [page, continuations.get(page) ?? []]
      .flat()
      .map((path) => readFileSync(join(root, path), 'utf8'));
    const samples = [...text.join('').matchAll(/^```ts\n([^]*?)^```$/gm)];
    if (samples.length === 0) throw new Error(`${page} has no samples`);
    for (const [at, [, code]] of samples.entries()) writeFileSync(join(own, nameOf(code, at + 1)), code);
  }
}

const [project, major] = process.argv.slice(2);
const { type, compilerOptions } = generated[major];
const folder = join(project, 'samples');
writeSamples(folder, type === 'module' ? [...nestPages, ...modulePages] : nestPages);
writeFileSync(join(folder, 'package.json'), JSON.stringify({ type }));
writeFileSync(
  join(folder, 'tsconfig.json'),
  JSON.stringify({ compilerOptions: { ...always, ...compilerOptions }, include: ['**/*.ts'] }),
);
const compiler = join(project, 'node_modules/typescript/bin/tsc');
const { status } = spawnSync(process.execPath, [compiler, '-p', folder], { stdio: 'inherit' });
process.exitCode = status ?? 1;
