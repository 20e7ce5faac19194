import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type ClientTlsOptions, nodeRuntime } from '@conclave/grpc';
import { type FoundingMember } from '../engine/engine-options.js';
import { type Logger } from '../engine/platform/logger.js';
import { deriveFoundingIdentity, type FoundingIdentity } from '../options/identity.js';
import { type InitialCluster } from '../options/initial-cluster.js';
import { type ServerOptions } from '../options/server-options.js';
import { askMembers, type ClusterView } from '../peer/member-list.js';
import { defaultLimits } from '../peer/peer-dependencies.js';
import { foundingRequirement } from './authentication-requirement.js';
import { memberDirectory } from './member-directory.js';
import { IdentityFileError, readIdentity, type StoredIdentity, writeIdentity } from './identity-file.js';
import { joinCluster, MembershipError } from './join-cluster.js';

/** The identity of this member, and the members of its cluster. */
export interface StartingMembership {
  readonly identity: StoredIdentity;
  /** Empty when this member joined an existing cluster. */
  readonly foundingMembers: readonly FoundingMember[];
  /** The peer URLs of the other members by id, as far as they are known before the first entry is applied. */
  readonly others: ReadonlyMap<bigint, readonly string[]>;
}

/** Asks the member at a URL for its list of members. */
export type AskMembers = (url: string, timeoutMs: number) => Promise<ClusterView>;

/** The default token. It does not identify a cluster, since many clusters have it. */
const defaultClusterToken = 'etcd-cluster';

/** How long a founding member waits for the others, to find out whether it has run before. */
const foundingPatienceMs = 1_000;

/**
 * Finds the identity of this member. It is read from the data directory. On the first start it is derived
 * from the flags, and from the cluster that the member joins.
 *
 * @throws IdentityFileError when the directory belongs to another cluster, or to etcd.
 * @throws MembershipError when the cluster does not expect this member or knows it from before, or when there
 * is no data with which to force a new cluster.
 */
export async function resolveMembership(
  options: ServerOptions,
  logger: Logger,
  ask: AskMembers,
): Promise<StartingMembership> {
  const directory = memberDirectory(options.dataDir);
  const stored = readIdentity(directory);
  if (stored !== undefined) return membershipOf(options, stored, logger);
  refuseEtcd(options.dataDir);
  if (options.forceNewCluster) throw nothingToForce(options);
  const membership =
    options.initialClusterState === 'existing'
      ? await joinCluster(options, ask)
      : await foundCluster(options, ask);
  const { identity, foundingMembers } = membership;
  writeIdentity(directory, { ...identity, foundingMembers });
  return membership;
}

/** The identity comes from the data. Flags for the first start are ignored, as in etcd. */
function membershipOf(options: ServerOptions, stored: StoredIdentity, logger: Logger): StartingMembership {
  refuseOtherCluster(options.dataDir, stored, options.initialClusterToken);
  tellOfOverruledCluster(options, stored, logger);
  // Anonymous clients may exist from now on, so a later start without the flag must not lock them out.
  const { requiresAuth, ...withoutRequirement } = stored;
  if (requiresAuth && options.requireAuth === false)
    writeIdentity(memberDirectory(options.dataDir), withoutRequirement);
  return { identity: stored, foundingMembers: foundersOf(options, stored), others: new Map() };
}

/**
 * Logs that `--initial-cluster` is ignored when it differs from the data. The user may believe that this
 * start founds or joins a cluster.
 */
function tellOfOverruledCluster(options: ServerOptions, stored: StoredIdentity, logger: Logger): void {
  const { initialCluster, initialClusterState, dataDir } = options;
  const initialMembers = initialFoundersOf(options);
  if (initialCluster === '') return;
  const founders = stored.foundingMembers ?? [];
  const isSame =
    founders.length === initialMembers.size &&
    founders.every(({ name, peerUrls }) => initialMembers.get(name)?.join() === peerUrls.join());
  if (isSame) return;
  const ids = {
    'local-member-id': stored.memberId.toString(16),
    'cluster-id': stored.clusterId.toString(16),
  };
  // A member that joined later may keep the flags of its first start, and `init` keeps the list current for restores.
  logger[founders.length === 0 || initialClusterState === 'existing' ? 'info' : 'warn'](
    `--initial-cluster is ignored because ${dataDir} belongs to an existing cluster; \`conclave member list\` ` +
      'shows its members. To bootstrap or join another cluster, use another --data-dir.',
    { ...ids, given: initialCluster },
  );
}

