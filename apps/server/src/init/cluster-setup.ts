import { randomBytes } from 'node:crypto';
import { type CertificateRequest, type Validity } from '../certificates/certificate-authority.js';
import { CertificateWriter, readCertificates } from './certificate-writer.js';
import { type ClusterManifest, formatManifest, manifestFile, validateManifest } from './cluster-manifest.js';
import { type ExternalCertificates } from './external-certificates.js';
import { createHelmFiles, helmHosts, writeTlsSecrets } from './helm-files.js';
import { InitError, InitUsageError } from './init-error.js';
import { type MemberAddress, parseMembers } from './member-address.js';
import { memberConfig, systemdFiles } from './member-files.js';
import { type MemberFolders, syncMemberList } from './member-list.js';

/** The inputs of one run. Its files are written when the caller commits the folder. */
export interface Setup extends MemberFolders {
  readonly validity: Validity;
  readonly external: ExternalCertificates | undefined;
}

/** A folder with a server and a peer certificate: that of a member, or of all pods of a Helm release. */
interface TlsFolder {
  readonly path: string;
  readonly host: string;
  readonly aliases: readonly string[];
}

export const localHosts = ['localhost', '127.0.0.1', '::1'];
const rootRequest: CertificateRequest = { commonName: 'root', hosts: [], uses: ['client'] };
/** A common name authenticates as that user, so it must not come from a host or member name. */
const commonName = 'conclave member';

export async function createCluster(setup: Setup): Promise<void> {
  const { folder, manifest, validity, external } = setup;
  validateManifest(manifest);
  if (folder.has(manifestFile))
    throw new InitError(
      `${folder.root} already contains a cluster`,
      'use `conclave init renew` or `conclave init add`, or choose another --dir',
    );
  await CertificateWriter.createCa(folder, manifest.token, validity.from);
  const writer = await CertificateWriter.open(folder, validity);
  const roots = tlsFolders(manifest).map(
    ({ host }) =>
      external
        ?.find([host, ...manifest.clientHosts])
        .chain.at(-1)!
        .toString() ?? folder.readText('ca/ca.crt'),
  );
  folder.create('ca.crt', [...new Set(roots)].join(''));
  folder.create('master.keys', `${randomBytes(32).toString('base64')}\n`);
  if (!folder.has('.')) folder.create('.gitignore', '*\n');
  await writer.create('root/root', rootRequest);
  for (const tls of tlsFolders(manifest)) await writeTls(setup, writer, tls, 'create');
  for (const member of parseMembers(manifest.members)) createMemberFiles(setup, member, 'new');
  if (manifest.helm !== undefined) createHelmFiles(folder, manifest.helm);
  folder.create(manifestFile, formatManifest(manifest));
}

export async function renewCertificates(
  setup: Setup,
  clientHosts = setup.manifest.clientHosts,
): Promise<void> {
  const { folder } = setup;
  const manifest = {
    ...setup.manifest,
    externalCa: setup.manifest.externalCa || setup.external !== undefined,
    clientHosts,
  };
  validateManifest(manifest);
  const added = clientHosts.find((host) => !setup.manifest.clientHosts.includes(host));
  if (added !== undefined && manifest.externalCa && setup.external === undefined)
    throw new InitUsageError(
      'this cluster uses certificates from your CA',
      `pass ones that cover ${added} with --certs`,
    );
  const writer = await openExistingCa(setup);
  await writer[folder.has('root') ? 'renew' : 'create']('root/root', rootRequest);
  for (const tls of tlsFolders(manifest)) await writeTls({ ...setup, manifest }, writer, tls, 'renew');
  if (manifest.helm !== undefined) writeTlsSecrets(folder, manifest.helm);
  if (formatManifest(manifest) !== formatManifest(setup.manifest))
    folder.replace(manifestFile, formatManifest(manifest));
}

export async function addMember(setup: Setup, entry: string): Promise<MemberAddress> {
  const manifest = { ...setup.manifest, members: [...setup.manifest.members, entry] };
  if (manifest.helm !== undefined)
    throw new InitUsageError(
      "the chart's certificates already cover every pod",
      'add a learner with `conclave member add`, and raise `replicas`',
    );
  if (manifest.externalCa && setup.external === undefined)
    throw new InitUsageError(
      'this cluster uses certificates from your CA',
      "pass the new member's with --certs",
    );
  if (!manifest.externalCa && setup.external !== undefined)
    throw new InitUsageError(
      'this cluster uses generated certificates',
      'omit --certs, or first run `conclave init renew --certs`',
    );
  const member = parseMembers(manifest.members).at(-1)!;
  await writeTls(setup, await openExistingCa(setup), tlsFolders(manifest).at(-1)!, 'create');
  createMemberFiles({ ...setup, manifest }, member, 'existing');
  syncMemberList({ ...setup, manifest });
  setup.folder.replace(manifestFile, formatManifest(manifest));
  return member;
}

/** The day on which the first of the members' certificates expires. */
export function firstExpiry({ folder, manifest }: Setup): string {
  const times = tlsFolders(manifest)
    .flatMap(({ path }) =>
      ['server', 'peer'].flatMap((stem) => readCertificates(folder, `${path}/${stem}.crt`)),
    )
    .map(({ validTo }) => Date.parse(validTo));
  return new Date(Math.min(...times)).toISOString().slice(0, 10);
}

async function openExistingCa({ folder, manifest, validity }: Setup): Promise<CertificateWriter> {
  const writer = await CertificateWriter.open(folder, validity);
  for (const { path } of tlsFolders(manifest)) {
    if (!folder.has(path))
      throw new InitError(
        `${folder.path(path)} does not exist`,
        'restore it, or run `conclave init remove` for a former member',
      );
    writer.checkTrustedBy(`${path}/ca.crt`);
  }
  return writer;
}

export function tlsFolders({ helm, members }: ClusterManifest): TlsFolder[] {
  if (helm !== undefined) return [{ path: 'helm/tls', ...helmHosts(helm) }];
  return parseMembers(members).map(({ name, host }) => ({ path: `members/${name}/tls`, host, aliases: [] }));
}

/** Members trust only the cluster's CA. Otherwise, any certificate from a company CA could act as a member. */
async function writeTls(
  { folder, manifest, external }: Setup,
  writer: CertificateWriter,
  { path, host, aliases }: TlsFolder,
  action: 'create' | 'renew',
): Promise<void> {
  if (action === 'create') folder.create(`${path}/ca.crt`, readCertificates(folder, 'ca/ca.crt').join(''));
  await writer[action](`${path}/peer`, { commonName, hosts: [host], uses: ['server', 'client'] });
  const required = [host, ...manifest.clientHosts];
  if (external !== undefined) writer.import(`${path}/server`, external.find(required));
  else if (!manifest.externalCa) {
    const hosts = [...new Set([...required, ...aliases, ...localHosts])];
    await writer[action](`${path}/server`, { commonName, hosts, uses: ['server'] });
  }
}

function createMemberFiles(
  { folder, manifest, templates }: Setup,
  member: MemberAddress,
  state: 'new' | 'existing',
): void {
  const files = {
    'conclave.yaml': memberConfig(manifest, member, state),
    'master.keys': folder.readText('master.keys', 'copy it from a member'),
    ...systemdFiles(manifest, templates),
  };
  for (const [name, content] of Object.entries(files))
    folder.create(`members/${member.name}/${name}`, content);
}
