import { ProtocolError } from '@conclave/protocol';
import { type Backend, type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { attachedKeys, detachAll } from './attached-keys.js';
import { type Lease, type LeaseEnd } from './lease.js';
import { LeaseQueue } from './lease-queue.js';
import { decodeLeaseId, decodeLeaseRow, encodeLeaseId, encodeLeaseRow, type LeaseRow } from './lease-row.js';

/** The longest TTL in seconds, the same as in etcd. */
export const leaseTtlSecondsMax = 9_000_000_000;

/** The shortest TTL in seconds. A lease must outlive the election of a new leader, as in etcd v3. */
export function minLeaseTtlSeconds(electionTimeoutMs: number): number {
  return Math.ceil((1.5 * electionTimeoutMs) / 1000);
}

export interface LessorOptions {
  /** After this time an expired lease that still exists is handed out again. Default 3,000. */
  readonly revokeRetryMs?: number;
  /** The largest number of leases that expire within a second after a change of leader. Default 750. */
  readonly expiriesPerSecondMax?: number;
  /**
   * The interval at which the leader proposes a checkpoint of a lease. Leases with shorter TTLs have no
   * checkpoints. Default 300.
   */
  readonly checkpointIntervalSeconds?: number | undefined;
  /** Called with the TTL of each lease that is granted, in seconds. */
  readonly onGranted?: (ttlSeconds: number) => void;
}

/** The replicated part of a lease. */
export interface LeaseInfo {
  readonly ttlSeconds: number;
  /** The seconds that were left at the last checkpoint; undefined when there is none. */
  readonly checkpointSeconds: number | undefined;
}

export interface LeaseTime {
  /** The whole seconds left, rounded down. 0 when the lease has expired and is about to be revoked. */
  readonly remainingSeconds: number;
  readonly grantedTtlSeconds: number;
}

/** A checkpoint that the leader should propose. */
export interface LeaseCheckpoint {
  readonly id: bigint;
  /** 0 deletes the stored checkpoint, because the lease was renewed since. */
  readonly remainingSeconds: number;
}

/** Totals since the start, for metrics. */
export interface LessorCounts {
  readonly granted: number;
  readonly revoked: number;
  readonly renewed: number;
  /** The leases that this member found expired as the leader. Each is counted once. */
  readonly expired: number;
}

const never = Number.POSITIVE_INFINITY;

/**
 * The leases of the store.
 *
 * The state is replicated: `grant`, `revoke`, `attach`, `detach` and `checkpoint` are called when entries are
 * applied, and do the same on every member. Time is not replicated. Only a leader measures it, between
 * `promote` and `demote`, and only to decide when it proposes a revoke. A lease never expires early: its time
 * starts when its grant was applied or later, and a new leader starts the time of all leases again.
 *
 * The caller passes all times, in monotonic milliseconds. The attached keys are only in the backend, not in
 * memory.
 */
export class Lessor {
  private readonly byId = new Map<bigint, Lease>();
  private readonly queue = new LeaseQueue<Lease>();
  /** Leases granted since the last call that passed the time. Their time starts with the next such call. */
  private unarmed: Lease[] = [];
  /** The leases that this leader started from a checkpoint, with the end that a full TTL would have given them. */
  private readonly fullTtlEndsMs = new Map<Lease, number>();
  private isLeading = false;
  private lastKeysVersion = 0;
  private readonly totals = { granted: 0, revoked: 0, renewed: 0, expired: 0 };
  private readonly revokeRetryMs: number;
  private readonly expiriesPerSecondMax: number;
  readonly checkpointIntervalMs: number;

  private constructor(
    private readonly backend: Backend,
    private readonly options: LessorOptions,
  ) {
    this.revokeRetryMs = options.revokeRetryMs ?? 3_000;
    this.expiriesPerSecondMax = options.expiriesPerSecondMax ?? 750;
    this.checkpointIntervalMs = (options.checkpointIntervalSeconds ?? 300) * 1000;
    assert(this.revokeRetryMs > 0, 'expired leases are not handed out in a loop');
    assert(this.expiriesPerSecondMax >= 1, 'leases may expire');
  }

  /** @throws BackendError when a stored lease cannot be read. */
  static recover(backend: Backend, options: LessorOptions = {}): Lessor {
    const lessor = new Lessor(backend, options);
    lessor.reload();
    return lessor;
  }

  /**
   * Reads all leases again, because a snapshot replaced the rows of the backend. Must not be called on a
   * leader. @throws BackendError
   */
  reload(): void {
    assert(!this.isLeading, 'the state of a leader is not replaced');
    this.byId.clear();
    this.backend.scan('lease', '', undefined, {}, (key, value) => {
      this.add(decodeLeaseId(key), decodeLeaseRow(value));
    });
  }

  get size(): number {
    return this.byId.size;
  }

  /** The number of keys attached to leases. This counts rows, so read it only for metrics. */
  get attachments(): number {
    return this.backend.count('leaseKey', '', undefined);
  }

  get counts(): LessorCounts {
    return this.totals;
  }

  has(id: bigint): boolean {
    return this.byId.has(id);
  }

  /**
   * True when the present lease with this id was granted by an entry up to `index`. False for a later lease
   * with the same id.
   */
  existedAt(id: bigint, index: number): boolean {
    const lease = this.byId.get(id);
    return lease !== undefined && lease.grantedAt <= index;
  }

  get(id: bigint): LeaseInfo | undefined {
    const lease = this.byId.get(id);
    if (lease === undefined) return undefined;
    const { ttlSeconds, checkpointSeconds } = lease;
    return { ttlSeconds, checkpointSeconds: checkpointSeconds === 0 ? undefined : checkpointSeconds };
  }

  /**
   * Creates a lease. `id` must not be 0, and `ttlSeconds` must be at least 1. The member that proposes the
   * grant has chosen the id and raised the TTL to the minimum.
   *
   * @param index The index of the entry that grants the lease.
   * @throws ProtocolError LeaseExist, LeaseTTLTooLarge
   */
  grant(id: bigint, ttlSeconds: number, index: number): void {
    assert(id !== 0n, 'a lease id is never 0');
    assert(Number.isInteger(ttlSeconds) && ttlSeconds >= 1, 'a TTL is a whole number of seconds, at least 1');
    if (ttlSeconds > leaseTtlSecondsMax) throw ProtocolError.of('LeaseTTLTooLarge');
    if (this.byId.has(id)) throw ProtocolError.of('LeaseExist');
    const row = { ttlSeconds, checkpointSeconds: 0, grantedAt: index };
    this.backend.put('lease', encodeLeaseId(id), encodeLeaseRow(row));
    const lease = this.add(id, row);
    if (this.isLeading) this.unarmed.push(lease);
    this.totals.granted++;
    this.options.onGranted?.(ttlSeconds);
  }

  /**
   * Removes the lease. Returns the keys that were attached, sorted. They are found and detached as the caller goes
   * through them, so it must go through all. It deletes them in one revision.
   *
   * @throws ProtocolError LeaseNotFound
   */
  revoke(id: bigint): Iterable<ByteString> {
    const lease = this.byId.get(id);
    if (lease === undefined) throw ProtocolError.of('LeaseNotFound');
    this.backend.delete('lease', encodeLeaseId(id));
    this.byId.delete(id);
    this.fullTtlEndsMs.delete(lease);
    if (lease.place !== -1) this.queue.remove(lease);
    this.totals.revoked++;
    return detachAll(this.backend, id);
  }

  /** Attaches a key. A key has at most one lease, so the caller must detach it from the former one. */
  attach(id: bigint, key: ByteString): void {
    const lease = this.byId.get(id);
    assert(lease !== undefined, 'keys are attached to existing leases');
    lease.keysVersion = ++this.lastKeysVersion;
    this.backend.put('leaseKey', encodeLeaseId(id) + key, noBytes);
  }

  /** Detaches a key. Does nothing when the key is not attached. */
  detach(id: bigint, key: ByteString): void {
    const lease = this.byId.get(id);
    if (lease !== undefined) lease.keysVersion = ++this.lastKeysVersion;
    this.backend.delete('leaseKey', encodeLeaseId(id) + key);
  }

  /** The keys attached to a lease, sorted: at most `limit`, from a key on. An unknown lease has none. */
  keysOf(id: bigint, from?: ByteString, limit?: number): ByteString[] {
    return attachedKeys(this.backend, id, from, limit);
  }

  /** A number that changes with the keys of the lease, and is never used again. Undefined for an unknown lease. */
  keysVersion(id: bigint): number | undefined {
    return this.byId.get(id)?.keysVersion;
  }

  /**
   * Stores how many seconds a lease has left, for the next leader. 0 deletes the stored value. An unknown
   * lease is ignored, because it was revoked after the checkpoint was proposed.
   */
  checkpoint(id: bigint, remainingSeconds: number): void {
    assert(
      Number.isInteger(remainingSeconds) && remainingSeconds >= 0,
      'a remainder is a whole number of seconds',
    );
    const lease = this.byId.get(id);
    if (lease === undefined) return;
    lease.checkpointSeconds = Math.min(remainingSeconds, lease.ttlSeconds);
    this.backend.put('lease', encodeLeaseId(id), encodeLeaseRow(lease));
    if (remainingSeconds === 0) this.restoreFullTtl(lease);
  }

  /**
   * This member became leader and starts to measure time. Every lease gets its full TTL, or what the last
   * checkpoint left of it. It also gets `extendMs`, the election timeout, during which no client could renew.
   * If too many leases would expire at the same time, their ends are spread.
   */
  promote(nowMs: number, extendMs: number): void {
    this.demote();
    this.isLeading = true;
    const leases = [...this.byId.values()];
    for (const lease of leases) {
      lease.expiresAtMs = nowMs + (lease.checkpointSeconds || lease.ttlSeconds) * 1000 + extendMs;
      lease.checkpointedAtMs = nowMs;
      if (lease.checkpointSeconds > 0)
        this.fullTtlEndsMs.set(lease, nowMs + lease.ttlSeconds * 1000 + extendMs);
    }
    leases.sort((a, b) => a.expiresAtMs - b.expiresAtMs);
    const rate = this.expiriesPerSecondMax;
    for (let at = 0; at < leases.length; at++) {
      if (at >= rate) {
        leases[at].expiresAtMs = Math.max(leases[at].expiresAtMs, leases[at - rate].expiresAtMs + 1000);
      }
      this.queue.add(leases[at], leases[at].expiresAtMs);
    }
  }

  /** This member is no longer the leader and stops measuring time. */
  demote(): void {
    this.isLeading = false;
    this.unarmed = [];
    this.fullTtlEndsMs.clear();
    this.queue.clear();
    for (const lease of this.byId.values()) {
      lease.expiresAtMs = never;
      lease.wasHandedOut = false;
    }
  }

  /**
   * Renews a lease for its full TTL and returns the TTL in seconds. Renewing never shortens what the lease
   * has left. Returns `'expired'` when the lease has expired and will be revoked; the caller waits for the
   * revoke and then answers that the lease is gone. Returns undefined when there is no such lease. Only for
   * leaders.
   */
  renew(id: bigint, nowMs: number): number | 'expired' | undefined {
    assert(this.isLeading, 'only a leader renews leases');
    this.armGranted(nowMs);
    const lease = this.byId.get(id);
    if (lease === undefined) return undefined;
    if (lease.expiresAtMs <= nowMs) return 'expired';
    // The lease is moved in the heap only when its old time has come. So a keepalive costs no move.
    lease.expiresAtMs = Math.max(lease.expiresAtMs, nowMs + lease.ttlSeconds * 1000);
    this.totals.renewed++;
    return lease.ttlSeconds;
  }

  /**
   * Returns at most `limit` expired leases, earliest first. The caller revokes them through the log. A lease
   * that still exists after the retry interval is returned again.
   */
  expired(nowMs: number, limit: number): readonly bigint[] {
    const ids: bigint[] = [];
    if (!this.isLeading) return ids;
    this.armGranted(nowMs);
    while (ids.length < limit) {
      const lease = this.nextDue();
      if (lease === undefined || lease.dueAtMs > nowMs) break;
      if (!lease.wasHandedOut) this.totals.expired++;
      lease.wasHandedOut = true;
      this.queue.move(lease, nowMs + this.revokeRetryMs);
      ids.push(lease.id);
    }
    return ids;
  }

  /**
   * The proposal to revoke an expired lease failed for certain. The lease is returned by the next call of
   * `expired`, without waiting for the retry interval.
   */
  notRevoked(id: bigint, nowMs: number): void {
    const lease = this.byId.get(id);
    if (lease !== undefined && lease.place >= 0) this.queue.move(lease, Math.min(lease.dueAtMs, nowMs));
  }

  /**
   * The time at which `expired` will have something to return. Undefined while no time is measured. A newly
   * granted lease counts only after the next call that passes the time.
   */
  get nextExpiryMs(): number | undefined {
    return this.nextDue()?.dueAtMs;
  }

  /** The time that a lease has left. On a member that does not lead, this is the full TTL. */
  timeToLive(id: bigint, nowMs: number): LeaseTime | undefined {
    if (this.isLeading) this.armGranted(nowMs);
    const lease = this.byId.get(id);
    if (lease === undefined) return undefined;
    const leftMs = this.isLeading ? lease.expiresAtMs - nowMs : lease.ttlSeconds * 1000;
    return { remainingSeconds: Math.max(0, Math.floor(leftMs / 1000)), grantedTtlSeconds: lease.ttlSeconds };
  }

  /** All leases with their present ends, in no order. An end is infinite while its time is not measured. */
  leases(): LeaseEnd[] {
    return Array.from(this.byId.values(), ({ id, expiresAtMs }) => ({ id, expiresAtMs }));
  }

  /**
   * Returns at most `limit` checkpoints that are due, each once per interval. They keep leases with a long
   * TTL from starting again with every new leader. Only for leaders.
   */
  dueCheckpoints(nowMs: number, limit: number): readonly LeaseCheckpoint[] {
    const due: LeaseCheckpoint[] = [];
    if (!this.isLeading) return due;
    this.armGranted(nowMs);
    for (const lease of this.byId.values()) {
      if (due.length >= limit) break;
      if (lease.ttlSeconds * 1000 <= this.checkpointIntervalMs || lease.expiresAtMs <= nowMs) continue;
      if (nowMs - lease.checkpointedAtMs < this.checkpointIntervalMs) continue;
      lease.checkpointedAtMs = nowMs;
      const leftSeconds = Math.ceil((lease.expiresAtMs - nowMs) / 1000);
      due.push({ id: lease.id, remainingSeconds: leftSeconds >= lease.ttlSeconds ? 0 : leftSeconds });
    }
    return due;
  }

  private add(id: bigint, { ttlSeconds, checkpointSeconds, grantedAt }: LeaseRow): Lease {
    const lease: Lease = {
      id,
      ttlSeconds,
      grantedAt,
      checkpointSeconds,
      keysVersion: ++this.lastKeysVersion,
      expiresAtMs: never,
      checkpointedAtMs: 0,
      wasHandedOut: false,
      dueAtMs: never,
      place: -1,
    };
    this.byId.set(id, lease);
    return lease;
  }

  /**
   * A member can become leader before it has applied the entry with which an acknowledged renewal deleted a
   * checkpoint. It has then started the lease with too little time.
   */
  private restoreFullTtl(lease: Lease): void {
    const endMs = this.fullTtlEndsMs.get(lease);
    this.fullTtlEndsMs.delete(lease);
    // A lease whose revocation was proposed must not become renewable again.
    if (endMs !== undefined && !lease.wasHandedOut) lease.expiresAtMs = Math.max(lease.expiresAtMs, endMs);
  }

  private armGranted(nowMs: number): void {
    if (this.unarmed.length === 0) return;
    for (const lease of this.unarmed) {
      if (this.byId.get(lease.id) !== lease) continue;
      lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
      lease.checkpointedAtMs = nowMs;
      this.queue.add(lease, lease.expiresAtMs);
    }
    this.unarmed = [];
  }

  /** The lease that is due first. Renewed leases are moved to their new times before. */
  private nextDue(): Lease | undefined {
    for (;;) {
      const lease = this.queue.peek();
      if (lease === undefined || lease.dueAtMs >= lease.expiresAtMs) return lease;
      this.queue.move(lease, lease.expiresAtMs);
    }
  }
}

const noBytes = new Uint8Array(0);
