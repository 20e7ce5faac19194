import { type Clock } from '../platform/clock.js';
import { type MemberId } from '../raft/message.js';
import { heirOf } from '../replica/leadership-transfer.js';
import { PeerConditions } from '../replica/peer-conditions.js';
import { type PeerTransport } from '../replica/peer-transport.js';
import { type Replica } from '../replica/replica.js';

const pollMs = 500;
const pollTimeoutMs = 2_000;
/** Outlasts an election among the others. */
const sourceLostMs = 3_000;
/** A transfer blocks writes, so one that has failed is not repeated at once. */
const handOverMs = 5_000;

/**
 * Decides when a damaged member that could still serve waits for a snapshot instead. It does not campaign meanwhile,
 * so it waits only while a member leads that has passed its own scan. All members may have the same damage.
 */
export class Repair {
  private readonly peers: PeerConditions;
  private polledAt = Number.NEGATIVE_INFINITY;
  private sourceSeenAt = Number.NEGATIVE_INFINITY;
  private handedOverAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly replica: Replica,
    transport: PeerTransport,
    private readonly clock: Clock,
  ) {
    this.peers = new PeerConditions(replica.status.id, transport, pollTimeoutMs);
  }

  tick(isDamaged: boolean): void {
    const { replica } = this;
    if (!isDamaged) return replica.cancelRepair();
    const now = this.clock.now();
    if (now - this.polledAt >= pollMs) {
      if (now - this.polledAt > pollTimeoutMs) this.peers.clear();
      this.polledAt = now;
      this.peers.refresh(replica.status.confState);
    }
    if (replica.leads) this.handOver(now);
    else if (this.isSource(replica.leader)) {
      this.sourceSeenAt = now;
      replica.beginRepair();
    } else if (now - this.sourceSeenAt >= sourceLostMs) replica.cancelRepair();
  }

  private isSource(member: MemberId): boolean {
    const peer = this.peers.of(member);
    return peer?.isWorking === true && peer.data?.state === 'passed';
  }

  private handOver(now: number): void {
    if (now - this.handedOverAt < handOverMs) return;
    const { status } = this.replica;
    const unfit = status.confState.voters.filter((voter) => !this.isSource(voter));
    const heir = heirOf(status, unfit);
    if (heir !== undefined && this.replica.transferLeadership(heir)) this.handedOverAt = now;
  }
}
