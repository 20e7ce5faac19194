import { type Duration } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import { ConclaveError } from '../base/errors.js';
import { type ClientWarning, type Host, nodeHost } from '../base/host.js';
import { type KeyNamespace } from '../base/key-range.js';
import { type CallOptions, type KvStore } from '../base/kv-store.js';
import { heldUntil, type Release } from '../base/process-hold.js';
import { type Clock } from '../base/runtime.js';
import { readTtl } from './adoption.js';
import { LeaseTerm, type Stamp, stampOf } from './lease-term.js';
import { type Lease } from './lease.js';
import { LiveLease } from './live-lease.js';
import { LostLeases } from './lost-leases.js';
import { type Leases, type LeaseOptions, type LeaseInfo, defaultMarginMs, leaseTimes } from './leases.js';

const keepAliveDelay = 'conclave_client_keepalive_delay_seconds';

function starvation(leaseId: LeaseId, ttlMs: number, delayMs: number): ClientWarning {
  const late = `a keep-alive of lease ${leaseId.toString(16)} was sent ${Math.round(delayMs)} ms late`;
  const remedy = 'split long computations, move them to a worker thread, or use a longer ttl';
  return {
    code: 'keepalive-starved',
    message: `${late} (ttl ${ttlMs} ms): the event loop was blocked, or the process was paused; ${remedy}`,
    leaseId,
    delayMs,
  };
}

/**
 * Grants leases and keeps them alive. A key that is attached to a lease exists as long as the lease. If the host has a
 * `hold`, a lease keeps the process running.
 */
export class ClientLeases implements Leases {
  private readonly alive = new Set<LiveLease>();
  private readonly lost: LostLeases;

  constructor(
    private readonly store: KvStore,
    private readonly names: KeyNamespace,
    private readonly clock: Clock,
    private readonly host: Host = nodeHost,
  ) {
    this.lost = new LostLeases(store, clock);
  }

  async grant(options: LeaseOptions & CallOptions = {}): Promise<LiveLease> {
    const { ttlMs, marginMs } = leaseTimes(options);
    const sent = stampOf(this.clock);
    const answer = await this.store.leaseGrant({ TTL: BigInt(Math.ceil(ttlMs / 1_000)), ID: 0n }, options);
    // If the call was retried, `sent` is earlier than the answered request. That only shortens the first
    // term.
    return this.keepAlive(answer.ID, answer.header?.cluster_id ?? 0n, marginMs, sent, answer.TTL);
  }

  async adopt(id: LeaseId, options: Pick<LeaseOptions, 'margin'> & CallOptions = {}): Promise<LiveLease> {
    const sent = stampOf(this.clock);
    const ttlSeconds = await heldUntil(this.host, () => readTtl(this.store, this.clock, id, options));
    if (ttlSeconds <= 0n) {
      throw new ConclaveError('lease-not-found', `lease ${id.toString(16)} has ended`, false);
    }
    const ttlMs = Number(ttlSeconds) * 1_000;
    const { marginMs } = leaseTimes({ ttl: ttlMs, margin: options.margin ?? defaultMarginMs(ttlMs) });
    return this.keepAlive(id, 0n, marginMs, sent, ttlSeconds);
  }

  async grantOnce(ttl: Duration, options: CallOptions = {}): Promise<LeaseId> {
    const seconds = BigInt(Math.ceil(leaseTimes({ ttl }).ttlMs / 1_000));
    return (await this.store.leaseGrant({ TTL: seconds, ID: 0n }, options)).ID;
  }

  /** The time until the first lease is lost unless it is renewed. Infinity if none is being kept alive. */
  shortestRemainingMs(): number {
    return [...this.alive].reduce((ms, lease) => Math.min(ms, lease.remainingMs()), Infinity);
  }

  /** See {@link KvStore.expediteReconnection}. */
  expediteReconnection(): Release {
    return this.store.expediteReconnection?.() ?? (() => undefined);
  }

  private keepAlive(
    id: LeaseId,
    clusterId: bigint,
    marginMs: number,
    sent: Stamp,
    ttlSeconds: bigint,
  ): LiveLease {
    const term = new LeaseTerm(this.clock, marginMs, sent, Number(ttlSeconds) * 1_000);
    const release = this.host.hold?.();
    const lease = new LiveLease(this.store, this.clock, id, clusterId, term, {
      ended: (ended) => {
        release?.();
        this.onEnded(ended);
      },
      sent: (delayMs) =>
        this.host.telemetry?.meter?.measure(keepAliveDelay, {}, Math.max(0, delayMs) / 1_000),
      starved: (delayMs) => this.host.warn(starvation(id, term.grantedMs, delayMs)),
    });
    if (lease.isAlive()) this.alive.add(lease);
    return lease;
  }

  private onEnded(lease: LiveLease): void {
    this.alive.delete(lease);
    const reason = lease.lossReason ?? 'closed';
    if (reason === 'closed') return;
    const { telemetry } = this.host;
    telemetry?.meter?.count('conclave_client_losses_total', { kind: 'lease', reason });
    telemetry?.logger?.warn(`lease ${lease.id.toString(16)} is lost: ${reason}`, {
      lease: lease.id.toString(16),
      reason,
    });
  }

  async revoke(id: LeaseId, options?: CallOptions): Promise<void> {
    await this.store.leaseRevoke({ ID: id }, options);
  }

  /** Only for a lease that no other process may renew. See {@link LostLeases}. */
  revokeAfterLoss(lease: LiveLease, idle: () => Promise<void>): void {
    lease.state$.subscribe({ complete: () => void this.lost.revoke(lease, idle) });
  }

  async timeToLive(id: LeaseId, options: { readonly keys?: boolean } & CallOptions = {}): Promise<LeaseInfo> {
    const answer = await this.store.leaseTimeToLive({ ID: id, keys: options.keys ?? false }, options);
    return {
      id: answer.ID,
      remainingSeconds: answer.TTL,
      grantedSeconds: answer.grantedTTL,
      keys: answer.keys.map((key) => this.names.strip(key).toString('utf8')),
    };
  }

  async list(options?: CallOptions): Promise<readonly LeaseId[]> {
    const answer = await this.store.leaseLeases(options);
    return answer.leases.map((lease) => lease.ID);
  }

  /** Revokes every lease that this object has granted. Kept ones are still renewed, without keeping the process running. */
  async close(kept: ReadonlySet<Lease> = new Set()): Promise<void> {
    this.lost.close();
    for (const lease of this.alive.intersection(kept)) lease.setReferenced(false);
    await Promise.all([...this.alive.difference(kept)].map((lease) => lease.revoke()));
  }
}
