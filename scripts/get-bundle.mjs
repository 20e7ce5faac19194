// Bundles `conclave config get` into one CommonJS file. Loading its modules one by one costs several times its work.
import { basename, join } from 'node:path';
import { getBundle } from '../bin/member-bundle.mjs';
import { replaceFile } from './replace-file.mjs';

/**
 * Needs the compiled CLI.
 * @param {string} root the checkout, or the folder of the package
 */
export async function writeGetBundle(root) {
  const { build } = await import('rolldown');
  const { output } = await build({
    input: 'apps/cli/dist/get-main.js',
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
      entryFileNames: basename(getBundle),
      sourcemap: true,
      sourcemapPathTransform: (path) => path.replace(/^(?:\.\.\/)+/, 'conclave/'),
    },
  });
  const file = join(root, getBundle);
  replaceFile(`${file}.map`, String(output[0].map));
  replaceFile(file, output[0].code);
}
