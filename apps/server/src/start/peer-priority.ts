/** Without a quorum, probes and operators must not wait behind a throttled crowd for longer than this. */
const priorityMs = 3_000;

/**
 * Decides when client handshakes are throttled in favor of the peers: from a member's start until it has reached its
 * cluster. The priority never returns, because clients must move quickly in a failover.
 */
export class PeerPriority {
  private endsAt = Infinity;
  private hasReachedCluster = (): boolean => false;

  constructor(private readonly clock: { now(): number }) {}

  /** Starts the time limit. Call it when the member has recovered its data, and can serve requests. */
  endWhen(hasReachedCluster: () => boolean): void {
    this.hasReachedCluster = hasReachedCluster;
    this.endsAt = this.clock.now() + priorityMs;
  }

  readonly isActive = (): boolean => {
    if (this.clock.now() < this.endsAt && this.hasReachedCluster()) this.endsAt = -Infinity;
    return this.clock.now() < this.endsAt;
  };
}