function nothingToForce({ dataDir, recoverMember }: ServerOptions): MembershipError {
  const flag = recoverMember === '' ? '--force-new-cluster' : '--recover-member';
  return new MembershipError(
    `${flag} needs the data of a surviving member, but --data-dir ${dataDir} is empty. Use ` +
      'the data directory of a survivor; to bootstrap or join a cluster, remove the flag.',
  );
}

function foundersOf(options: ServerOptions, stored: StoredIdentity): readonly FoundingMember[] {
  if (stored.foundingMembers !== undefined) return stored.foundingMembers;
  const peerUrls = options.initialAdvertisePeerUrls.map(({ text }) => text).sort();
  return [{ id: stored.memberId, name: options.name, peerUrls }];
}

function initialFoundersOf({ initialMembers, initialFounders }: ServerOptions): InitialCluster {
  if (initialFounders.length === 0) return initialMembers;
  return new Map([...initialMembers].filter(([name]) => initialFounders.includes(name)));
}

async function foundCluster(options: ServerOptions, ask: AskMembers): Promise<StartingMembership> {
  const token = options.initialClusterToken;
  const founding = deriveFoundingIdentity(initialFoundersOf(options), options.name, token);
  const { clusterId, memberId, members } = founding;
  const others = members.filter(({ id }) => id !== memberId);
  // Members that joined later also know whether this one has run before.
  const listed = [...options.initialMembers].flatMap(([name, urls]) => (name === options.name ? [] : urls));
  await Promise.all(listed.map((url) => refuseKnownMember(options, founding, url, ask)));
  return {
    identity: { clusterId, memberId, clusterToken: token, ...foundingRequirement(options) },
    foundingMembers: members,
    others: new Map(others.map(({ id, peerUrls }) => [id, peerUrls])),
  };
}

/**
 * Refuses to start a founding member that has run before although its directory is empty. It has lost its
 * votes and the entries that it acknowledged. If it started again under its id, the cluster could lose
 * committed data.
 */
async function refuseKnownMember(
  options: ServerOptions,
  { clusterId, memberId }: FoundingIdentity,
  url: string,
  ask: AskMembers,
): Promise<void> {
  const view = await ask(url, foundingPatienceMs).catch(() => undefined);
  if (view === undefined) return;
  if (view.clusterId !== clusterId) {
    throw new MembershipError(
      `the member at ${url} belongs to cluster ${view.clusterId.toString(16)}, but --initial-cluster and ` +
        `--initial-cluster-token define cluster ${clusterId.toString(16)}. Use the same flags on all initial members, or ` +
        'join the running cluster: add this member there and set --initial-cluster-state=existing.',
    );
  }
  const known = view.members.find(({ ID }) => ID === memberId);
  const id = memberId.toString(16);
  const again = `add it again (conclave member add ${options.name} --peer-urls=…) and start it with --initial-cluster-state=existing.`;
  if (known === undefined) {
    throw new MembershipError(
      `member ${id} was removed from the cluster, or the cluster was restored without it. Restore the same snapshot here, or ${again}`,
    );
  }
  if (known.clientURLs.length === 0) return;
  throw new MembershipError(
    `member ${id} has run before, but --data-dir ${options.dataDir} is empty: its votes and log are lost, so it must ` +
      `not rejoin with the same id. Put its current directory back, not an older copy; or remove the member (conclave member remove ${id}), then ${again}`,
  );
}

/**
 * Refuses data of another cluster, if the user has given a token. Other flags may differ, because they can
 * change after the cluster was founded.
 */
function refuseOtherCluster(dataDir: string, stored: StoredIdentity, token: string): void {
  if (token === stored.clusterToken || token === defaultClusterToken || token === '') return;
  throw new IdentityFileError(
    `${dataDir} holds data of cluster ${stored.clusterId.toString(16)} (token "${stored.clusterToken}"), but ` +
      `--initial-cluster-token is "${token}". Use that cluster's token, or another --data-dir.`,
  );
}

/** Refuses a data directory of etcd. It is recognised by member/snap/db, where this server has nothing. */
function refuseEtcd(dataDir: string): void {
  if (!existsSync(join(memberDirectory(dataDir), 'snap', 'db'))) return;
  throw new IdentityFileError(
    `${dataDir} is a data directory of etcd; it was not changed. To migrate, save a snapshot of etcd and restore it ` +
      'into another --data-dir with `conclave snapshot restore`.',
  );
}

/** @param tls The TLS options for a connection to another member. */
export function askOverNetwork(tls: () => ClientTlsOptions): AskMembers {
  const context = {
    runtime: nodeRuntime,
    limits: defaultLimits,
    tls,
    onDefect: (error: unknown) => {
      throw error;
    },
  };
  return (url, timeoutMs) => askMembers(context, url, timeoutMs);
}
