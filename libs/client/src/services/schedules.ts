import { maxHoldMsOf } from '../concurrency/locks/hold-limit.js';
import { withRunLimit } from './jobs/run-limit.js';
import { throwIfCancelled } from '../base/cancellation.js';
import { type Duration } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { heldUntil } from '../base/process-hold.js';
import { type Clock } from '../base/runtime.js';
import { whenAborted } from '../base/stop.js';
import { explained } from '../concurrency/claims/permission-error.js';
import { type Location, type MigrationOptions } from '../concurrency/claims/scopes.js';
import { type Lease } from '../lease/lease.js';
import { leaseTimes } from '../lease/leases.js';
import { type ServiceContext } from './context.js';
import { ClaimLeases } from './jobs/claim-leases.js';
import { untilMembersReach } from './jobs/fast-clock.js';
import { type JobAccess, type JobConfiguration } from './jobs/job-context.js';
import { JobLedger, type LedgerOptions } from './jobs/job-ledger.js';
import { type JobRun } from './jobs/job-runner.js';
import { RunLease } from './jobs/run-lease.js';
import { sourceOf } from './jobs/schedule-source.js';
import { type JobOptions, jobTimes, type ScheduledJob, TimedJob } from './jobs/timed-job.js';
import { putOnce, randomName } from './own-put.js';

export interface OnceOptions extends MigrationOptions {
  /**
   * How long the claim is kept. It must be longer than the difference between the instances' clocks,
   * and shorter than the time between two runs. At least 2 s; default 1 minute.
   */
  readonly ttl?: Duration;
}

/** What the NestJS decorators need for a job whose timer is not the SDK's. */
export interface JobSupport {
  readonly configuration: JobConfiguration;
  /** @param clock that of the timer; default: the client's. */
  open(name: string, scoping: MigrationOptions, options: LedgerOptions, clock?: Clock): JobLedger;
}

const supports = new WeakMap<object, JobSupport>();

/** Undefined for a mock, and for a client of another copy of the SDK. */
export function jobSupportOf(schedules: object): JobSupport | undefined {
  return supports.get(schedules);
}

/** Lets one of several instances run a scheduled job. For each due time the first one to claim it wins. */
export class Schedules {
  private claims = 0;

  private readonly support: JobSupport;

  constructor(
    private readonly context: ServiceContext,
    access: JobAccess,
  ) {
    const lease = new RunLease(access.leases);
    const claimLeases = new ClaimLeases(access.leases, context.clock);
    const open: JobSupport['open'] = (name, scoping, options, clock = context.clock) => {
      const location = context.scopes.locate('schedules', name, scoping);
      return new JobLedger(
        { context: { ...context, clock: context.time.delayed(clock) }, access, lease, claimLeases, location },
        options,
      );
    };
    supports.set(this, (this.support = { configuration: access.configuration, open }));
  }

  /**
   * Runs a function at each scheduled time on one instance, and records every time. A time never runs twice. Errors
   * and missed times are warnings with the code `job-problem`.
   *
   * The instance that ran the job last claims first. If it is unreachable, another one starts the run up to a second later.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   * const job = client.schedules.job('reports', ({ dueAt }) => console.log('report for', dueAt), {
   *   schedule: { expression: '0 3 * * *', timeZone: 'UTC' },
   *   catchUp: '6h',
   * });
   * process.once('SIGTERM', () => void job.stop().then(() => client.close()));
   * ```
   *
   * @throws InvalidArgumentError for an empty name, an invalid schedule or invalid durations; ClosedError.
   */
  job<C>(name: string, work: (run: JobRun) => unknown, options: JobOptions<C>): ScheduledJob {
    const { context, support } = this;
    const { scope, migrateFrom, waitForCompletion } = options;
    const scoping = { scope, migrateFrom };
    throwIfCancelled(context.closing);
    const times = jobTimes(options);
    const limitMs = maxHoldMsOf(options.maxHold);
    context.log.declare('schedules', name, scoping);
    return new TimedJob({
      ...times,
      name,
      work,
      limited: (run) => withRunLimit(context.clock, name, limitMs, run),
      context: { ...context, clock: context.time.delayed(context.clock) },
      source: sourceOf(name, options, support.configuration),
      markers: waitForCompletion
        ? {
            mark: (ttl) => this.markRunning(name, { ...scoping, ttl }),
            revoke: (id) => context.leases.revoke(id),
          }
        : undefined,
      open: (own) => support.open(name, scoping, own),
    });
  }

