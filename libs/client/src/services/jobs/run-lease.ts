import { Subject } from 'rxjs';
import { type LeaseId } from '../../base/entry.js';
import { type Lease } from '../../lease/lease.js';
import { type Leases } from '../../lease/leases.js';

/** The lease that shows that the runs of a client are alive. All share it, so it costs no write per run. */
export class RunLease {
  readonly losses$ = new Subject<void>();
  private lease: Lease | undefined;
  private granting: Promise<Lease> | undefined;

  constructor(private readonly leases: Leases) {}

  /** Undefined while the client has none that is alive. */
  get id(): LeaseId | undefined {
    return this.lease?.isAlive() === true ? this.lease.id : undefined;
  }

  async get(): Promise<LeaseId> {
    return this.id ?? (await (this.granting ??= this.grant())).id;
  }

  /** Call this when the store has reported a lease as missing, which the renewals would show only later. */
  discard(): void {
    void this.lease?.revoke();
    this.lease = undefined;
  }

  private async grant(): Promise<Lease> {
    try {
      this.lease = await this.leases.grant();
      this.lease.signal.addEventListener('abort', () => this.losses$.next(), { once: true });
      return this.lease;
    } finally {
      this.granting = undefined;
    }
  }
}
