import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Deletes a package's tarballs of other versions, so that `conclave-*.tgz` matches one version after an update.
 *
 * @param {string} folder
 * @param {string} name `client` or `server`
 * @param {string} current the file name to keep
 */
export function removeStaleTarballs(folder, name, current) {
  for (const file of readdirSync(folder)) {
    if (file !== current && file.startsWith(`conclave-${name}-`) && file.endsWith('.tgz'))
      rmSync(join(folder, file));
  }
}
