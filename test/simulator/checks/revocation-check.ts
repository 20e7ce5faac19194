import { Violation } from '../world/violation.js';
import { type CommittedLog } from './committed-log.js';

/** One turn of a worker with a lock or leadership. */
export interface LeaseUse {
  readonly who: string;
  isWorking(): boolean;
  /** After a loss, the time until the full TTL has passed on the worker's clock. Otherwise undefined. */
  ttlLeftMs(): number | undefined;
}

/** Checks that no worker hands its locks to others, by revoking their lease, while it may still rely on them. */
export class RevocationCheck {
  /** The leases that a worker has lost, and then revoked while the store still had them. */
  readonly revokedAfterLoss = new Set<bigint>();
  private readonly uses = new Map<bigint, LeaseUse[]>();

  constructor(private readonly log: CommittedLog) {}

  used(id: bigint, use: LeaseUse): void {
    this.uses.set(id, [...(this.uses.get(id) ?? []), use]);
  }

  /** Called when the request is sent, because it can take effect at any later time. */
  revoking(id: bigint): void {
    for (const use of this.uses.get(id) ?? []) {
      if (use.isWorking()) throw new Violation('M6', `${use.who} revokes lease ${id} while its work runs`);
      const leftMs = use.ttlLeftMs();
      if (leftMs === undefined) continue;
      if (leftMs >= 1)
        throw new Violation(
          'M6',
          `${use.who} revokes lease ${id} ${leftMs.toFixed(0)} ms before its TTL ends`,
        );
      if (this.log.isAlive(id, this.log.last)) this.revokedAfterLoss.add(id);
    }
  }
}
