import { timesBetween } from '../jobs/calendar.js';
import { type JobPlan } from '../jobs/job-profile.js';
import { type Schedule } from '../world/schedule.js';
import { Violation } from '../world/violation.js';
import { type CommittedLog } from './committed-log.js';
import { JobHistory, type Statement } from './job-history.js';
import { wasDeleted } from './leased-keys.js';

/** Keeps the rows of jobs out of the ranges of other clients. */
export const jobKeyPrefix = '/jobs/';

/** The newest runs may still be in progress. */
const inProgressMs = 2_000;
const periodMaxMs = 5_000;

/** How many times had each final state, and how many runs had each trigger. */
export type JobCounts = Readonly<Record<string, number>>;

/** A call of the job's function. */
export interface Run {
  readonly instance: string;
  /** The store's revision when it began. */
  readonly revision: number;
  state: 'running' | 'succeeded' | 'failed';
  /** For a run beyond `maxHold`: the store's revision when its function or its grace period ended. */
  limitedAt?: number;
}

/** Compares the calls of one job's function with its schedule and with all versions of its record. */
export class JobCheck {
  /** The names of the processes that have died. */
  readonly dead = new Set<string>();
  counts: Record<string, number> = {};
  private readonly runs = new Map<number, Run>();

  constructor(
    readonly plan: JobPlan,
    private readonly log: CommittedLog,
    private readonly schedule: Pick<Schedule, 'fail'>,
  ) {}

  /** Checks J1. The caller sets the state of the result when the run ends. */
  began(time: number, instance: string): Run {
    const earlier = this.runs.get(time);
    if (earlier !== undefined)
      this.schedule.fail(this.violation('J1', time, `runs on ${instance}, and ran on ${earlier.instance}`));
    const run: Run = { instance, revision: this.log.model.revision, state: 'running' };
    this.runs.set(time, run);
    return run;
  }

  /** A run beyond `maxHold` has returned, or its grace period ends. From now on, it may be recorded as failed. */
  exceededLimit(time: number): void {
    const run = this.runs.get(time)!;
    run.state = 'failed';
    run.limitedAt = this.log.model.revision;
  }

  failLimit(time: number, problem: string): void {
    this.schedule.fail(this.violation('J6', time, problem));
  }

  /** Checks J7, at the end of the time's grace period. */
  requireRun(time: number, interruption: string): void {
    if (!this.runs.has(time))
      throw this.violation('J7', time, `never ran, although the ${interruption} ended in time`);
  }

  /** Checks J2 to J6 in a healed cluster, at the true date `now`. */
  end(now: number): void {
    const until = now - inProgressMs;
    this.counts = {};
    const { plan, runs } = this;
    const { history, revision } = this.log.model;
    const rows = new JobHistory(history, `${jobKeyPrefix}schedules/${plan.name}/`, plan.schedule, revision);
    const newest = new Map<number, Statement>();
    for (const statement of rows.statements()) {
      this.checkTruth(statement);
      newest.set(statement.time, statement);
    }
    const { since } = rows;
    if (since === undefined) throw new Violation('J2', `${plan.name} has no record`);
    for (const time of [...timesBetween(plan.schedule, since + 1, until), ...runs.keys(), ...rows.requests])
      if (!newest.has(time)) throw this.violation('J2', time, 'has never had an entry');
    for (const statement of newest.values()) {
      const { startedAt = 0, instance = '' } = statement.entry;
      if (startedAt <= until || startedAt > now || this.dead.has(instance))
        this.checkFinal(statement, rows.isActive(statement.entry));
    }
    for (const time of timesBetween(plan.schedule, until - periodMaxMs, until))
      if ((newest.get(time)?.entry.state ?? 'missed') === 'missed')
        throw this.violation('J5', time, 'was missed, although all faults had ended');
    if (plan.maxHoldMs !== undefined) this.checkLimits(newest, until);
  }

  /** A run beyond `maxHold` keeps its claim, and blocks no later run. */
  private checkLimits(newest: ReadonlyMap<number, Statement>, until: number): void {
    const { plan, log } = this;
    const limited = [...this.runs].filter(([, run]) => run.limitedAt !== undefined);
    this.counts.limits = limited.length;
    for (const [time, run] of limited) {
      const key = `${jobKeyPrefix}schedules/${plan.name}/${new Date(time).toISOString()}`;
      const claim = log.model.history.at(key, run.revision);
      if (claim !== undefined && wasDeleted(log, claim))
        throw this.violation('J6', time, 'had its claim deleted');
    }
    for (const time of timesBetween(plan.schedule, until - periodMaxMs, until))
      if (newest.get(time)?.entry.state === 'skipped')
        throw this.violation('J6', time, 'was skipped, although all hung runs had exceeded their limit');
  }

  /** No version may contradict what had happened when it was written. */
  private checkTruth({ time, entry: { state, instance }, revision }: Statement): void {
    const run = this.runs.get(time);
    const hadRun = run !== undefined && run.revision < revision;
    if (state === 'failed' && revision <= (run?.limitedAt ?? 0))
      throw this.violation('J6', time, `is failed at revision ${revision}, while it ran in its grace period`);
    const isTrue = {
      succeeded: hadRun && run.state === state && run.instance === instance,
      failed: hadRun && run.state === state && run.instance === instance,
      running: !hadRun || run.instance === instance,
      lost: !hadRun || run.instance === instance,
      missed: !hadRun,
      skipped: run === undefined && this.plan.waitsForCompletion,
      // These worlds have no restores.
      unknown: false,
    }[state];
    if (!isTrue)
      throw this.violation('J3', time, `is ${state} at revision ${revision}, but ${describe(run)}`);
  }

  /** After healing, only the death of its instance excuses a missing result. */
  private checkFinal({ time, entry }: Statement, isActive: boolean): void {
    const run = this.runs.get(time);
    const state = entry.state === 'running' && !isActive ? 'lost' : entry.state;
    const isOpen = state === 'running' || (state === 'lost' && !this.dead.has(entry.instance ?? ''));
    if (isOpen) throw this.violation('J4', time, `stays ${state} on ${entry.instance}, and ${describe(run)}`);
    if (state === 'missed' && run !== undefined)
      throw this.violation('J3', time, `is missed, but ${describe(run)}`);
    for (const kind of [state, entry.trigger ?? []].flat()) this.counts[kind] = (this.counts[kind] ?? 0) + 1;
  }

  private violation(property: string, time: number, problem: string): Violation {
    return new Violation(property, `${this.plan.name}, due ${new Date(time).toISOString()}, ${problem}`);
  }
}

function describe(run: Run | undefined): string {
  return run === undefined
    ? 'it never ran'
    : `it began on ${run.instance} at revision ${run.revision} (${run.state})`;
}
