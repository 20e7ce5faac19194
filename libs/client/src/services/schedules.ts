import { type Duration } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { heldUntil } from '../base/process-hold.js';
import { explained } from '../concurrency/permission-error.js';
import { type Location, type MigrationOptions } from '../concurrency/scopes.js';
import { leaseTimes } from '../lease/leases.js';
import { type ServiceContext } from './context.js';
import { putOnce, randomName } from './own-put.js';

export interface OnceOptions extends MigrationOptions {
  /**
   * How long the claim is remembered. It must be longer than the difference between the instances' clocks,
   * and shorter than the time between two runs. At least 2 s; default 1 minute.
   */
  readonly ttl?: Duration;
}

/** Lets one of several instances run a scheduled job. For each due time the first one to claim it wins. */
export class Schedules {
  private claims = 0;

  constructor(private readonly context: ServiceContext) {}

  /**
   * Claims one run. Returns true for exactly one caller per name and due time, as long as the claim is
   * remembered. It fails closed: when the store does not answer it rejects, and possibly no instance runs the
   * job.
   *
   * @throws InvalidArgumentError for an empty name or an invalid date; any ConclaveError of the store
   * (rejects).
   */
  async claim(name: string, dueAt: Date, options: OnceOptions = {}): Promise<boolean> {
    const { scopes, log } = this.context;
    const location = scopes.locate('schedules', name, options);
    if (Number.isNaN(dueAt.getTime()))
      throw new InvalidArgumentError(`schedule '${name}': dueAt is not a valid date`);
    const { ttl = '1m' } = options;
    leaseTimes({ ttl });
    scopes.warnIfShared(location);
    log.declare('schedules', name, options);
    return explained(this.claimAt(location, dueAt.toISOString(), ttl), scopes, location);
  }

  private async claimAt({ prefix, former }: Location, due: string, ttl: Duration): Promise<boolean> {
    const { kv, leases, host, random } = this.context;
    const key = prefix + due;
    const twin = former === undefined ? undefined : former + due;
    // Most instances come too late. This read spares them a lease.
    if ((await kv.get(key)) !== null) return false;
    const lease = await leases.grantOnce(ttl);
    this.claims += 1;
    const value = JSON.stringify({ by: host.identity, claim: `${this.claims}-${randomName(random)}` });
    const outcome = await heldUntil(host, () => putOnce(this.context, { key, twin, value, lease }));
    if (outcome.kind === 'put') return true;
    await leases.revoke(lease).catch(() => undefined);
    return false;
  }
}
