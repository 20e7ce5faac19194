// Brings a checkout into the state that everything else expects: dependencies as the lock file says, sources built.
// Needs nothing but Node and npm, so that it runs in a fresh clone; when nothing changed it takes about a second.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  buildAll,
  buildServer,
  bundleMember,
  checkNodeVersion,
  finish,
  skipPrepare,
} from './build-steps.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
process.chdir(root);

checkNodeVersion();

const lockHash = createHash('sha256').update(readFileSync('package-lock.json')).digest('hex');
const marker = join('node_modules', '.conclave-installed');
if (!existsSync(marker) || readFileSync(marker, 'utf8') !== lockHash) {
  console.log('Installing dependencies …');
  const args = ['ci', '--include=dev', '--no-audit', '--no-fund', '--loglevel=error'];
  const env = { ...process.env, [skipPrepare]: '1' };
  const { status, error } = spawnSync('npm', args, { stdio: 'inherit', env });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
  writeFileSync(marker, lockHash);
}
// CI reports the installation and the build as separate stages.
if (process.argv.includes('--install-only')) process.exit(0);
await (process.argv.includes('--server-only') ? buildServer() : buildAll());
await finish(bundleMember());
