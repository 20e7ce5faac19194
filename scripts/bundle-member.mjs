// Joins the built modules of a member into a few files, which bin/conclave prefers: node scripts/bundle-member.mjs
// Node takes about a millisecond to find, read and link a module, and a member has hundreds of them.
import { rmSync, writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleFolder, bundleStamp, currentBundle } from '../bin/member-bundle.mjs';
import { threadModules } from './started-modules.mjs';

process.chdir(dirname(dirname(fileURLToPath(import.meta.url))));
const folder = resolve(bundleFolder);

/** A start needs none of these packages. They stay files, so that a member can load them in pieces. */
const latePackages =
  /^(?:@nestjs\/|@peculiar\/|(?:fastify|rxjs|reflect-metadata|prom-client|msgpackr-extract)(?:\/|$))/;

/** These modules look for files beside themselves: LMDB's library, and the program of the config center. */
const ownPlaces = {
  name: 'own-places',
  transform: {
    filter: { id: /[/\\](?:lmdb[/\\]native|center-supervisor)\.js$/ },
    handler(code, id) {
      const place = `new URL(${JSON.stringify(relative(folder, id))}, import.meta.url).href`;
      return { code: code.replaceAll('import.meta.url', place), map: null };
    },
  },
};

async function bundle(module, output) {
  const { build } = await import('rolldown');
  await build({
    input: resolve('apps/server/dist', `${module}.js`),
    platform: 'node',
    external: [latePackages],
    tsconfig: false,
    plugins: [ownPlaces],
    checks: { eval: false },
    // Errors are named after their classes, and profiles show the names of functions.
    output: { dir: folder, keepNames: true, comments: false, ...output },
  });
}

if (currentBundle() === undefined) {
  rmSync(folder, { recursive: true, force: true });
  await bundle('main', {
    format: 'esm',
    // A running member loads some files late. Their names and exports stay the same in the next build.
    minifyInternalExports: false,
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name].mjs',
    // This package calls `eval`, so V8 takes no variable of its file for constant.
    codeSplitting: { groups: [{ name: 'ordered-binary', test: /ordered-binary/ }] },
  });
  // A thread of one CommonJS file starts without Node's loader of ES modules.
  for (const module of threadModules()) await bundle(module, { format: 'cjs', strict: true });
  writeFileSync(bundleStamp, '{ "type": "commonjs" }\n');
}
