import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPage } from '../../docs/markdown.js';
import { compile } from './compilers.js';

export type NestVersion = 10 | 11 | 12;

const nestPages = [
  'README.md',
  'docs/getting-started/quickstart.md',
  'docs/guides/nest.md',
  'docs/guides/locks.md',
  'docs/guides/elections.md',
  'docs/guides/jobs.md',
  'docs/guides/fencing.md',
  'docs/guides/releases.md',
];

/** The programs of these pages are ES modules. */
const modulePages = ['docs/guides/namespaces.md'];

const nodeNext = {
  module: 'nodenext',
  moduleResolution: 'nodenext',
  resolvePackageJsonExports: true,
  esModuleInterop: true,
  isolatedModules: true,
  target: 'ES2023',
};
/** What `nest new` writes, with the defaults of its TypeScript version. */
const generated = {
  10: { type: 'commonjs', compilerOptions: { module: 'commonjs', target: 'ES2021' } },
  11: {
    type: 'commonjs',
    compilerOptions: { ...nodeNext, strict: false, strictNullChecks: true, types: ['jest', 'node'] },
  },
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

/** Each page has its own folder. A comment in the first line of a sample is its file name. */
function writeSamples(folder: string, page: string): void {
  const own = join(folder, page.replaceAll(/\W/g, '-'));
  mkdirSync(own, { recursive: true });
  const text = readPage(page);
  const samples = [...text.matchAll(/^```ts(?: .*)?\n([^]*?)^```$/gm)];
  if (samples.length === 0) throw new Error(`${page} has no samples`);
  for (const [index, [, code]] of samples.entries()) {
    const [, name = `sample-${index + 1}.ts`] = /^\/\/ (\S+\.ts)\n/.exec(code) ?? [];
    writeFileSync(join(own, name), code);
  }
}

/**
 * Type-checks the samples that users copy into a Nest application. The project has all packages that they import.
 *
 * @param morePages pages that need further packages.
 */
export function sampleErrors(
  project: string,
  nest: NestVersion,
  compiler?: readonly string[],
  morePages: readonly string[] = [],
): string {
  const { type, compilerOptions } = generated[nest];
  const folder = join(project, 'samples');
  for (const page of type === 'module' ? [...nestPages, ...modulePages, ...morePages] : nestPages)
    writeSamples(folder, page);
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type }));
  return compile(folder, { compilerOptions: { ...always, ...compilerOptions } }, compiler);
}
