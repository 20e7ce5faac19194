import { isIPv6 } from 'node:net';
import { isSignedBy, readCertificates } from './certificate-writer.js';
import { type ClusterFolder } from './cluster-folder.js';
import { type ClusterManifest, formatManifest, manifestFile, validateManifest } from './cluster-manifest.js';
import { localHosts, tlsFolders } from './cluster-setup.js';
import { createHelmFiles } from './helm-files.js';
import { InitError } from './init-error.js';
import { manifestOfMembers, manifestOfSecrets, secretsFile } from './installed-settings.js';
import { parseMembers } from './member-address.js';
import { systemdFiles } from './member-files.js';
import { type MemberFolders, syncMemberList } from './member-list.js';

/** Rebuilds a lost cluster folder from copies of what the members have. They have no key of the CA or of root. */
export function rebuildFolder(folder: ClusterFolder, templates: string): MemberFolders {
  if (folder.has(manifestFile))
    throw new InitError(
      `${folder.root} already contains a cluster`,
      'if only its CA is lost, run `conclave init replace-ca`',
    );
  const settings = folder.has(secretsFile) ? manifestOfSecrets(folder) : manifestOfMembers(folder);
  const manifest = withCertificateSettings(folder, settings);
  validateManifest(manifest);
  const folders = { folder, manifest, templates };
  folder.create('ca.crt', clientCas(folders));
  if (!folder.has('.gitignore')) folder.create('.gitignore', '*\n');
  if (manifest.helm === undefined) completeMemberFolders(folders);
  else createHelmFiles(folder, manifest.helm);
  folder.create(manifestFile, formatManifest(manifest));
  return folders;
}

/** A generated server certificate has the client hosts next to the names that every one has. */
function withCertificateSettings(folder: ClusterFolder, manifest: ClusterManifest): ClusterManifest {
  const { path, host, aliases } = tlsFolders(manifest)[0]!;
  const server = readCertificates(folder, `${path}/server.crt`)[0]!;
  if (!isSignedBy(server, readCertificates(folder, `${path}/ca.crt`)))
    return { ...manifest, externalCa: true };
  const canonical = (name: string): string =>
    isIPv6(name) ? new URL(`https://[${name}]`).hostname.slice(1, -1) : name;
  const usual = [host, ...aliases, ...localHosts].map(canonical);
  const names = (server.subjectAltName ?? '')
    .split(', ')
    .map((name) => canonical(name.replace(/^[^:]*:/, '')));
  return { ...manifest, clientHosts: names.filter((name) => !usual.includes(name)) };
}

function clientCas({ folder, manifest }: MemberFolders): string {
  const cas = tlsFolders(manifest).flatMap(({ path }) =>
    manifest.externalCa
      ? readCertificates(folder, `${path}/server.crt`).slice(-1)
      : readCertificates(folder, `${path}/ca.crt`),
  );
  return [...new Set(cas.map(String))].join('');
}

function completeMemberFolders(folders: MemberFolders): void {
  const { folder, manifest, templates } = folders;
  const homes = parseMembers(manifest.members).map(({ name }) => `members/${name}`);
  const keyrings = new Set(
    homes.map((home) => folder.readText(`${home}/master.keys`, 'copy it from that member')),
  );
  if (keyrings.size > 1)
    throw new InitError(
      'the members have different keyrings',
      'give them the same master.keys, and copy it again',
    );
  folder.create('master.keys', [...keyrings][0]!);
  const unit = systemdFiles(manifest, templates)['conclave.service'];
  if (unit !== undefined) for (const home of homes) folder.replace(`${home}/conclave.service`, unit);
  syncMemberList(folders);
}
