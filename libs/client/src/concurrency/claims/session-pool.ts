import { abortable } from '../../base/cancellation.js';
import { type LeaseId } from '../../base/entry.js';
import { heldUntil, type Holder, type Release } from '../../base/process-hold.js';
import { type StopSignal } from '../../base/stop.js';
import { type ClientLeases } from '../../lease/client-leases.js';
import { type Lease } from '../../lease/lease.js';
import { type CoordinationLog } from './coordination-log.js';
import { LiveSession } from './live-session.js';

/**
 * The shared sessions of a client, one per TTL and margin. A session is granted on first use, and replaced
 * when it is lost or retired. So a process has one lease, however many locks it takes.
 *
 * Only these sessions are revoked after a loss: `Leadership.record` rejects them, so no other process resumes one.
 */
export class SessionPool {
  private readonly granted = new Map<string, LiveSession>();
  private readonly granting = new Map<string, Promise<LiveSession>>();
  private isClosed = false;

  /**
   * @param leases must not keep the process running by themselves. A session does, through the holder, while
   * it is in use.
   */
  constructor(
    private readonly leases: ClientLeases,
    private readonly holder: Holder,
    private readonly log: CoordinationLog,
  ) {}

  /**
   * Returns the session for this TTL and margin. @throws ConclaveError (rejects) when no lease can be
   * granted; CancelledError when the signal aborts first.
   */
  async get(ttlMs: number, marginMs: number, signal: StopSignal): Promise<LiveSession> {
    const name = `${ttlMs}/${marginMs}`;
    const session = this.granted.get(name);
    if (session !== undefined && !session.retired && session.isAlive()) return session;
    let granting = this.granting.get(name);
    if (granting === undefined) {
      granting = this.grant(name, ttlMs, marginMs);
      this.granting.set(name, granting);
      granting.catch(() => undefined);
    }
    return abortable(granting, signal);
  }

  /** Takes over an existing lease as a session that is not shared. Only its claims keep the process running. */
  async adopt(id: LeaseId, options: Parameters<ClientLeases['adopt']>[1]): Promise<LiveSession> {
    const lease = await heldUntil(this.holder, () => this.leases.adopt(id, options));
    return new LiveSession(lease, false, this.holder);
  }

  /** Shortens the pauses between connection attempts while a claim waits. Call the result when the wait ends. */
  beginWait(): Release {
    return this.leases.expediteReconnection();
  }

  private async grant(name: string, ttlMs: number, marginMs: number): Promise<LiveSession> {
    try {
      const lease = await this.leases.grant({ ttl: ttlMs, margin: marginMs });
      const session = new LiveSession(lease, true, this.holder);
      this.leases.revokeAfterLoss(lease, () => session.work.idle());
      if (this.isClosed) await session.close();
      else this.granted.set(name, this.log.opened(session));
      return session;
    } finally {
      this.granting.delete(name);
    }
  }

  /** Revokes all sessions, except those with a kept lease. */
  async close(kept: ReadonlySet<Lease>): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled(this.granting.values());
    const unused = [...this.granted.values()].filter(({ lease }) => !kept.has(lease));
    await Promise.all(unused.map((session) => session.close()));
    this.granted.clear();
  }
}
