// Joins the built modules of a member into a few files, which bin/conclave prefers: node scripts/bundle-member.mjs
// Node takes about a millisecond to find, read and link a module, and a member has hundreds of them.
// Its config center and the commands of `conclave config` get bundles for the same reason.
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleFolder, currentBundle, currentConfigBundle, currentGetBundle } from '../bin/member-bundle.mjs';
import { writeCenterBundle } from './center-bundle.mjs';
import { writeConfigBundle, writeGetBundle } from './get-bundle.mjs';
import { latePackages, placedAt, writeMember } from './member-layout.mjs';
import { replaceFile } from './replace-file.mjs';

process.chdir(dirname(dirname(fileURLToPath(import.meta.url))));
const folder = resolve(bundleFolder);
const centerFolder = join(folder, 'center');

/** The supervisor starts the center's program from its own folder, so it is placed in the center's bundle. */
const placeOf = (file) =>
  relative(folder, basename(file) === 'center-supervisor.js' ? join(centerFolder, basename(file)) : file);

if (currentGetBundle() === undefined) await writeGetBundle('.');
if (currentConfigBundle() === undefined) await writeConfigBundle();

if (currentBundle() === undefined) {
  const { build } = await import('rolldown');
  const options = {
    platform: 'node',
    external: [...latePackages, 'msgpackr-extract'],
    tsconfig: false,
    plugins: [placedAt(placeOf)],
    checks: { eval: false },
  };
  const fileOf = (module) => resolve('apps/server/dist', `${module}.js`);
  const consoleFiles = placedAt((file) => relative(centerFolder, file), /[/\\]console-files\.js$/);
  await writeCenterBundle(centerFolder, consoleFiles);
  // A member of `npm start` may be running from this folder, and loads some files late. So none may ever be missing.
  await writeMember(folder, fileOf, async (input, output) => {
    const built = await build({ ...options, input, output, write: false });
    for (const { fileName, code } of built.output) replaceFile(join(folder, fileName), code);
  });
}
