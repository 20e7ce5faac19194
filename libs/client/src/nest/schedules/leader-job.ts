import { type Leadership } from '../../concurrency/elections/leadership.js';
import { type Clock, dateAt, type Timer } from '../../base/runtime.js';
import { type StoreTime, storeTimeOf } from '../../base/store-time.js';
import { type EndRun, type JobLedger, type Occasion } from '../../services/jobs/job-ledger.js';
import { recorded, type RunOutcome } from '../../services/jobs/job-runner.js';
import { jobSupportOf } from '../../services/schedules.js';
import { underLeadership } from '../leadership/leader-only.js';
import { logFailure } from '../methods/log-failure.js';
import { type MethodCall } from '../methods/wrapped-method.js';
import { type Connections } from '../module/connections.js';
import { scopingOf } from '../module/named-scopes.js';
import { clockOf } from '../module/started-client.js';
import { type Application, applicationOf } from '../shutdown/application.js';
import { type CronOptions } from './cron-options.js';
import { isStarted, type RecordedJob, timerSource, toLogger } from './recorded-job.js';
import { type CronJobLike, type JobTimers, type ScheduledJobs } from './scheduled-jobs.js';
import { dropRepeatedTicks } from './timer-observer.js';

export interface LeaderSettings {
  readonly name: string;
  /** `Class.method`. */
  readonly title: string;
  readonly election: string;
  readonly connection: string | undefined;
  readonly waitForCompletion: boolean;
  readonly disabled: boolean;
  readonly isDelayed: boolean;
  readonly cron: CronOptions;
  /** The `context` option of the job's timers. */
  readonly context: object;
}

const graceMs = 30_000;
const vacancyCheckMs = 5_000;

/** One `@LeaderCron` job in one application. Only the leader writes its record, and no run waits for that. */
export class LeaderJob implements RecordedJob {
  readonly ledger: JobLedger | undefined;
  private readonly application: Application;
  private readonly clock: Clock;
  private readonly time: StoreTime | undefined;
  private runs = 0;
  private requestedRuns = 0;

  constructor(
    private readonly settings: LeaderSettings,
    connections: Connections,
  ) {
    const { name, election, connection, waitForCompletion } = settings;
    const { jobs, roles, work } = (this.application = applicationOf(connections));
    const options = connections.options(connection);
    const { scope } = scopingOf(options, 'elections', election);
    this.clock = clockOf(options);
    this.time = storeTimeOf(connections.client(connection));
    const timers = (): readonly CronJobLike[] => timersOf(settings, jobs);
    if (timers().length === 0 || !jobs.ownsRecord(name, settings.context)) return;
    this.ledger = jobSupportOf(connections.client(connection).schedules)?.open(
      name,
      { scope },
      {
        ...{ kind: 'leader', graceMs, skipsTicks: waitForCompletion, log: toLogger },
        source: timerSource(() => timers()[0]!, settings.cron),
        isActive: () => work.takesRuns && this.leadership !== undefined && timers().some(isStarted),
        activations$: roles.declare(election, connection).elected$,
        onOccasion: (occasion) => jobs.runFor(name, occasion),
      },
      this.clock,
    );
  }

  private get leadership(): Leadership | undefined {
    return this.application.roles.declare(this.settings.election, this.settings.connection).leadership;
  }

