import { InvalidFlagValue, type Flag } from '../options/flag.js';
import { clusteringFlags } from '../options/flags/clustering.js';
import {
  type InitialCluster,
  parseInitialCluster,
  sameUrls,
  sharedUrls,
} from '../options/initial-cluster.js';
import { RestoreUsageError } from './restore-error.js';

/** The options of `conclave snapshot restore`, as given. */
export interface RestoreFlags {
  readonly name: string;
  readonly dataDir?: string;
  readonly walDir?: string;
  readonly initialCluster?: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls?: string;
  readonly exact?: boolean;
  readonly bumpRevision?: string;
  readonly markCompacted?: boolean;
  readonly clusterId?: string;
  readonly newClusterId?: boolean;
  readonly once?: boolean;
  readonly skipHashCheck?: boolean;
  readonly allowDamaged?: boolean;
}

/** A validated restore of one member. */
export interface RestorePlan {
  readonly name: string;
  readonly dataDir: string;
  readonly walDir: string | undefined;
  readonly members: InitialCluster;
  readonly token: string;
  /** Keep the revision, raise it to the current time, or raise it by an amount. */
  readonly revision: 'exact' | 'time' | number;
  readonly clusterId: 'keep' | 'new' | bigint;
  readonly isOnce: boolean;
  /** Accept an etcd database without a checksum. */
  readonly skipHashCheck: boolean;
  readonly allowsDamage: boolean;
}

/** @throws RestoreUsageError */
export function planRestore(flags: RestoreFlags): RestorePlan {
  const { name } = flags;
  return {
    name,
    dataDir: given(flags.dataDir) ?? `${name}.etcd`,
    walDir: given(flags.walDir),
    members: membersOf(flags),
    token: flags.initialClusterToken,
    revision: revisionOf(flags),
    clusterId: clusterIdOf(flags),
    isOnce: flags.once === true,
    allowsDamage: flags.allowDamaged === true,
    skipHashCheck: flags.skipHashCheck === true,
  };
}

/** Deployment files pass empty values for unset options. */
function given(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}

function parsed<T>(flag: Flag<T>, text: string): T {
  try {
    return flag.parse(text);
  } catch (error) {
    if (!(error instanceof InvalidFlagValue)) throw error;
    throw new RestoreUsageError(`invalid --${flag.flag}: ${error.message}; expected ${flag.expects}`);
  }
}

function membersOf({ name, initialCluster, initialAdvertisePeerUrls }: RestoreFlags): InitialCluster {
  const flag = clusteringFlags.initialAdvertisePeerUrls;
  const advertised = parsed(flag, given(initialAdvertisePeerUrls) ?? flag.defaultText);
  const list = given(initialCluster) ?? advertised.map(({ text }) => `${name}=${text}`).join(',');
  const problems: string[] = [];
  const members = parseInitialCluster(list, problems);
  problems.push(...sharedUrls(members).map((url) => `${url} is listed twice`));
  const own = members.get(name);
  if (own === undefined) problems.push(`it must include this member's --name, "${name}"`);
  else if (given(initialAdvertisePeerUrls) !== undefined && !sameUrls(own, advertised))
    problems.push(`the URLs of "${name}" (${own.join(',')}) must match --initial-advertise-peer-urls`);
  if (problems.length > 0) throw new RestoreUsageError(`invalid --initial-cluster: ${problems.join('; ')}`);
  return members;
}

function revisionOf({ exact, bumpRevision = '', markCompacted }: RestoreFlags): RestorePlan['revision'] {
  // 0 is etcdutl's default.
  const bump = parsed(clusteringFlags.bumpRevision, bumpRevision) || undefined;
  if (exact !== true) return bump ?? 'time';
  if (bump === undefined && markCompacted !== true) return 'exact';
  throw new RestoreUsageError(
    '--exact keeps revisions and history; remove --bump-revision and --mark-compacted',
  );
}

function clusterIdOf({ clusterId = '', newClusterId }: RestoreFlags): RestorePlan['clusterId'] {
  if (clusterId === '') return newClusterId === true ? 'new' : 'keep';
  if (newClusterId === true)
    throw new RestoreUsageError('pass either --cluster-id or --new-cluster-id, not both');
  // No hexadecimal id has more than 16 digits. etcdctl's JSON and the SQL gate show ids in decimal.
  const hex = /^(?:0x)?([0-9a-f]{1,16})$/i.exec(clusterId)?.[1];
  const id =
    hex === undefined ? (/^\d{17,20}$/.test(clusterId) ? BigInt(clusterId) : 0n) : BigInt(`0x${hex}`);
  if (id > 0n && id < 2n ** 64n) return id;
  throw new RestoreUsageError(
    'invalid --cluster-id: expected a 64-bit id, as up to 16 hexadecimal or 17 to 20 decimal digits',
  );
}
