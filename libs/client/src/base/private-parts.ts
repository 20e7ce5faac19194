// Checks the undocumented parts of Node.js and of other packages on which the SDK depends. Any version can change them.
// docs/reference/process-changes.md lists them.
import { existsSync, readFileSync } from 'node:fs';
import { Module } from 'node:module';
import { join } from 'node:path';
import { InvalidArgumentError } from './errors.js';
import { sdkVersion } from './sdk-version.js';

/** The owner of the runtime's parts. Any other owner is the name of a package. */
export const nodeJs = 'Node.js';

interface Manifest {
  readonly version: string;
}

const warned = new Set<string>();

/** The names that the subject neither has nor inherits. It calls no getter. */
export function missingMembers(subject: unknown, ...names: readonly string[]): readonly string[] {
  return names.filter((name) => !(name in Object(subject)));
}

/**
 * Use it for the parts without which locks, elections, jobs or values would be wrong.
 *
 * @param consequence completes "…, so".
 * @throws InvalidArgumentError if a part is missing.
 */
export function requirePrivateParts(owner: string, missing: readonly string[], consequence: string): void {
  if (missing.length > 0) throw new InvalidArgumentError(describe(owner, missing, consequence));
}

/**
 * Use it for the parts without which the SDK continues. Returns false if one is missing, and warns once for each process.
 *
 * @param consequence completes "…, so".
 */
export function checkPrivateParts(owner: string, missing: readonly string[], consequence: string): boolean {
  if (missing.length === 0) return true;
  const key = `${owner} ${missing.join()} ${consequence}`;
  if (warned.has(key)) return false;
  warned.add(key);
  process.emitWarning(describe(owner, missing, consequence), {
    type: 'ConclaveWarning',
    code: 'private-part-changed',
  });
  return false;
}

function describe(owner: string, missing: readonly string[], consequence: string): string {
  return (
    `@conclave/client ${sdkVersion} cannot use ${missing.join(', ')} in ${owner} ${versionOf(owner)}, so ${consequence}; ` +
    `upgrade @conclave/client, or return to the previous version of ${owner}`
  );
}

/** Many packages do not export their package.json, and a bundle may have none. */
function versionOf(owner: string): string {
  if (owner === nodeJs) return process.versions.node;
  for (const origin of [import.meta.url, join(process.cwd(), 'package.json')]) {
    try {
      const folders = Module.createRequire(origin).resolve.paths(owner) ?? [];
      const manifest = folders.map((folder) => join(folder, owner, 'package.json')).find(existsSync);
      if (manifest !== undefined) return (JSON.parse(readFileSync(manifest, 'utf8')) as Manifest).version;
    } catch {
      // The message is still useful without the version.
    }
  }
  return '(unknown version)';
}
