import { formatDuration } from '@conclave/config-model';
import { checkCertificates } from './certificate-checks.js';
import { Check } from './check.js';
import { hasOpenClientPort } from './exposure.js';
import { flagTable, type OptionName } from './flag-table.js';
import { sameUrls, sharedUrls } from './initial-cluster.js';
import { boundAddress, type HostUrl, isAddress } from './listen-url.js';
import { type Mistake } from './options-error.js';
import { type OptionsDisk, type ServerOptions } from './server-options.js';

/**
 * Finds options that cannot be combined.
 *
 * @param given the options that were given explicitly; all others have their defaults.
 */
export function findMistakes(
  options: ServerOptions,
  given: ReadonlySet<OptionName>,
  disk: OptionsDisk,
): readonly Mistake[] {
  const check = new Check(options, given, disk);
  checkNames(check);
  checkTimes(check);
  checkListenUrls(check);
  checkAdvertisedUrls(check);
  checkCertificates(check);
  checkHttpsUrls(check);
  checkLogs(check);
  checkBackups(check);
  if (!disk.holdsMember(options.dataDir)) {
    checkInitialCluster(check);
    checkFounders(check);
    checkFirstAdministrator(check);
  }
  return check.mistakes;
}

function checkNames(check: Check): void {
  const { name, dataDir, walDir } = check.options;
  if (name === '') check.refuse('name', '', 'must not be empty');
  if (/[=,]/.test(name))
    check.refuse('name', name, 'must not contain = or , because --initial-cluster uses them');
  if (walDir !== '' && walDir === dataDir) check.refuse('walDir', walDir, 'must differ from --data-dir');
}

function checkTimes(check: Check): void {
  const { heartbeatInterval, electionTimeout } = check.options;
  if (electionTimeout >= 5 * heartbeatInterval) return;
  const least = formatDuration(5 * heartbeatInterval);
  const problem = `must be at least ${least}, five times --heartbeat-interval (${formatDuration(heartbeatInterval)})`;
  check.refuse('electionTimeout', formatDuration(electionTimeout), problem);
}

const listening = [
  'listenClientUrls',
  'listenClientHttpUrls',
  'listenPeerUrls',
  'listenMetricsUrls',
] as const;

function checkListenUrls(check: Check): void {
  const users = new Map<string, Listener>();
  for (const option of listening) {
    for (const url of check.options[option]) checkListenUrl(check, option, url, users);
  }
  if (check.options.listenClientUrls.length === 0)
    check.refuse('listenClientUrls', '', 'at least one URL is required');
}

interface Listener {
  readonly option: OptionName;
  readonly schemes: Set<HostUrl['scheme']>;
}

/** The flags whose http and https URLs may share a port, as in etcd. */
const sharing: readonly OptionName[] = ['listenClientUrls', 'listenClientHttpUrls'];

function checkListenUrl(check: Check, option: OptionName, url: HostUrl, users: Map<string, Listener>): void {
  const isName = url.host !== '' && url.host.toLowerCase() !== 'localhost' && !isAddress(url.host);
  if (isName) check.refuse(option, url.text, 'the host of a listen URL must be an IP address or localhost');
  if (url.port === 0 && url.socket === undefined) return;
  const address = boundAddress(url);
  const user = users.get(address);
  if (user === undefined) {
    users.set(address, { option, schemes: new Set([url.scheme]) });
  } else if (user.option === option && sharing.includes(option) && !user.schemes.has(url.scheme)) {
    user.schemes.add(url.scheme);
  } else {
    const { flag } = flagTable[user.option];
    check.refuse(option, url.text, `--${flag} listens on the same address; use another port`);
  }
}

function checkAdvertisedUrls(check: Check): void {
  const { options, given } = check;
  if (given.has('listenClientUrls') && !given.has('advertiseClientUrls')) {
    check.refuse('advertiseClientUrls', undefined, 'required when --listen-client-urls is set');
  }
  for (const option of ['advertiseClientUrls', 'initialAdvertisePeerUrls'] as const) {
    if (options[option].length === 0) check.refuse(option, '', 'at least one URL is required');
    for (const url of options[option]) {
      if (url.host === '') check.refuse(option, url.text, 'an advertised URL must include a host');
    }
  }
}

