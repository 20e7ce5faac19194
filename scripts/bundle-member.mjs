// Joins the built modules of a member into a few files, which bin/conclave prefers: node scripts/bundle-member.mjs
// Node takes about a millisecond to find, read and link a module, and a member has hundreds of them.
// `conclave config get` gets a bundle for the same reason.
import { rmSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleFolder, currentBundle, currentGetBundle } from '../bin/member-bundle.mjs';
import { writeGetBundle } from './get-bundle.mjs';
import { latePackages, placedAt, writeMember } from './member-layout.mjs';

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
  rmSync(folder, { recursive: true, force: true });
  await writeMember(folder, fileOf, (input, output) => build({ ...options, input, output }));
}
