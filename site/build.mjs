// Builds the site in dist/html, and fails if it has a dead link.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deadLinksIn } from './dead-links.mjs';
import { baseOf, movedPages, repositoryRoot, sitePathOf } from './pages.mjs';

/**
 * @param {string} command
 * @param {string[]} args
 */
function run(command, args) {
  const { status, error } = spawnSync(command, args, { stdio: 'inherit' });
  if (error) throw error;
  return status === 0;
}

/**
 * A larger young generation needs fewer collections.
 *
 * @param {string[]} args
 */
function runNode(...args) {
  return run(process.execPath, ['--max-semi-space-size=64', ...args]);
}

function install() {
  const lockHash = createHash('sha256').update(readFileSync('package-lock.json')).digest('hex');
  const marker = 'node_modules/.conclave-installed';
  if (existsSync(marker) && readFileSync(marker, 'utf8') === lockHash) return;
  const flags = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  if (!run('npm', ['ci', ...flags])) process.exit(1);
  writeFileSync(marker, lockHash);
}

/** VitePress resolves Vue from each page's folder, so the pages must be below this package. */
function copyPages() {
  const manual = readdirSync(join(repositoryRoot, 'docs'), { recursive: true, encoding: 'utf8' });
  for (const file of new Set([...manual.map((path) => `docs/${path}`), ...movedPages.keys()])) {
    const path = sitePathOf(file);
    if (path === undefined) continue;
    cpSync(join(repositoryRoot, file), join('dist/pages', path.endsWith('.md') ? '' : 'public', path));
  }
}

process.chdir(import.meta.dirname);
install();
rmSync('dist', { recursive: true, force: true });
copyPages();
if (!runNode('node_modules/vitepress/bin/vitepress.js', 'build')) process.exit(1);
const isReferenceValid = runNode('sdk-reference.mjs');
const deadLinks = deadLinksIn('dist/html', baseOf(process.env));
for (const link of deadLinks) console.error(`Failed: dead link in ${link}`);
if (!isReferenceValid) console.error('Failed: the SDK reference has the errors or dead links above');
if (!isReferenceValid || deadLinks.length > 0) process.exit(1);
console.log('Built site/dist/html without a dead link. To view it, run `npm run site:preview`.');
