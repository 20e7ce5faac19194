import { type Removal } from '../apply/cluster-state.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Clock } from '../platform/clock.js';
import { type Logger } from '../platform/logger.js';
import { type MemberId } from '../raft/message.js';
import { type PeerTransport } from './peer-transport.js';
import { type Replica } from './replica.js';

/** A removed member stays this many times longer when only one voter remains. */
const witnessFactor = 10;

/** A forced removal that 0.5.0 or earlier stored reads as requested, so neither text advises deleting the data. */
const removalTexts: Readonly<Record<Removal, string>> = {
  requested:
    '. To rejoin, move its data directory aside, run `conclave member add`, and start with ' +
    '--initial-cluster-state=existing. If no user removed it, keep that directory, and follow "A cluster is split" ' +
    'in the troubleshooting guide.',
  forced:
    ' by a forced recovery of another member. Keep its data directory: it may have acknowledged writes that exist ' +
    'nowhere else. To join the recovered cluster, move that directory aside, run `conclave member add`, and start ' +
    'with the flags that this prints. If the recovery was a mistake, follow "A cluster is split" in the ' +
    'troubleshooting guide.',
};

/**
 * Thrown when a member ends because it was removed from its cluster. This is no failure, but the member must
 * not be started again with its data.
 */
export class MemberRemovedError extends Error {
  override readonly name = 'MemberRemovedError';

  constructor(member: MemberId, removal: Removal) {
    super(`member ${member.toString(16)} was removed from the cluster${removalTexts[removal]}`);
  }
}

export interface RosterDependencies {
  readonly memberId: MemberId;
  readonly machine: StateMachine;
  readonly replica: Replica;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long a removed member stays, so that the remaining members learn that its removal is committed. */
  readonly lingerMs: number;
}

/**
 * Follows the changes of the membership. It tells the transport, and stops this member when it was removed.
 */
export class Roster {
  /** True when there are other members. */
  hasPeers = false;
  private isLeaving = false;

  constructor(private readonly parts: RosterDependencies) {
    parts.transport.onRemoved = (removal) => this.removed(0, removal);
    parts.transport.commandFormat = () => parts.machine.chains.format;
    parts.transport.removalOf = (member) => parts.machine.cluster.removalOf(member);
  }

  /** The members or their URLs may have changed. */
  refresh(): void {
    const { machine, memberId, transport, replica, lingerMs } = this.parts;
    const { cluster } = machine;
    const peers = new Map<MemberId, readonly string[]>();
    for (const { ID, peerURLs } of cluster.members) if (ID !== memberId) peers.set(ID, peerURLs);
    this.hasPeers = peers.size > 0;
    // A joining member that has no configuration yet serves only what a learner serves.
    const isJoining = replica.status.confState.voters.length === 0;
    replica.isLearner = cluster.member(memberId)?.isLearner ?? isJoining;
    // Before the first snapshot from the leader, this member knows no others. The transport then uses its own
    // list.
    if (cluster.members.length > 0) transport.setPeers(peers);
    const removal = cluster.removalOf(memberId);
    if (removal === undefined) return;
    // The single remaining voter has the change in its log. It can learn only from this member that the
    // change is committed.
    const isLastWitness = replica.status.confState.voters.length === 1;
    this.removed(isLastWitness ? witnessFactor * lingerMs : lingerMs, removal);
  }

  private removed(delayMs: number, removal: Removal): void {
    if (this.isLeaving) return;
    this.isLeaving = true;
    const { clock, replica, memberId, logger } = this.parts;
    const error = new MemberRemovedError(memberId, removal);
    logger.warn(error.message);
    clock.after(delayMs, () => replica.fail(error));
  }
}
