// Joins the built modules of a member into a few files, which bin/conclave prefers: node scripts/bundle-member.mjs
// Node takes about a millisecond to find, read and link a module, and a member has hundreds of them.
// `conclave config get` gets a bundle for the same reason.
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleFolder, currentBundle, currentGetBundle } from '../bin/member-bundle.mjs';
import { writeGetBundle } from './get-bundle.mjs';
import { latePackages, placedAt, writeMember } from './member-layout.mjs';
import { replaceFile } from './replace-file.mjs';

process.chdir(dirname(dirname(fileURLToPath(import.meta.url))));
const folder = resolve(bundleFolder);

if (currentGetBundle() === undefined) await writeGetBundle('.');

if (currentBundle() === undefined) {
  const { build } = await import('rolldown');
  const options = {
    platform: 'node',
    external: [...latePackages, 'msgpackr-extract'],
    tsconfig: false,
    plugins: [placedAt((file) => relative(folder, file))],
    checks: { eval: false },
  };
  const fileOf = (module) => resolve('apps/server/dist', `${module}.js`);
  // A member of `npm start` may be running from this folder, and loads some files late. So none may ever be missing.
  await writeMember(folder, fileOf, async (input, output) => {
    const built = await build({ ...options, input, output, write: false });
    for (const { fileName, code } of built.output) replaceFile(join(folder, fileName), code);
  });
}
