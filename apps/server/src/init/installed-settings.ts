import { Buffer } from 'node:buffer';
import { parseDocument } from 'yaml';
import { readCertificates } from './certificate-writer.js';
import { type ClusterFolder } from './cluster-folder.js';
import { type ClusterManifest, defaultDirectories } from './cluster-manifest.js';
import { InitError } from './init-error.js';

/** The output of `kubectl get secret` for the three Secrets of a release. */
export const secretsFile = 'secrets.yaml';

const defaults = { version: 1, clientHosts: [], externalCa: false } as const;

interface SecretList {
  readonly items?: readonly {
    readonly metadata?: { readonly name?: string };
    readonly data?: Readonly<Record<string, string>>;
  }[];
}

/** Reads the manifest back from the `conclave.yaml` of every member. */
export function manifestOfMembers(folder: ClusterFolder): ClusterManifest {
  const names = folder.foldersIn('members');
  const [first] = names;
  if (first === undefined)
    throw new InitError(
      `${folder.root} has neither member folders nor ${secretsFile}`,
      `copy each machine's /etc/conclave to ${folder.path('members/NAME')}`,
    );
  const missing = names
    .flatMap((name) => settingsOf(folder, name)('initial-cluster').split(','))
    .map((entry) => entry.split('=')[0]!)
    .find((name) => !names.includes(name));
  if (missing !== undefined)
    throw new InitError(
      `${folder.path(`members/${missing}`)} does not exist`,
      'copy it from that member, or delete a former member from initial-cluster in the other folders',
    );
  const setting = settingsOf(folder, first);
  return {
    ...defaults,
    token: setting('initial-cluster-token'),
    members: names.map((name) => addressOf(name, settingsOf(folder, name))),
    listen: urlIn(setting('listen-client-urls')).hostname.replace(/^\[(.*)\]$/, '$1'),
    dataDir: setting('data-dir'),
    backupDir: setting('backup-dir'),
  };
}

function settingsOf(folder: ClusterFolder, name: string): (key: string) => string {
  const file = `members/${name}/conclave.yaml`;
  const settings = parseDocument(folder.readText(file, 'copy it from that member')).toJS() as Readonly<
    Record<string, string | readonly string[] | null | undefined>
  > | null;
  return (key) => {
    const value = String(settings?.[key] ?? '');
    if (value === '') throw new InitError(`${folder.path(file)} has no ${key}`, 'add it to this copy');
    return value;
  };
}

function urlIn(list: string): URL {
  return new URL(list.split(',')[0]!);
}

function addressOf(name: string, setting: (key: string) => string): string {
  const urls = ['advertise-client-urls', 'initial-advertise-peer-urls', 'listen-metrics-urls'].map((key) =>
    urlIn(setting(key)),
  );
  const ports = urls.map(({ port, protocol }) => port || (protocol === 'https:' ? 443 : 80));
  return `${name}=${urls[1]!.hostname}:${ports.join(':')}`;
}

/** Unpacks the Secrets into the folder. The peer certificate names the release. */
export function manifestOfSecrets(folder: ClusterFolder): ClusterManifest {
  const list = parseDocument(folder.readText(secretsFile)).toJS() as SecretList | null;
  const invalid = (what: string): InitError =>
    new InitError(
      `${folder.path(secretsFile)} has no ${what}`,
      'save all three Secrets that `conclave init --helm` wrote',
    );
  const unpack = (suffix: string, key: string, file: string): void => {
    const value = list?.items?.find(({ metadata }) => metadata?.name?.endsWith(suffix))?.data?.[key];
    if (value === undefined) throw invalid(`Secret *${suffix} with ${key}`);
    folder.create(file, Buffer.from(value, 'base64').toString());
  };
  for (const type of ['crt', 'key']) {
    unpack('-client-tls', `tls.${type}`, `helm/tls/server.${type}`);
    unpack('-peer-tls', `tls.${type}`, `helm/tls/peer.${type}`);
  }
  unpack('-peer-tls', 'ca.crt', 'helm/tls/ca.crt');
  unpack('-keyring', 'master.keys', 'master.keys');
  const { subjectAltName = '' } = readCertificates(folder, 'helm/tls/peer.crt')[0]!;
  const [, release, namespace, clusterDomain] =
    /^DNS:\*\.([^.]+)-members\.([^.]+)\.svc\.(\S+)$/.exec(subjectAltName) ?? [];
  if (!release || !namespace || !clusterDomain) throw invalid("peer certificate for the pods' wildcard name");
  const helm = { release, namespace, clusterDomain };
  return { ...defaults, ...defaultDirectories, token: release, members: [], helm, listen: '::' };
}
