// Puts the cron parser into the SDK's package, in a file that only the first scheduled job loads.
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';

/** Both module formats import this file. It is CommonJS, because every bundler follows a late `require` there. */
const loader = 'default-parser.cjs';
const loaderSource = "exports.defaultParser = () => require('./cron.cjs').CronTime;\n";

/** Makes the SDK's bundle import the loader instead of its source module, which loads the package by name. */
export const lateCron = {
  name: 'late-cron',
  resolveId: {
    filter: { id: /\/default-parser\.js$/ },
    handler: () => ({ id: `./${loader}`, external: true }),
  },
};

/**
 * Writes the parser and its loader. The package's entry point is left out: it requires `child_process`, which fails in
 * an application that is bundled as an ES module.
 *
 * @param {string} source the SDK's folder
 * @param {string} dir
 * @param {(options: object) => Promise<{ inside: string[] }>} bundle
 * @returns the folders of the packages whose code is inside.
 */
export async function stageCron(source, dir, bundle) {
  const cron = createRequire(resolve(source, 'package.json')).resolve('cron/dist/time.js');
  const { inside } = await bundle({
    input: { cron },
    format: 'cjs',
    external: [],
    dir,
    layout: { exports: 'auto' },
  });
  writeFileSync(join(dir, loader), loaderSource);
  return inside;
}
