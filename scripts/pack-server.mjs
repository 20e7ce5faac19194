// Stages @conclave/server for publication: the program `conclave` and the member that runs inside another process. The
// entry point `./embed` is there as CommonJS too, since test runners that know only CommonJS start members as well.
// Everything is inside except the native libraries of LMDB and SQLite, which npm selects for the platform: what is installed is
// what was tested, for every Node that we name, and no install script runs.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { writeGetBundle } from './get-bundle.mjs';
import { latePackages, placedAt, writeMember } from './member-layout.mjs';
import { bundle } from './pack-bundle.mjs';
import { packDeclarations } from './pack-declarations.mjs';
import { bundleLauncher } from './pack-launcher.mjs';
import { writeMetadata } from './pack-metadata.mjs';
import { packageFoldersOf } from './pack-sbom.mjs';
import { processModules, threadModules } from './started-modules.mjs';
import { yamlAlias } from './yaml-alias.mjs';

const source = 'apps/server';
const cliSources = 'apps/cli/src';
const executable = 'bin/conclave';
const swaggerUi = 'node_modules/swagger-ui-dist';
const embedded = `${source}/src/embed.ts`;
/** They keep their paths, so that `conclave init` and the documented commands work as in a checkout. */
const deploymentFiles = [
  'docker/systemd',
  'docker/helm',
  'docker/compose.yaml',
  'docker/prometheus/alerts.yaml',
];
/** How the bundled launcher names the modules that it loads here. */
const builtModule = /"(?:\.\.\/)+apps\/(server|center|cli)\/dist\/([\w./-]+)\.js"/g;
/** How it names packages. */
const importedPackage = /import\("([a-z][\w-]*)"\)/g;

/** Stages the package in the folder. */
export async function stageServer(folder, repository) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, 'bin'), { recursive: true });
  const program = await bundleLauncher(executable);
  const dir = join(folder, 'dist');
  const bundles = [...(await bundleCommands(program, dir)), ...(await bundleMember(join(dir, 'member')))];
  const declared = packDeclarations({
    root: join(source, 'dist'),
    entries: ['embed.d.ts'],
    out: join(dir, 'types'),
  });
  const outside = [...bundles.flatMap(({ imported }) => imported), ...declared];
  if (outside.length > 0) throw new Error(`the server still imports ${outside.join(', ')}`);
  await writeGetBundle(folder);
  copySwaggerPages(join(dir, 'swagger-ui'));
  mkdirSync(join(dir, 'lmdb'));
  // By this name the packages with the built libraries are found.
  writeFileSync(join(dir, 'lmdb/package.json'), '{ "name": "lmdb" }\n');
  const manifest = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
  copyConsole(join(dir, 'console'), join(folder, '..', `conclave-client-${manifest.version}.tgz`));
  const moved = program
    .replace(builtModule, (_, app, path) => `'../dist/${commandEntry(app, path)}.js'`)
    .replace(importedPackage, (_, name) => `import('../dist/${name}.js')`);
  const [unpacked] = /\.\.\/(?:apps|libs)\/[^'"`]*/.exec(moved) ?? [];
  if (unpacked !== undefined) throw new Error(`${executable} loads ${unpacked}, which cannot be packed`);
  writeFileSync(join(folder, executable), moved, { mode: 0o755 });
  for (const path of deploymentFiles) cpSync(path, join(folder, path), { recursive: true });
  const consoleModules = JSON.parse(readFileSync('apps/console/dist/modules.json', 'utf8'));
  const inside = [...bundles.flatMap((each) => each.inside), ...packageFoldersOf(consoleModules), swaggerUi];
  writeMetadata(folder, { source, manifest: publishedManifest(manifest), inside, repository });
}

/** Bundles the embedded member, all commands but `server`, and the packages that a member loads late. */
async function bundleCommands(program, dir) {
  const commands = [...program.matchAll(builtModule)].map(([, app, path]) => [
    commandEntry(app, path),
    `apps/${app}/src/${path}.ts`,
  ]);
  const named = [...program.matchAll(importedPackage)].map(([, name]) => name);
  const packages = [...named, ...latePackages].map((name) => [entryOf(name), name]);
  const started = [
    ...[...threadModules(), ...processModules()].map(sourceOf),
    ...processModules(cliSources).map((module) => `${cliSources}/${module}.ts`),
  ];
  const input = { ...flat([embedded, ...started]), ...Object.fromEntries([...commands, ...packages]) };
  const options = {
    external: [/^node:/],
    alias: yamlAlias,
    plugins: [absentPackages, bundledPreloading, lmdbLibrary, swaggerPages, yamlParser('.')],
    dir,
    keepsOrder: true,
  };
  const yaml = { input: { yaml: 'yaml' }, dir, format: 'cjs' };
  return [
    await bundle({ ...options, input, format: 'esm' }),
    await bundle({ ...options, input: flat([embedded]), format: 'cjs' }),
    await bundle(yaml),
  ];
}

/** `conclave server` has a bundle of its own. Files that other commands use too would delay its start by 100 ms. */
function bundleMember(dir) {
  const paths = Object.fromEntries(latePackages.map((name) => [name, `../${entryOf(name)}.js`]));
  const plugins = [
    bundledPreloading,
    lmdbLibrary,
    placedAt((file) => `../${basename(file)}`),
    yamlParser('..'),
  ];
  // No test runner loads the threads, so they are transformed as ES modules are.
  const options = { external: [/^node:/, ...latePackages], plugins, dir, format: 'esm' };
  return writeMember(dir, sourceOf, async (input, output) => {
    const { imported, inside } = await bundle({ ...options, input, layout: { ...output, paths } });
    return { imported: imported.filter((name) => name !== '..'), inside };
  });
}

