// Stages @conclave/client for publication: one source as ES modules and as CommonJS, with declarations for both, and the
// libraries of this repository inside, which are not published.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { bundle, packageOf } from './pack-bundle.mjs';
import { lateCron, stageCron } from './pack-cron.mjs';
import { packDeclarations } from './pack-declarations.mjs';
import { writeMetadata } from './pack-metadata.mjs';
import { separateRxjsImports } from './pack-rxjs.mjs';
import { yamlAlias } from './yaml-alias.mjs';

const source = 'libs/client';
/**
 * The YAML parser is inside. As a package of many files it takes longer to load than all the rest, and bundlers of
 * applications do not see a package that is loaded late by name.
 */
const alias = yamlAlias;

/** These await at their top level, so they exist only as ES modules. They export nothing. */
const programs = {
  register: join(source, 'src/preload/register.ts'),
  'conclave-check': join(source, 'src/preload/conclave-check.ts'),
};
/** Every start would parse the doc comments. Editors read them from the declarations, and debuggers from the source maps. */
const layout = { comments: { jsdoc: false } };
const requiredPreload =
  "throw new Error('@conclave/client/register must wait for the store, which require cannot do; use node --import, also for CommonJS');\n";

/** Stages the package in the folder. */
export async function stageClient(folder, repository) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const manifest = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
  const entries = entriesOf(manifest).filter(({ name }) => !Object.hasOwn(programs, name));
  const published = publishedManifest(manifest, [...entries, { name: 'register', path: 'register' }]);
  const declared = Object.keys(published.peerDependencies);
  const input = Object.fromEntries(
    entries.map(({ name, path }) => [name, join(source, 'src', `${path}.ts`)]),
  );
  const external = [/^node:/, ...declared.map((name) => new RegExp(`^${name}(?:/|$)`))];
  const dir = join(folder, 'dist');
  const inside = [...(await stageCron(source, dir, bundle))];
  for (const format of ['esm', 'cjs']) {
    const all = format === 'esm' ? { ...input, ...programs } : input;
    const plugins = format === 'esm' ? [lateCron, separateRxjsImports()] : [lateCron];
    const options = { input: all, format, external, alias, plugins, keepsRequire: true, dir, layout };
    inside.push(...(await bundle(options)).inside);
  }
  const imported = packDeclarations({
    root: join(source, 'dist'),
    entries: entries.map(({ path }) => `${path}.d.ts`),
    out: join(folder, 'dist/types'),
  });
  writeFileSync(join(folder, 'dist/register.cjs'), requiredPreload);
  for (const extension of ['ts', 'cts'])
    writeFileSync(join(folder, `dist/types/register.d.${extension}`), 'export {};\n');
  const undeclared = imported.filter(
    (name) => !name.startsWith('node:') && !declared.includes(packageOf(name)),
  );
  if (undeclared.length > 0)
    throw new Error(`the declarations import ${undeclared.join(', ')}, which nothing declares`);
  writeMetadata(folder, { source, manifest: published, inside, repository });
}

/** Each entry point: its name (`index` for `.`) and its module below `src`, without its ending. */
function entriesOf({ exports }) {
  return Object.entries(exports).map(([name, target]) => ({
    name: name === '.' ? 'index' : name.slice(2),
    path: posix.relative('src', target['conclave-source'].replace(/\.ts$/, '')),
  }));
}

function publishedManifest(manifest, entries) {
  const { name, version, description, license, keywords, engines, peerDependencies, peerDependenciesMeta } =
    manifest;
  const types = (path, extension) => `./dist/types/${path}.d.${extension}`;
  const targets = entries.map((entry) => [
    entry.name === 'index' ? '.' : `./${entry.name}`,
    {
      import: { types: types(entry.path, 'ts'), default: `./dist/${entry.name}.js` },
      require: { types: types(entry.path, 'cts'), default: `./dist/${entry.name}.cjs` },
    },
  ]);
  const others = entries.filter((entry) => entry.name !== 'index');
  return {
    name,
    version,
    description,
    license,
    keywords,
    engines,
    type: 'module',
    // Decorators register what they need when their entry point is loaded.
    sideEffects: others.map((entry) => `./dist/${entry.name}*`),
    bin: { 'conclave-check': 'dist/conclave-check.js' },
    main: './dist/index.cjs',
    module: './dist/index.js',
    types: types('index', 'cts'),
    // For `moduleResolution: node`, which does not read `exports`.
    typesVersions: {
      '*': Object.fromEntries(others.map((entry) => [entry.name, [types(entry.path, 'cts')]])),
    },
    exports: { ...Object.fromEntries(targets), './package.json': './package.json' },
    files: ['dist', 'LICENSE', 'README.md', 'THIRD-PARTY-NOTICES.md', 'sbom.cdx.json'],
    peerDependencies,
    peerDependenciesMeta,
  };
}
