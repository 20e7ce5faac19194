import { type JobEntry, type JobRecord } from '@conclave/config-model';
import { dateAt } from '../../base/runtime.js';
import { lastTimeOf } from './entries.js';
import { type JobLog } from './job-context.js';
import { type ScheduleSource } from './schedule-source.js';

interface WarningOptions {
  readonly log: JobLog;
  readonly graceMs: number;
  readonly catchUpMs?: number | undefined;
}

/** Logs each gap of a job, and each kind of problem, once. */
export class JobWarnings {
  private readonly kinds = new Set<string>();
  private loggedThrough = 0;

  constructor(
    private readonly name: string,
    private readonly options: WarningOptions,
  ) {}

  has(kind: string): boolean {
    return this.kinds.has(kind);
  }

  once(kind: string, problem: string): void {
    if (!this.kinds.has(kind)) this.options.log('warn', `the job '${this.name}' ${problem}`);
    this.kinds.add(kind);
  }

  missed(gap: JobEntry): void {
    if (lastTimeOf(gap) <= this.loggedThrough) return;
    this.loggedThrough = lastTimeOf(gap);
    const [first, last] = [gap.at, lastTimeOf(gap)].map((time) => dateAt(time).toISOString());
    const times =
      gap.until === undefined
        ? `the run due ${first}`
        : `${gap.count ?? 'all'} runs from ${first} to ${last}`;
    const remedy = this.options.catchUpMs === undefined ? '; if it is needed, use conclave jobs run' : '';
    this.options.log('warn', `schedule '${this.name}' missed ${times}: no instance ran it in time${remedy}`);
  }

  noSchedule(isReleaseValid: boolean): void {
    const reason = isReleaseValid
      ? 'a canary may not set it; finish the rollout or trial'
      : 'the released one is invalid without local values; correct the release';
    this.once(reason, `has no stored schedule, and ${reason}`);
  }

  slowMember(): void {
    this.once(
      'slow-member',
      "continues from the time of its record, because the store's clock is behind that; synchronize the member's clock with NTP",
    );
  }

  ifZonesDiffer({ schedule: stored, configRevision }: JobRecord, source: ScheduleSource): void {
    // Another release may have set a zone.
    if (this.has('zone') || configRevision !== source.config?.origin().revision) return;
    const { expression, timeZone } = source.own().schedule;
    if (expression !== stored.expression || timeZone === stored.timeZone || !source.hasDefaultZone()) return;
    this.once(
      'zone',
      `has this machine's time zone, ${timeZone}, but another instance has scheduled it in ${stored.timeZone}, so it can run at the times of either zone or both; set timeZone`,
    );
  }

  ifBehind(record: JobRecord | undefined, dueMs: number): void {
    if (record === undefined || record.through <= dueMs + 2 * this.options.graceMs) return;
    const through = dateAt(record.through).toISOString();
    this.once(
      'behind',
      `is recorded up to ${through}, so this instance leaves out earlier times that may have run; check the clocks of all instances`,
    );
  }
}
