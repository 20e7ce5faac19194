import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { stringify } from 'yaml';
import { type ClusterManifest, defaultDirectories } from './cluster-manifest.js';
import { hostPort, type MemberAddress, parseMembers, urlOf } from './member-address.js';

/** The content of `conclave.yaml`. Its TLS paths are relative, so the folder works wherever it is copied. */
export function memberConfig(
  manifest: ClusterManifest,
  member: MemberAddress,
  state: 'new' | 'existing',
): string {
  const { listen } = manifest;
  const sections = {
    'Keys are the flags of `conclave server`. Start the member in this folder, because paths are relative to it.':
      {
        name: member.name,
        'data-dir': manifest.dataDir,
        'listen-client-urls': `https://${hostPort(listen, member.ports.client)}`,
        'advertise-client-urls': urlOf(member, 'client'),
        'listen-peer-urls': `https://${hostPort(listen, member.ports.peer)}`,
        'initial-advertise-peer-urls': urlOf(member, 'peer'),
      },
    'Metrics and health checks without TLS. They need no credentials, here or on the client port.': {
      'listen-metrics-urls': `http://${hostPort(listen, member.ports.metrics)}`,
    },
    'For the first start and for a restore. `conclave init add` and `remove` update the list.': {
      'initial-cluster': initialClusterOf(manifest),
      'initial-cluster-token': manifest.token,
      'initial-cluster-state': state,
    },
    'Clients need credentials from the first start. A client certificate is one way to authenticate.': {
      'require-auth': true,
      'cert-file': 'tls/server.crt',
      'key-file': 'tls/server.key',
      'trusted-ca-file': 'tls/ca.crt',
      'client-cert-optional': true,
    },
    'Members always need a certificate.': {
      'peer-cert-file': 'tls/peer.crt',
      'peer-key-file': 'tls/peer.key',
      'peer-trusted-ca-file': 'tls/ca.crt',
    },
    'Backups do not contain the keyring. Keep a copy elsewhere.': { 'center-keyring': 'master.keys' },
    'Retention and backups.': {
      'auto-compaction-retention': '1h',
      'backup-dir': manifest.backupDir,
      'backup-interval': '1h',
      'backup-keep': 24,
    },
  };
  return Object.entries(sections)
    .map(([comment, keys]) => `# ${comment}\n${stringify(keys, { lineWidth: 0 })}`)
    .join('\n');
}

export function initialClusterOf({ members }: ClusterManifest): string {
  return parseMembers(members)
    .map((each) => `${each.name}=${urlOf(each, 'peer')}`)
    .join(',');
}

/** Under systemd, a relative directory would be in /etc. */
export function usesSystemd({ dataDir, backupDir }: ClusterManifest): boolean {
  return posix.isAbsolute(dataDir) && posix.isAbsolute(backupDir);
}

/** The unit and the install script by file name, with this cluster's directories. */
export function systemdFiles(manifest: ClusterManifest, templates: string): Record<string, string> {
  if (!usesSystemd(manifest)) return {};
  const { dataDir, backupDir } = defaultDirectories;
  const render = (name: string): string =>
    readFileSync(join(templates, name), 'utf8').replaceAll(
      new RegExp(`${dataDir}|${backupDir}`, 'g'),
      (path) => (path === dataDir ? manifest.dataDir : manifest.backupDir),
    );
  return { 'conclave.service': render('conclave.service'), 'install.sh': render('install.sh') };
}
