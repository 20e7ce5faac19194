// What the packages have in common: how their code is bundled, and how the package of an import is told.
import { isBuiltin } from 'node:module';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { packageFoldersOf } from './pack-sbom.mjs';

/** `@nestjs/common` of `@nestjs/common/enums`. */
export const packageOf = (specifier) =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

/**
 * Bundles entries with what they share in files of their own, so that each class exists once, however many entries are loaded.
 *
 * @param options.input name of each entry → source file
 * @param options.format `esm` (`.js`) or `cjs` (`.cjs`)
 * @param options.external what stays an import
 * @param options.alias package → the file that is bundled for it
 * @param options.plugins of rolldown, for what this bundle needs beside
 * @param options.keepsOrder modules run in the order of their imports, across files too: decorators of packages that are inside need what
 *   `reflect-metadata` adds. Not for what others bundle again: they leave out files whose only effect is to run others.
 * @param options.keepsRequire `require` stays as it is written, for bundlers of applications to follow. Not where packages of CommonJS are
 *   inside, which need one in ES modules.
 * @param options.layout output options of rolldown that replace the usual ones
 * @returns the packages that are still imported, loaded late ones included, and the folders of those whose code is inside
 */
export async function bundle({
  input,
  format,
  external,
  alias,
  plugins = [],
  keepsOrder = false,
  keepsRequire = false,
  dir,
  layout,
}) {
  const extension = format === 'esm' ? 'js' : 'cjs';
  const required = new Set();
  const observed = [requiredByPackages(required), ...plugins];
  const build = await rolldown({
    input,
    platform: 'node',
    external,
    resolve: { conditionNames: ['conclave-source', 'node'], alias },
    tsconfig: false,
    // As the tests transform the sources.
    transform: { target: 'node26', decorator: { legacy: true, emitDecoratorMetadata: true } },
    plugins: format === 'cjs' ? [...observed, plainRequire] : observed,
    onLog(level, log, handle) {
      if (level === 'warn' && !isOfPackage(log)) throw new Error(`bundling ${format}: ${log.message}`);
      if (level !== 'warn') handle(level, log);
    },
  });
  const { output } = await build.write({
    dir,
    format,
    exports: 'named',
    // Errors are named after their classes.
    keepNames: true,
    strictExecutionOrder: keepsOrder,
    sourcemap: true,
    // From somebody's node_modules there is no way to the sources; they are in the map.
    sourcemapPathTransform: (path) => path.replace(/^(?:\.\.\/)+/, 'conclave/'),
    polyfillRequire: !keepsRequire,
    entryFileNames: `[name].${extension}`,
    chunkFileNames: `[name]-[hash].${extension}`,
    ...layout,
  });
  await build.close();
  for (const { fileName } of output.filter(({ fileName }) => fileName.endsWith('.map'))) {
    withoutPackageSources(join(dir, fileName));
  }
  const chunks = output.filter((file) => file.type === 'chunk');
  const files = new Set(output.map(({ fileName }) => fileName));
  const imports = chunks.flatMap((file) => [...file.imports, ...file.dynamicImports]);
  const packages = imports
    .filter((name) => !files.has(name) && !isBuiltin(name) && !required.has(name))
    .map(packageOf);
  const modules = chunks.flatMap((file) => Object.keys(file.modules));
  return { imported: [...new Set(packages)].sort(), inside: packageFoldersOf(modules) };
}

/**
 * Collects what bundled packages load with `require`. It stays outside only if it is optional, such as a driver of TypeORM,
 * because the bundler warns of any other module that it cannot find.
 *
 * @param {Set<string>} names
 */
const requiredByPackages = (names) => ({
  name: 'required-by-packages',
  resolveId: {
    filter: { id: /^[\w@]/ },
    handler(id, importer, { kind }) {
      if (kind === 'require-call' && importer?.includes('node_modules/')) names.add(id);
    },
  },
});

/** Sources of other packages are most of a map, and are found where those packages are published. */
function withoutPackageSources(file) {
  const map = JSON.parse(readFileSync(file, 'utf8'));
  map.sourcesContent = map.sources.map((source, at) =>
    source.includes('node_modules/') ? null : map.sourcesContent[at],
  );
  writeFileSync(file, JSON.stringify(map));
}

/** `eval` in a package is its own matter; everything else that a bundler warns of is ours. */
const isOfPackage = ({ code, message }) => code === 'EVAL' && message.includes('node_modules/');

/** What loads optional packages late is `require` itself in CommonJS, as test runners and bundlers know it. */
const plainRequire = {
  name: 'plain-require',
  transform: {
    filter: { code: /createRequire\(import\.meta\.url\)/ },
    // Lines stay where they were.
    handler: (code) => ({ code: code.replaceAll('createRequire(import.meta.url)', 'require'), map: null }),
  },
};
