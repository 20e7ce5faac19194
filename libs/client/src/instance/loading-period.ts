import { loadingMaxMs } from '@conclave/config-model';
import { type Clock } from '../base/runtime.js';
import { type Loading } from '../config/model/preloaded.js';
import { type Lease } from '../lease/lease.js';
import { type Standby } from '../lease/live-lease.js';
import { never, type SharedLease, slots } from './standby-renewals.js';

export interface StandbyThread {
  add(lease: SharedLease): void;
  stop(): void;
}

/** The thread starts with the first lease, so a process that listens before its first report needs none. */
export class LoadingPeriod implements Loading {
  isActive = true;
  private endsAt: number;
  private thread: StandbyThread | undefined;
  private readonly listeners = new Set<() => void>();

  constructor(
    private readonly clock: Clock,
    private readonly start: (endsAt: number) => StandbyThread,
  ) {
    this.endsAt = clock.monotonic() + loadingMaxMs;
    clock.setTimer(loadingMaxMs, () => this.end());
  }

  standbyFor(lease: Lease): Standby | undefined {
    if (!this.isActive) return undefined;
    const { clock } = this;
    const times = new BigInt64Array(new SharedArrayBuffer(16)).fill(never);
    lease.state$.subscribe(({ kind }) => {
      // The main thread renews after a third of the TTL.
      const overdueAt = clock.monotonic() + lease.remainingMs() - lease.ttlMs / 2;
      Atomics.store(times, slots.overdueAt, kind === 'lost' ? never : BigInt(Math.floor(overdueAt)));
    });
    try {
      this.thread ??= this.start(this.endsAt);
    } catch {
      // Node's permission model can forbid threads.
      this.end();
      return undefined;
    }
    this.thread.add({ id: lease.id, times });
    return {
      renewalAgeMs: () => {
        const renewedAt = Atomics.load(times, slots.renewedAt);
        return renewedAt === never ? undefined : clock.monotonic() - Number(renewedAt);
      },
      wasActive: (agoMs) => clock.monotonic() - agoMs < this.endsAt,
    };
  }

  onEnd(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  end(): void {
    if (!this.isActive) return;
    this.isActive = false;
    this.endsAt = Math.min(this.endsAt, this.clock.monotonic());
    this.thread?.stop();
    for (const listener of this.listeners) listener();
  }
}
