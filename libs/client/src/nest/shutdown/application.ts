import { type ModuleRef } from '@nestjs/core';
import { settledWithin } from '../../base/cancellation.js';
import { ClosedError } from '../../base/errors.js';
import { type Clock, nodeRuntime } from '../../base/runtime.js';
import { LeaderRoles } from '../leadership/leader-roles.js';
import { type Connections } from '../module/connections.js';
import { clockOf } from '../module/started-client.js';
import { ScheduledJobs } from '../schedules/scheduled-jobs.js';
import { ApplicationWork, warnOfUnfinished } from './application-work.js';
import { closeMs, drainMsOf, resignMs } from './shutdown-times.js';

/**
 * The start and the end of an application's work under locks and leaderships.
 *
 * Invariant: the end has three steps. Each runs at most once, takes a bounded time, and includes the steps
 * before it. First nothing more is acquired. Then the work is told to finish, and waited for. Then
 * leaderships, locks and leases are given back.
 */
export class Application {
  readonly work = new ApplicationWork();
  readonly roles: LeaderRoles;
  readonly jobs = new ScheduledJobs();
  private draining: Promise<void> | undefined;
  private ending: Promise<void> | undefined;

  constructor(private readonly connections: Connections) {
    this.roles = new LeaderRoles(connections, this.work);
  }

  /** @throws InvalidArgumentError for impossible times, and for schedules without their module. */
  start(moduleRef: ModuleRef): void {
    for (const { options } of this.connections.all()) drainMsOf(options);
    this.jobs.start(moduleRef);
    this.roles.start();
  }

  /** First step: schedules start no more runs, and calls that wait for a lock or a leadership give up. */
  stopAcquiring(): void {
    this.work.takeNoMoreRuns();
    this.jobs.end();
    for (const { client } of this.connections.all()) client.stopAcquiring();
  }

  /** Second step: running work is told to finish, and waited for. Its locks and leaderships stay held. */
  drain(): Promise<void> {
    this.draining ??= this.untilSettled();
    return this.draining;
  }

  /** Last step: leaders resign, and the clients release what is left. */
  end(): Promise<void> {
    this.ending ??= this.giveBack();
    return this.ending;
  }

  private async untilSettled(): Promise<void> {
    this.stopAcquiring();
    this.work.tellToStop(new ClosedError('the application is shutting down'));
    this.roles.drain();
    const limitMs = Math.max(0, ...this.connections.all().map(({ options }) => drainMsOf(options)));
    await settledWithin(this.clock(), limitMs, this.work.settled());
    warnOfUnfinished(this.work.unfinished, limitMs);
  }

  private async giveBack(): Promise<void> {
    await this.drain();
    await settledWithin(this.clock(), resignMs, this.roles.end());
    await Promise.all(this.connections.all().map(({ client }) => client.close({ drain: closeMs })));
  }

  private clock(): Clock {
    const [first] = this.connections.all();
    return first === undefined ? nodeRuntime.clock : clockOf(first.options);
  }
}

/** The application of these connections. All copies of the package share it. */
export function applicationOf(connections: Connections): Application {
  const key = Symbol.for('@conclave/client/nest/application-of');
  const holder = globalThis as unknown as Record<symbol, WeakMap<Connections, Application> | undefined>;
  const known = (holder[key] ??= new WeakMap());
  let application = known.get(connections);
  if (application === undefined) {
    application = new Application(connections);
    known.set(connections, application);
  }
  return application;
}
