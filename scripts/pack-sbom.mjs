// Builds a package's software bill of materials (SBOM). `npm sbom` cannot, because bundled code is not a dependency.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** @typedef {{ name: string, version: string, license?: string, optionalDependencies?: Record<string, string> }} Manifest */
/** @typedef {Manifest & { folder: string, author?: string | { name: string } }} BundledPackage */

/**
 * Returns the folders of the packages that contain these modules. A name is not enough, because a bundle can contain
 * two versions of a package.
 *
 * @param {readonly string[]} modules file paths, or IDs of virtual modules, which begin with a null character
 */
export function packageFoldersOf(modules) {
  const files = modules.filter((id) => !id.startsWith('\0'));
  return [...new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []))];
}

/**
 * Returns each name and version once, sorted by name.
 *
 * @param {readonly string[]} folders
 * @returns {BundledPackage[]}
 */
export function readPackages(folders) {
  const packages = folders.map((folder) => ({
    ...JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')),
    folder,
  }));
  const byId = new Map(packages.map((each) => [`${each.name} ${each.version}`, each]));
  return [...byId.keys()].sort().map((id) => byId.get(id));
}

/**
 * Returns a CycloneDX document. It has no timestamp, so that the same sources give the same tarball.
 *
 * @param {Manifest} manifest the published manifest, whose optional dependencies have exact versions
 * @param {readonly Manifest[]} bundled
 */
export function sbomOf(manifest, bundled) {
  const native = Object.entries(manifest.optionalDependencies ?? {}).map(([name, version]) => ({
    name,
    version,
  }));
  const component = componentOf(manifest);
  const components = [...bundled, ...native].map(componentOf);
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    serialNumber: `urn:uuid:${uuidOf(JSON.stringify([component, components]))}`,
    version: 1,
    metadata: { component },
    components,
    dependencies: [{ ref: component.purl, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(sbom, null, 2)}\n`;
}

/** @param {Manifest} manifest */
function componentOf({ name, version, license }) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const licenses = license === undefined ? undefined : [{ expression: license }];
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses };
}

/**
 * Derives a UUID of version 8 from the content.
 *
 * @param {string} content
 */
function uuidOf(content) {
  const hash = createHash('sha256').update(content).digest('hex');
  return hash.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}
