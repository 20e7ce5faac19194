// Writes the files that describe a package: its manifest, README, license, notices and SBOM.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packedReadme, repositoryFields } from './pack-links.mjs';
import { thirdPartyNotices } from './pack-notices.mjs';
import { readPackages, sbomOf } from './pack-sbom.mjs';

/**
 * @param {string} folder the staged package
 * @param {object} options
 * @param {string} options.source the package's folder in the repository
 * @param {import('./pack-sbom.mjs').Manifest} options.manifest
 * @param {readonly string[]} options.inside the folders of the bundled packages
 * @param {string | undefined} options.repository
 */
export function writeMetadata(folder, { source, manifest, inside, repository }) {
  const linked = { ...manifest, ...repositoryFields(source, repository) };
  const readme = readFileSync(join(source, 'README.md'), 'utf8');
  const bundled = readPackages(inside);
  cpSync('LICENSE', join(folder, 'LICENSE'));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(linked, null, 2)}\n`);
  writeFileSync(join(folder, 'README.md'), packedReadme(readme, manifest, repository));
  writeFileSync(join(folder, 'THIRD-PARTY-NOTICES.md'), thirdPartyNotices(bundled));
  writeFileSync(join(folder, 'sbom.cdx.json'), sbomOf(manifest, bundled));
}
