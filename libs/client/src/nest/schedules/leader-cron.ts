import { namesOf } from '../../base/unknown-options.js';
import { OuterElections } from '../locks/outer-elections.js';
import {
  type AsyncMethod,
  setOnMethod,
  type Skippable,
  titleOf,
  wrapMethod,
} from '../methods/wrapped-method.js';
import { withConnections } from '../methods/with-connections.js';
import { type Connections } from '../module/connections.js';
import { registerFeature } from '../module/explorer.js';
import { clockOf } from '../module/started-client.js';
import { applicationOf } from '../shutdown/application.js';
import { cronNames, type CronOptions, requireZone } from './cron-options.js';
import { DuplicateTicks } from './duplicate-ticks.js';
import { addJob } from './job-feature.js';
import { LeaderJob, leaderTimers } from './leader-job.js';
import { scheduleMethod } from './scheduled-method.js';
import { checkOptions, rejectStandardDecorator } from '../module/option-checks.js';

export interface LeaderCronOptions extends CronOptions {
  /** The election whose leader runs the job. */
  readonly election: string;
  /** Names its record and its `SchedulerRegistry` job. Default: `Class.method` for the record, and a random name for the job. */
  readonly name?: string;
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

const optionNames = namesOf<LeaderCronOptions>()({
  ...cronNames,
  election: true,
  name: true,
  connection: true,
});

/**
 * Runs a cron job only on the leader of an election. Other instances skip the scheduled time, and count it in their
 * metrics. If leadership ends during a run, {@link LeaderSignal} aborts, and the run rejects with LeadershipLostError.
 * If the leader changes at a scheduled time, the job may not run, or may run on both the old and the new leader, one
 * after the other. For at most one run per scheduled time, use {@link CronOnce}.
 *
 * The job runs once per scheduled time even if several modules import `ScheduleModule.forRoot()` or provide its class.
 *
 * Requires `ScheduleModule.forRoot()` of `@nestjs/schedule`.
 *
 * @param expression a cron expression, as for `@Cron`.
 * @throws InvalidArgumentError, when the class is declared, if `@nestjs/schedule` is not installed, or for a method
 * that does not return a promise.
 */
export function LeaderCron(expression: string, options: LeaderCronOptions) {
  checkOptions('@LeaderCron', options, optionNames);
  const { election, connection, ...cron } = options;
  return <M extends AsyncMethod>(
    target: object,
    key: string | symbol,
    descriptor: TypedPropertyDescriptor<M> & Skippable<M>,
  ): void => {
    rejectStandardDecorator('@LeaderCron', key);
    const ticks: TicksByApplication = new WeakMap();
    const title = titleOf(target, key);
    const { name = title, waitForCompletion = false, disabled = false, initialDelay = 0 } = cron;
    const settings = {
      name,
      title,
      election,
      connection,
      waitForCompletion,
      disabled,
      isDelayed: initialDelay > 0,
      cron,
      context: ticks,
    };
    const guarded = withConnections(connection, async (call, connections) => {
      const { jobs } = applicationOf(connections);
      const run = (): Promise<unknown> =>
        jobs.recorded(name, () => new LeaderJob(settings, connections), ticks).tick(call);
      const clock = clockOf(connections.options(connection));
      if (jobs.isCalled(name)) return run();
      return ticks.get(connections)?.once(call.instance, clock, run) ?? run();
    });
    const method = wrapMethod('@LeaderCron', target, key, descriptor, guarded);
    OuterElections.add(election, target, key);
    setOnMethod(ticksKey, ticks, method);
    addJob(method, {
      name,
      prepare: () => requireZone(name, expression, cron),
      open: (connections) => new LeaderJob(settings, connections),
      timers: (connections) => leaderTimers(settings, connections),
    });
    // The context identifies the timers of this method, whose names may be random.
    scheduleMethod(expression, { ...cron, context: ticks }, target, key, descriptor);
  };
}

type TicksByApplication = WeakMap<Connections, DuplicateTicks>;

const ticksKey = Symbol.for('@conclave/client/nest/leader-cron');

registerFeature<TicksByApplication>({
  key: ticksKey,
  bind: (target) => {
    const { metadata: ticks, connections } = target;
    const { jobs } = applicationOf(connections);
    const own = ticks.get(connections) ?? new DuplicateTicks(() => jobs.withContext(ticks));
    ticks.set(connections, own);
    own.add(target);
  },
});
