import { type etcdserverpb } from '@conclave/protocol';
import { type StoredCluster } from '../engine/engine-options.js';
import { type Logger } from '../engine/platform/logger.js';
import { type ServerOptions } from '../options/server-options.js';
import { idText } from '../peer/peer-dependencies.js';
import { type ListedMember, queryFormerCluster } from './former-cluster.js';
import { type StoredIdentity } from './identity-file.js';
import { MembershipError } from './join-cluster.js';
import { type AskMembers } from './membership.js';

type Rebuild = 'restore' | 'recovery';

/**
 * Keeps a restored or recovered member from serving in the place of a member of a running cluster. Both
 * would have the same cluster ID, and grant the same locks.
 */
export class RebuildGuard {
  constructor(
    private readonly options: ServerOptions,
    private readonly identity: StoredIdentity,
    private readonly ask: AskMembers,
    private readonly logger: Logger,
  ) {}

  /** An ordinary start sends no request. @throws MembershipError */
  async check(stored: StoredCluster): Promise<void> {
    const rebuild = this.rebuildOf(stored);
    if (rebuild === undefined) return;
    const { options } = this;
    const { clusterId, memberId } = this.identity;
    const ownAddresses = [
      ...options.initialAdvertisePeerUrls,
      ...options.listenPeerUrls,
      ...options.advertiseClientUrls,
      ...options.listenClientUrls,
    ];
    const query = { clusterId, ownAddresses, peerUrls: this.knownPeerUrls(stored) };
    const { listed, failures } = await queryFormerCluster(query, this.ask);
    // A restore assigns new IDs, so a cluster that lists this one was restored together with this member.
    if (rebuild === 'restore' && listed.some(({ member }) => member.ID === memberId)) return;
    if (listed.length > 0) throw this.rejection(rebuild, stored, listed[0]);
    if (failures.size === 0) return;
    this.logger.warn(
      `the ${rebuild} continues without a response from some peers; keep the old cluster stopped`,
      {
        errors: [...failures].map(([url, error]) => `${url}: ${String(error)}`),
      },
    );
  }

  private rebuildOf({ forcesNewCluster, pendingRestore, members }: StoredCluster): Rebuild | undefined {
    if (forcesNewCluster) return 'recovery';
    if (pendingRestore !== undefined) return pendingRestore.backupAt === undefined ? 'recovery' : 'restore';
    // An exact restore is never pending. Its members publish their client URLs when they begin to serve.
    const hasServed = members.some(({ clientURLs }) => clientURLs.length > 0);
    return this.identity.formerPeerUrls !== undefined && !hasServed ? 'restore' : undefined;
  }

  private knownPeerUrls({ members }: StoredCluster): readonly string[] {
    const { memberId, formerPeerUrls = [], foundingMembers = [] } = this.identity;
    return [
      ...formerPeerUrls,
      ...members.flatMap(({ ID, peerURLs }) => (ID === memberId ? [] : peerURLs)),
      // A pending recovery has already removed the other members from the store.
      ...foundingMembers.flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls)),
      ...[...this.options.initialMembers.values()].flat(),
    ];
  }

  private rejection(
    rebuild: Rebuild,
    stored: StoredCluster,
    { member, url, quorum }: ListedMember,
  ): MembershipError {
    const { name, dataDir } = this.options;
    const id = idText(member.ID);
    const canRejoin =
      member.ID === this.identity.memberId &&
      stored.pendingRestore === undefined &&
      stored.members.length > 1;
    const sentences = [
      `the ${rebuild} would split cluster ${idText(this.identity.clusterId)}: it is running with a quorum ` +
        `(${quorum.map(nameOf).join(', ')}), and lists ${url} as member ${id}.`,
      'No data was changed.',
      ...(canRejoin
        ? ["If this is that member's current data, start without the recovery flag to rejoin."]
        : []),
      `To replace that member, move ${dataDir} aside, run \`conclave member remove ${id}\` and ` +
        `\`conclave member add ${name} --peer-urls=${member.peerURLs.join(',')} --learner\`, start with the ` +
        `flags that this prints, and run \`conclave member promote ${name}\`.`,
      'To rebuild the whole cluster, stop all its members first.',
      'For a rehearsal, listen on and advertise other URLs.',
    ];
    return new MembershipError(sentences.join(' '));
  }
}

function nameOf({ name, ID }: etcdserverpb.Member): string {
  return name === '' ? idText(ID) : name;
}
