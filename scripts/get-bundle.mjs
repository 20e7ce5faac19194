// Bundles `conclave config get` into one CommonJS file, and the other `config` commands into another. Loading their
// modules one by one costs several times their work.
import { basename, join } from 'node:path';
import { configBundle, getBundle } from '../bin/member-bundle.mjs';
import { replaceFile } from './replace-file.mjs';
import { yamlAlias } from './yaml-alias.mjs';

/**
 * Needs the compiled CLI.
 * @param {string} root the checkout, or the folder of the package
 */
export function writeGetBundle(root) {
  return writeCommandBundle('apps/cli/dist/get-main.js', join(root, getBundle));
}

/** For a checkout. Only the import of an archive loads the ZIP reader, which stays in node_modules. */
export function writeConfigBundle() {
  return writeCommandBundle('apps/cli/dist/config-main.js', configBundle, [/^@zip\.js\//]);
}

/**
 * @param {string} input
 * @param {string} file
 * @param {RegExp[]} external
 */
async function writeCommandBundle(input, file, external = []) {
  const { build } = await import('rolldown');
  const { output } = await build({
    input,
    external,
    resolve: { alias: yamlAlias },
    platform: 'node',
    tsconfig: false,
    // The libraries' index files export everything, and the command needs little of it.
    treeshake: { moduleSideEffects: (id) => !/[/\\]libs[/\\][\w-]+[/\\]dist[/\\]/.test(id) },
    write: false,
    output: {
      format: 'cjs',
      strict: true,
      codeSplitting: false,
      keepNames: true,
      comments: false,
      entryFileNames: basename(file),
      sourcemap: true,
      sourcemapPathTransform: (path) => path.replace(/^(?:\.\.\/)+/, 'conclave/'),
    },
  });
  replaceFile(`${file}.map`, String(output[0].map));
  replaceFile(file, output[0].code);
}