  /**
   * Claims one run. Returns true for exactly one caller per name and due time, until the claim expires. Unlike
   * {@link job}, it leaves no record. It fails closed: if the store does not respond, it rejects, and possibly no
   * instance runs the job. If this instance's clock is more than a minute ahead, it waits until the store's time
   * reaches `dueAt`.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   * // Every instance must pass the same time, so round it to the schedule.
   * const dueAt = new Date(Math.floor(Date.now() / 60_000) * 60_000);
   * if (await client.schedules.claim('cleanup', dueAt)) console.log('this instance runs the cleanup');
   * await client.close();
   * ```
   *
   * @throws InvalidArgumentError for an empty name or an invalid date; any ConclaveError of the store
   * (rejects).
   */
  async claim(name: string, dueAt: Date, options: OnceOptions = {}): Promise<boolean> {
    const { scopes, log, time, host } = this.context;
    const location = scopes.locate('schedules', name, options);
    if (Number.isNaN(dueAt.getTime()))
      throw new InvalidArgumentError(`schedule '${name}': dueAt is not a valid date`);
    const { ttl = '1m' } = options;
    leaseTimes({ ttl });
    log.declare('schedules', name, options);
    if (time.isUnconfirmed || time.aheadMs() > 0)
      await heldUntil(host, () => untilMembersReach(this.context, name, dueAt.getTime()));
    return explained(this.claimAt(location, dueAt.toISOString(), ttl), scopes, location);
  }

  /**
   * Marks the schedule as running until you revoke the returned lease. Returns null while another run is marked.
   * Closing the client does not stop the run, so the marker stays. After a `drain` of `close()`, it expires with `ttl`.
   *
   * @throws InvalidArgumentError for an empty name; any ConclaveError of the store (rejects).
   */
  async markRunning(name: string, options: OnceOptions = {}): Promise<Lease | null> {
    const { scopes, host, log } = this.context;
    const location = scopes.locate('schedules', name, options);
    log.declare('schedules', name, options);
    return explained(
      heldUntil(host, () => this.markAt(location, options.ttl ?? '1m')),
      scopes,
      location,
    );
  }

  private async markAt({ name, prefix, former }: Location, ttl: Duration): Promise<Lease | null> {
    const { leases, drained, kept } = this.context;
    const lease = await leases.grant({ ttl });
    kept.reserve(lease);
    const keys = { key: `${prefix}running`, twin: former === undefined ? undefined : `${former}running` };
    try {
      const outcome = await putOnce(this.context, { ...keys, value: this.newValue(), lease: lease.id });
      if (outcome.kind === 'taken') return await lease.revoke().then(() => null);
      // The response may have taken longer than the lease's term.
      if (!lease.isAlive()) throw lease.signal.reason as Error;
      throwIfCancelled(drained);
    } catch (error) {
      void lease.revoke();
      throw error;
    }
    // A run that outlasts the drain of `close` keeps its marker, so the client must not revoke this lease.
    const forget = whenAborted(drained, () => this.keepMarker(name, lease));
    lease.signal.addEventListener('abort', forget, { once: true });
    return lease;
  }

  private keepMarker(name: string, lease: Lease): void {
    // The connection must outlast a revocation that the run has begun.
    const release = async (): Promise<void> =>
      lease.lossReason === 'closed' ? lease.revoke() : lease.abandon();
    const what = `the running marker of schedule '${name}'`;
    if (!this.context.kept.keep({ what, lease, limitAt: () => Infinity, release })) lease.abandon();
  }

  private newValue(): string {
    const { host, random } = this.context;
    this.claims += 1;
    return JSON.stringify({ by: host.identity, claim: `${this.claims}-${randomName(random)}` });
  }

  private async claimAt({ prefix, former }: Location, due: string, ttl: Duration): Promise<boolean> {
    const { kv, leases, host } = this.context;
    const key = prefix + due;
    const twin = former === undefined ? undefined : former + due;
    // Most instances come too late. This read spares them a lease.
    if ((await kv.get(key)) !== null) return false;
    const lease = await leases.grantOnce(ttl);
    const value = this.newValue();
    const outcome = await heldUntil(host, () => putOnce(this.context, { key, twin, value, lease }));
    if (outcome.kind === 'put') return true;
    await leases.revoke(lease).catch(() => undefined);
    return false;
  }
}
