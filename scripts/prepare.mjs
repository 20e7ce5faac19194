// Builds the packages in dist/packages without installing anything. npm runs this after `npm install` in a checkout,
// and twice when it installs the repository from a Git URL.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { buildServer, checkNodeVersion, finish, packServer, skipPrepare } from './build-steps.mjs';

if (process.env[skipPrepare] === '1') process.exit(0);
process.chdir(resolve(import.meta.dirname, '..'));
checkNodeVersion();
if (!existsSync('node_modules/typescript')) {
  console.error('Cannot build Conclave without its development dependencies. Run `npm ci --include=dev`.');
  process.exit(1);
}
await buildServer();
await finish(packServer());
