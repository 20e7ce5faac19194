import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { publint } from 'publint';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { linkFolder } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';
import { compile, compilerOf, nativeCompiler } from './compilers.js';
import { type Manifest, packageNames, PackedPackages } from './packed-packages.js';

let packed: PackedPackages;

beforeAll(() => {
  packed = PackedPackages.create();
});

afterAll(() => packed.remove());

function tool(script: string, ...args: readonly string[]) {
  const words = ['--max-semi-space-size=64', join(repositoryRoot, script), ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
  });
  return { status, text: `${stdout}${stderr}` };
}

describe.each(packageNames)('@conclave/%s', (name) => {
  let files: ReadonlyMap<string, string>;

  beforeAll(() => void (files = packed.files(name)));

  it('is a package as Node and bundlers expect it', async () => {
    const { messages } = await publint({ pkgDir: packed.folder(name), pack: false, strict: true });
    expect(messages).toEqual([]);
  });

  it('has no install script, and no dependency that could send telemetry', () => {
    const { scripts, dependencies } = packed.manifest(name);
    expect({ ...scripts, ...dependencies }).toEqual({});
    const reporting = [...files].filter(([, text]) => text.includes('scarf.sh'));
    expect(reporting.map(([path]) => path)).toEqual([]);
  });

  it('has the right types for every way to resolve them, in both formats', () => {
    const checked = tool(
      'node_modules/@arethetypeswrong/cli/dist/index.js',
      packed.tarball(name),
      '--no-color',
    );
    expect(checked, checked.text).toMatchObject({ status: 0 });
    expect(checked.text).toContain('No problems found');
  });

  it('leads nowhere outside of itself and of what it declares', () => {
    const { dependencies, peerDependencies } = packed.manifest(name);
    const declared = new Set(
      Object.keys({ ...dependencies, ...peerDependencies, [`@conclave/${name}`]: '' }),
    );
    const violations = [...files]
      // The console's files are left out. They run in a browser, and show examples of imports as text.
      .filter(([path]) => /\.[cm]?[jt]s$|^bin\//.test(path) && !path.startsWith('dist/console/'))
      .flatMap(([path, text]) =>
        specifiersOf(text)
          .filter((specifier) => !isReached(specifier, path, files, declared))
          .map((specifier) => `${path} imports ${specifier}`),
      );
    expect(violations).toEqual([]);
  });

  it('names no path of the repository', () => {
    const paths = [repositoryRoot, 'conclave-source'];
    const inCode = [...files].filter(([path]) => !path.endsWith('.map'));
    const found = inCode.flatMap(([file, text]) =>
      paths.filter((path) => text.includes(path)).map((path) => `${file} contains ${path}`),
    );
    expect(found).toEqual([]);
  });

  it('has a source map with the sources beside every file of code', () => {
    // Code that the bundler itself has added has no source.
    const isOurs = (text: string): boolean => /^\/\/ (?:libs|apps)\//m.test(text);
    const code = [...files].flatMap(([path, text]) =>
      /^dist\/.*\.c?js$/.test(path) && isOurs(text) ? [path] : [],
    );
    expect(code.length).toBeGreaterThan(1);
    for (const path of code) {
      const map = JSON.parse(files.get(`${path}.map`) ?? '{}') as {
        sources?: readonly string[];
        sourcesContent?: readonly (string | null)[];
      };
      expect(map.sources?.length, path).toBeGreaterThan(0);
      expect(map.sources?.filter((source) => source.includes('..'))).toEqual([]);
      const without = map.sources?.filter((_, at) => typeof map.sourcesContent?.[at] !== 'string');
      expect(without?.filter((source) => !source.includes('node_modules/'))).toEqual([]);
    }
  });

  it('lists every bundled version of a package in its SBOM and notices', () => {
    const inMaps = [...files]
      .filter(([path]) => path.endsWith('.map'))
      .flatMap(([, text]) => (JSON.parse(text) as { sources: string[] }).sources)
      .flatMap((source) => /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(source) ?? []);
    expect(inMaps).toContain('node_modules/yaml/');
    // The browser's code has no source maps.
    const inBrowser = name === 'server' ? ['node_modules/react-dom', 'node_modules/swagger-ui-dist'] : [];
    const { components } = JSON.parse(files.get('sbom.cdx.json')!) as { components: { purl: string }[] };
    const listed = components.map(({ purl }) => decodeURIComponent(purl));
    for (const folder of new Set([...inMaps, ...inBrowser])) {
      const bundled = JSON.parse(readFileSync(join(repositoryRoot, folder, 'package.json'), 'utf8'));
      expect(listed).toContain(`pkg:npm/${bundled.name}@${bundled.version}`);
      expect(files.get('THIRD-PARTY-NOTICES.md')).toContain(`## ${bundled.name} ${bundled.version} `);
    }
    expect(listed).toEqual([...new Set(listed)]);
  });

  it('carries its licence, its notices and a description', () => {
    expect(files.get('LICENSE')).toContain('Apache License');
    expect(files.get('THIRD-PARTY-NOTICES.md')).toContain('Google Inc.');
    expect(files.get('README.md')).toMatch(new RegExp(`^# @conclave/${name}\n`));
    expect(files.get('README.md')).not.toMatch(/\.spec\.ts/);
    expect(files.get('README.md')).not.toContain('](../');
  });
});

describe('@conclave/server', () => {
  const manifestAt = (folder: string): Manifest =>
    JSON.parse(readFileSync(join(repositoryRoot, folder, 'package.json'), 'utf8')) as Manifest;

  it('depends only on the native libraries that it was tested with', () => {
    const { dependencies, peerDependencies, optionalDependencies } = packed.manifest('server');
    expect({ ...dependencies, ...peerDependencies }).toEqual({});
    expect(Object.keys(optionalDependencies ?? {})).toContain('@lmdb/lmdb-linux-x64');
    expect(optionalDependencies).toEqual({
      ...manifestAt('node_modules/lmdb').optionalDependencies,
      libsql: manifestAt('node_modules/libsql').version,
    });
  });

  it('is all that an installation from a Git URL contains', () => {
    const { files, bin, dependencies } = manifestAt('.');
    expect(files).toEqual(['dist/packages/server']);
    expect(bin).toEqual({ conclave: `dist/packages/server/${packed.manifest('server').bin?.['conclave']}` });
    expect(dependencies, 'bundled packages belong in devDependencies').toBeUndefined();
  });
});

describe('@conclave/client', () => {
  it('forces no framework on those who use none', () => {
    const { peerDependencies, peerDependenciesMeta } = packed.manifest('client');
    const forced = Object.keys(peerDependencies ?? {}).filter(
      (name) => !peerDependenciesMeta?.[name]?.optional,
    );
    expect(forced).toEqual(['rxjs']);
  });

  it('has the API that its report says', () => {
    // The script adds a node_modules to this folder, which the members of other specs must not find.
    const out = packed.emptyFolder('api');
    linkFolder(packed.folder('client'), join(out, 'client'));
    const checked = tool('scripts/api-report.mjs', '--check', `--out=${out}`);
    expect(checked, checked.text).toMatchObject({ status: 0 });
  });

  const program = `
    import { createClient, configClass, type ConfigRef, isConclaveError, type LockHandle } from '@conclave/client';
    const client = createClient({ endpoints: ['127.0.0.1:2379'] });
    export const token: Promise<bigint> = client.locks.mutex('m').run((handle: LockHandle) => Promise.resolve(handle.token));
    class Values { readonly limit: number = 1; }
    const Billing = configClass<Values>({ name: 'Billing', namespace: 'billing', validate: () => ({ value: new Values() }) });
    export const limit: Promise<number> = client.config.ref(Billing).then((ref: ConfigRef<Values>) => ref.value.limit);
    // @ts-expect-error revisions are bigint
    export const revision: Promise<number> = client.kv.put('a', 'b').then((result) => result.revision);
    export const isOurs = (error: unknown): string => (isConclaveError(error) ? error.code : 'other');
  `;

  const strict = {
    strict: true,
    target: 'ES2022',
    lib: ['ES2022'],
    types: ['node'],
    skipDefaultLibCheck: true,
  };
  const node10 = { module: 'commonjs', moduleResolution: 'node10', ignoreDeprecations: '6.0' };

  it.each([
    ['ES modules', 'user.mts', { module: 'nodenext' }, nativeCompiler],
    ['CommonJS', 'user.cts', { module: 'node16' }, nativeCompiler],
    ['the resolution of old Nest projects', 'user.ts', node10, compilerOf(repositoryRoot)],
  ])('type-checks under strict, declarations included: %s', (_, file, options, compiler) => {
    const folder = mkdtempSync(join(packed.project, 'user-'));
    writeFileSync(join(folder, file), program);
    expect(compile(folder, { compilerOptions: { ...strict, ...options } }, compiler)).toBe('');
  });
});

/** The modules that a file imports or requires, in any form that a bundler would follow. */
function specifiersOf(text: string): string[] {
  // Comments are removed, because they contain examples of imports.
  // The scanner would also mistake the flag checks' method `require` for an import.
  const code = text.replace(/^\s*\*.*$|\bcheck\.require\b/gm, '');
  const { importedFiles } = ts.preProcessFile(code, true, true);
  // Packages for several module formats contain AMD code, in which `exports` is not a file.
  return importedFiles.map(({ fileName }) => fileName).filter((name) => name !== 'exports');
}

/**
 * True when a file is used. Declarations only describe the bundled code, so only those of published modules
 * are needed.
 */
function isReached(
  specifier: string,
  from: string,
  files: ReadonlyMap<string, string>,
  declared: ReadonlySet<string>,
): boolean {
  if (isBuiltin(specifier)) return true;
  if (!specifier.startsWith('.')) {
    return declared.has(
      specifier
        .split('/')
        .slice(0, specifier.startsWith('@') ? 2 : 1)
        .join('/'),
    );
  }
  const target = join(dirname(from), specifier);
  if (!/\.d\.c?ts$/.test(from)) return files.has(target);
  const isCommonJs = from.endsWith('.d.cts');
  return files.has(isCommonJs ? target.replace(/\.cjs$/, '.d.cts') : target.replace(/\.js$/, '.d.ts'));
}