  async tick(call: MethodCall): Promise<unknown> {
    const { name, title, waitForCompletion } = this.settings;
    const { jobs, work } = this.application;
    const { ledger, leadership } = this;
    // A bootstrap hook may repeat a direct call until it leads.
    if (jobs.hasCronJobs && (!this.settings.disabled || (ledger === undefined && jobs.isOpen)))
      this.application.roles.join(this.settings.election, this.settings.connection);
    const count = (outcome: RunOutcome): void => jobs.count(name, outcome);
    if (!work.takesRuns) return count('stopping');
    if (leadership === undefined) return count('following');
    const occasion = this.occasion();
    if (occasion === undefined) return undefined;
    // Only a user's request has an ID. It is claimed, because it would otherwise reach the next leader too.
    const isRequest = occasion.id !== undefined;
    // The timer skips its ticks only during its own runs. The ledger records these times as skipped.
    if (waitForCompletion && this.requestedRuns > 0 && occasion.trigger === undefined) return count('busy');
    const end = isRequest ? await ledger?.claim(occasion).catch(logUnclaimed(name)) : ledger?.begin(occasion);
    if (isRequest && end === undefined) return undefined;
    if ((isRequest || ledger?.hasOwnTimer === true) && waitForCompletion && this.runs > 0)
      return end?.('skipped');
    if (this.leadership !== leadership) return end?.('missed');
    const store: EndRun = (result) => {
      this.runs -= 1;
      if (isRequest) this.requestedRuns -= 1;
      if (end !== undefined) void work.track(end(result));
      return Promise.resolve();
    };
    this.runs += 1;
    if (isRequest) this.requestedRuns += 1;
    const run = (): Promise<unknown> =>
      underLeadership(leadership, call, { scheduledAt: dateAt(occasion.at) });
    return work.track(recorded(run, store, count), title);
  }

  /** Undefined for the tick of a fast clock. The ledger starts that run when the store's time has reached it. */
  private occasion(): Occasion | undefined {
    const { ledger, application, settings } = this;
    const localMs = Math.floor(this.clock.wall());
    const nowMs = localMs - (this.time?.aheadMs() ?? 0);
    const occasion = ledger && application.jobs.occasionOf(settings.name, ledger.times, nowMs, graceMs);
    if (occasion !== undefined) return ledger?.isRepeated(occasion) === true ? undefined : occasion;
    return ledger?.times.latest(localMs, graceMs) === undefined
      ? { at: nowMs, trigger: 'request' }
      : undefined;
  }
}

/** An instance whose timer does not run must not win the election, or the job would run nowhere. */
export function leaderTimers(settings: LeaderSettings, connections: Connections): JobTimers {
  const { election, connection, context, disabled, isDelayed } = settings;
  const { roles, jobs } = applicationOf(connections);
  const role = roles.declare(election, connection);
  // A test that turns the timers off can still fire the job.
  if (!jobs.hasCronJobs) return { context, beforeFire: () => void roles.join(election, connection) };
  const onTimers = (): void => {
    const timers = timersOf(settings, jobs);
    if (timers.some(isStarted) || (!disabled && (isDelayed || timers.length === 0)))
      roles.join(election, connection);
  };
  if (!disabled) connections.lifecycle.onStart(() => fillVacancy(settings, connections, onTimers));
  // The previous leader has run the times before this one's election.
  const keepsEarlyTick = (): boolean => role.leadership !== undefined;
  const clock = clockOf(connections.options(connection));
  return {
    context,
    isEnabled: !disabled,
    onTimers,
    keepsEarlyTick,
    onTimer: (timer) => dropRepeatedTicks(timer, clock),
  };
}

/** A bootstrap hook may be waiting for a leader. So during a long start, an election that has none is joined early. */
function fillVacancy(settings: LeaderSettings, connections: Connections, join: () => void): void {
  const { election, connection } = settings;
  const options = connections.options(connection);
  const { application } = connections.lifecycle;
  const { elections } = connections.client(connection);
  const check = async (): Promise<void> => {
    // An unreachable store is reported elsewhere, and the next check tries again.
    const leader = await elections
      .election(election, scopingOf(options, 'elections', election))
      .leader()
      .catch(() => undefined);
    if (application.current !== 'starting') return;
    if (leader === null) join();
    else timer = schedule();
  };
  const schedule = (): Timer => clockOf(options).setTimer(vacancyCheckMs, () => void check());
  let timer = schedule();
  for (const phase of ['up', 'stopping'] as const) application.on(phase, () => timer.cancel());
}

/** Version 4 of @nestjs/schedule drops the option `context`. */
function timersOf({ name, context }: LeaderSettings, jobs: ScheduledJobs): readonly CronJobLike[] {
  return [...jobs.withContext(context), jobs.findTimer(name) ?? []].flat();
}

function logUnclaimed(name: string): (error: unknown) => undefined {
  return (error) => void logFailure(`the requested run of '${name}' could not be claimed`, error);
}
