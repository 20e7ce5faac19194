// Skips a build step while its sources are unchanged. It compares content, because a checkout changes file times.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Build output, dependencies, hidden files and specs do not affect what is built. */
const ignored = /^(?:dist|node_modules|\..*|.*\.spec\.tsx?)$/;

/**
 * @param {string} path a file or a folder
 * @returns {string[]}
 */
function filesOf(path) {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => !ignored.test(name));
  return names.sort().flatMap((name) => filesOf(join(path, name)));
}

/**
 * @typedef {object} Step
 * @property {readonly string[]} sources files and folders
 * @property {string} output a file that the step writes
 * @property {string} stamp the file that stores the hash of the sources after a successful build
 */

/**
 * @param {Step} step
 * @param {() => Promise<void>} build
 */
export async function buildIfChanged({ sources, output, stamp }, build) {
  const hash = createHash('sha256');
  for (const file of sources.flatMap(filesOf)) hash.update(`${file}\0`).update(readFileSync(file));
  const digest = hash.digest('hex');
  if (existsSync(output) && existsSync(stamp) && readFileSync(stamp, 'utf8') === digest) return;
  // An interrupted build must not pass for the earlier one when the sources change back.
  rmSync(stamp, { force: true });
  await build();
  writeFileSync(stamp, digest);
}
