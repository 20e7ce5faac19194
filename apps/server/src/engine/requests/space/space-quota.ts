import { etcdserverpb, ProtocolError } from '@conclave/protocol';
import { type AutoCompactionOptions } from '../../replica/auto-compaction.js';
import { type MemberComponents } from '../member-components.js';
import { type Reply, type RequestCaller } from '../method.js';
import { AppAdmission } from './app-admission.js';
import { EarlyCompaction } from './early-compaction.js';
import { QuotaWarning } from './quota-warning.js';
import { SpaceAlarm } from './space-alarm.js';
import { type StoreUsage } from './store-usage.js';
import { type UsageReport, UsageReporter } from './usage-reporter.js';
import { costOf, type Write } from './write-kinds.js';

export interface SpaceOptions {
  readonly autoCompaction: AutoCompactionOptions;
  readonly spaceDirectory?: string | undefined;
}

/** Keeps the store within its quota: first by compacting early, then by limiting apps, and last by the NOSPACE alarm. */
export class SpaceQuota {
  readonly alarm: SpaceAlarm;
  private readonly warning: QuotaWarning;
  private readonly apps: AppAdmission;
  private readonly reporter: UsageReporter;
  private readonly early: EarlyCompaction | undefined;

  constructor(
    private readonly parts: MemberComponents,
    private readonly usage: StoreUsage,
    { autoCompaction, spaceDirectory: directory }: SpaceOptions,
  ) {
    const { quotaBackendBytes } = parts.limits;
    this.alarm = new SpaceAlarm(parts, directory && `${directory}/nospace-alarm`);
    const hasRetention = autoCompaction.retention > 0;
    this.warning = new QuotaWarning(parts.logger, quotaBackendBytes, hasRetention);
    this.apps = new AppAdmission(parts, usage);
    this.reporter = new UsageReporter(parts, usage, hasRetention);
    if ((hasRetention || autoCompaction.compactsWhenFull === true) && quotaBackendBytes > 0)
      this.early = new EarlyCompaction(parts, usage, directory && `${directory}/recent-revisions.json`);
  }

  /** Runs on every member, including those that receive no client writes. */
  tick(now: number): void {
    this.usage.tick();
    this.reporter.tick(now);
    this.early?.tick(now);
    this.alarm.tick(now);
    this.warning.check(now, this.parts.backend.spaceInUse, this.alarm.isRaised);
  }

  /**
   * @returns the reply to propose the write with. It must be called.
   * @throws ProtocolError NoSpace, and those of {@link AppAdmission.admit}
   */
  admit({ caller }: RequestCaller, write: Write, reply: Reply): Reply {
    const cost = costOf(write);
    if (cost === 0) return reply;
    const { machine, limits, backend } = this.parts;
    if (this.alarm.isRaised) {
      // A request that the CORRUPT alarm rejects must get that error, when it is applied.
      if (machine.cluster.isRaised(etcdserverpb.AlarmType.CORRUPT)) return reply;
      throw ProtocolError.of('NoSpace');
    }
    if (limits.quotaBackendBytes <= 0) return reply;
    const account = caller && this.usage.accounts.ofUser(caller.name);
    if (account !== undefined) return this.apps.admit(account, write, cost, reply);
    if (backend.spaceInUse + cost <= limits.quotaBackendBytes) return reply;
    const { hasApps, lastReserve } = this.usage;
    if (hasApps && lastReserve.usedBytes + cost <= limits.quotaBackendBytes) {
      // A lease has no revision that would be recorded.
      if (write === 'lease') lastReserve.spend(cost);
      return reply;
    }
    this.alarm.raise();
    throw ProtocolError.of('NoSpace');
  }

  report(): UsageReport {
    return this.reporter.report(this.early?.lastAt ?? -Infinity);
  }

  /** Resolves when no file is in use. */
  async stop(): Promise<void> {
    await Promise.all([this.early?.stop(), this.alarm.idle()]);
  }
}