const sourceOf = (module) => `${source}/src/${module}.ts`;
/** Named after the whole path, so that commands in different folders can have the same file name. */
const commandEntry = (app, path) => `${app}-${path.replaceAll('/', '-')}`;
const entryOf = (name) => name.replace('@', '').replace('/', '-');

/** The parser of a configuration file is loaded on demand. It is a file in this folder of the package. */
const yamlParser = (folder) => ({
  name: 'yaml-parser',
  transform: {
    filter: { id: /\/options\/config-document\.ts$/ },
    handler(code) {
      const own = "createRequire(import.meta.url)('yaml')";
      if (!code.includes(own))
        throw new Error('the parser of configuration files is loaded in another way now');
      const file = `createRequire(new URL(import.meta.url))('${folder}/yaml.cjs')`;
      return { code: code.replace(own, file), map: null };
    },
  },
});

/** All in one folder, so that a worker is found beside whichever file starts it. */
function flat(modules) {
  const input = {};
  for (const path of modules) {
    const name = basename(path, '.ts');
    if ((input[name] ?? path) !== path) throw new Error(`two modules of the server are called ${name}`);
    input[name] = path;
  }
  return input;
}

/**
 * Nest looks for these and goes on without them. They are absent here for certain: in an application that has them they may be of
 * another version of Nest.
 */
const absentPackages = {
  name: 'absent-packages',
  resolveId: {
    filter: {
      id: /^(?:@nestjs\/(?:microservices|websockets|platform-express)|@fastify\/(?:multipart|view))(?:\/|$)/,
    },
    handler: (id) => `\0absent:${id}`,
  },
  load: {
    filter: { id: /^\0absent:/ },
    handler: (id) =>
      `throw new Error(${JSON.stringify(`${id.slice('\0absent:'.length)} is not part of the server`)});`,
  },
};

/** A package that Node.js finds by name belongs to the application next to the server, and would be loaded in vain. */
const bundledPreloading = {
  name: 'bundled-preloading',
  transform: {
    filter: { id: /\/start\/module-preloading\.ts$/ },
    handler(code) {
      const own = 'createRequire(import.meta.url).resolve(name)';
      if (!code.includes(own)) throw new Error('module-preloading.ts has changed; update bundledPreloading');
      return { code: code.replace(own, 'undefined'), map: null };
    },
  },
};

/** `lmdb` looks for its library from the folder of its package, which is `dist/lmdb` here. */
const lmdbLibrary = {
  name: 'lmdb-library',
  transform: {
    filter: { id: /\/node_modules\/lmdb\/native\.js$/ },
    handler(code) {
      const own = "dirname(fileURLToPath(import.meta.url)).replace(/dist$/, '')";
      if (!code.includes(own)) throw new Error('lmdb finds its library in another way now');
      return { code: code.replace(own, "join(dirname(fileURLToPath(import.meta.url)), 'lmdb')"), map: null };
    },
  },
};

/** The pages that show the API of the config center are files that it serves. */
const swaggerPages = {
  name: 'swagger-pages',
  transform: {
    filter: { id: /\/@nestjs\/swagger\/dist\/swagger-ui\/swagger-ui\.js$/ },
    handler(code) {
      const own = "require('swagger-ui-dist/absolute-path.js')()";
      if (!code.includes(own)) throw new Error('@nestjs/swagger finds its pages in another way now');
      const path = "fileURLToPath(new URL('./swagger-ui', import.meta.url))";
      return { code: `import { fileURLToPath } from 'node:url';${code.replace(own, path)}`, map: null };
    },
  },
};

function copySwaggerPages(folder) {
  mkdirSync(folder);
  const served =
    /^(?:swagger-ui(?:-bundle|-standalone-preset)?\.(?:js|css)(?:\.LICENSE\.txt)?|favicon-.*|LICENSE|NOTICE)$/;
  for (const file of readdirSync(swaggerUi).filter((name) => served.test(name) && name !== 'swagger-ui.js')) {
    cpSync(join(swaggerUi, file), join(folder, file));
  }
}

/** The console, with the SDK that it gives to those who want to read what it shows. */
function copyConsole(folder, sdk) {
  cpSync('apps/console/dist/site', folder, { recursive: true });
  cpSync(sdk, join(folder, 'client.tgz'));
}

function publishedManifest({ name, version, description, license, keywords, engines }) {
  // An installation from a Git URL runs the same bundle with the root's manifest.
  const { optionalDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  return {
    name,
    version,
    description,
    license,
    keywords,
    engines,
    type: 'module',
    bin: { conclave: executable },
    exports: {
      './embed': {
        import: { types: './dist/types/embed.d.ts', default: './dist/embed.js' },
        require: { types: './dist/types/embed.d.cts', default: './dist/embed.cjs' },
      },
      './package.json': './package.json',
    },
    typesVersions: { '*': { embed: ['./dist/types/embed.d.cts'] } },
    files: ['bin', 'dist', 'docker', 'LICENSE', 'README.md', 'THIRD-PARTY-NOTICES.md', 'sbom.cdx.json'],
    optionalDependencies,
  };
}