function checkHttpsUrls(check: Check): void {
  const { options } = check;
  for (const option of ['listenClientUrls', 'listenClientHttpUrls', 'listenMetricsUrls'] as const) {
    for (const url of options[option]) {
      if (url.scheme === 'https' && options.tls === undefined) {
        check.refuse(option, url.text, 'an https URL needs --cert-file and --key-file');
      }
    }
  }
  for (const url of options.listenPeerUrls) {
    if (url.scheme === 'https' && options.peerTls === undefined) {
      check.refuse('listenPeerUrls', url.text, 'an https URL needs --peer-cert-file and --peer-key-file');
    }
  }
}

function checkLogs(check: Check): void {
  const { logOutputs } = check.options;
  if (logOutputs.length === 0) check.refuse('logOutputs', '', 'at least one output is required');
  if (logOutputs.includes('systemd/journal')) {
    check.refuse(
      'logOutputs',
      logOutputs.join(','),
      'the systemd journal is not supported as an output; use stderr, which the journal collects',
    );
  }
}

/** An operator who changes the schedule expects backups. */
function checkBackups(check: Check): void {
  if (check.options.backupDir !== '') return;
  for (const option of ['backupInterval', 'backupKeep'] as const) {
    const flag = flagTable[option];
    if (check.options[option] !== flag.parse(flag.defaultText)) check.require('backupDir', option);
  }
}

/** Only a config center can create the first administrator, so without one the default would deny every client forever. */
function checkFirstAdministrator(check: Check): void {
  const { options } = check;
  const isFounding = options.initialClusterState === 'new';
  if (!isFounding || options.requireAuth !== undefined || options.center === 'on') return;
  if (!hasOpenClientPort(options)) return;
  const problem =
    'a new cluster beyond loopback requires authentication, and only a config center can create its first ' +
    'administrator; set --center=on, or --require-auth if another member runs a config center, or ' +
    '--require-auth=false to allow anonymous clients';
  check.mistakes.push({ subject: '--center', given: 'off', problem });
}

function checkInitialCluster(check: Check): void {
  const { initialMembers, name, initialAdvertisePeerUrls, listenPeerUrls } = check.options;
  const given = check.options.initialCluster;
  const { bumpRevision, forceNewCluster } = check.options;
  if (bumpRevision !== undefined && !forceNewCluster) {
    const problem = 'requires --force-new-cluster; for a snapshot, pass it to `conclave snapshot restore`';
    check.refuse('bumpRevision', String(bumpRevision), problem);
  }
  const isJoining = check.options.initialClusterState === 'existing';
  if (isJoining && initialMembers.size < 2) {
    const problem = 'must list at least one other member to join an existing cluster';
    check.refuse('initialCluster', given, problem);
  }
  if (initialMembers.size > 1 && listenPeerUrls.length === 0) {
    check.refuse('listenPeerUrls', '', 'at least one URL is required in a multi-member cluster');
  }
  for (const url of sharedUrls(initialMembers))
    check.refuse('initialCluster', given, `${url} is listed twice`);
  const own = initialMembers.get(name);
  if (own === undefined) {
    check.refuse('initialCluster', given, `must include this member's name, "${name}"`);
  } else if (!sameUrls(own, initialAdvertisePeerUrls)) {
    const advertised = initialAdvertisePeerUrls.map(({ text }) => text).join(',');
    const problem = `the URLs of "${name}" (${own.join(',')}) must match --initial-advertise-peer-urls (${advertised})`;
    check.refuse('initialCluster', given, problem);
  }
}

function checkFounders(check: Check): void {
  const { initialFounders, initialMembers, initialClusterState, name } = check.options;
  if (initialFounders.length === 0 || initialClusterState === 'existing') return;
  const given = initialFounders.join();
  const unknown = initialFounders.find((founder) => !initialMembers.has(founder));
  if (unknown !== undefined)
    check.refuse('initialFounders', given, `"${unknown}" is not in --initial-cluster`);
  if (!initialFounders.includes(name))
    check.refuse(
      'initialFounders',
      given,
      `must include "${name}"; to join, set --initial-cluster-state=existing`,
    );
}
