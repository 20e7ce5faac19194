import { stepsOf } from '../../base/application-phase.js';
import { settledWithin } from '../../base/cancellation.js';
import { ClosedError } from '../../base/errors.js';
import { type Clock, nextTurn, nodeRuntime, type Timer } from '../../base/runtime.js';
import { LeaderRoles } from '../leadership/leader-roles.js';
import { type Connections } from '../module/connections.js';
import { clockOf } from '../module/started-client.js';
import { ScheduledJobs } from '../schedules/scheduled-jobs.js';
import { ApplicationWork, warnOfUnfinished } from './application-work.js';
import { closeMs, drainMsOf, limitsKeysAtClose, resignMs } from './shutdown-times.js';

/** After the drain, an acquisition still gets at least this time, which is enough for a free lock. */
const lateWaitMs = 1_000;

/**
 * The start and the end of an application's work under locks and leaderships.
 *
 * Invariant: the end has three steps. Each runs at most once, takes a bounded time, and includes the steps
 * before it. Campaigns and schedules end first, then running work, and last leaderships, locks and leases.
 * Locks can be acquired until the last step, which follows the application's last hook.
 */
export class Application {
  readonly work = new ApplicationWork();
  readonly roles: LeaderRoles;
  readonly jobs = new ScheduledJobs();
  private stopping: Promise<void> | undefined;
  private draining: Promise<void> | undefined;
  private ending: Promise<void> | undefined;
  /** On the monotonic clock. */
  private drainEndsAt = 0;
  private waitLimit: Timer | undefined;

  constructor(private readonly connections: Connections) {
    this.roles = new LeaderRoles(connections, this.work);
    const { lifecycle } = connections;
    // Nest's shutdown can wait for a bootstrap hook, and that hook for a leadership.
    lifecycle.application.on('stopping', () => lifecycle.onBootstrapEnd(() => this.roles.withdraw()));
  }

  /** @throws InvalidArgumentError for impossible times. */
  start(): void {
    for (const { options } of this.connections.all()) drainMsOf(options);
    this.roles.start();
    this.connections.lifecycle.onUp(() => this.jobs.openAll());
  }

  /** First step: schedules start no more runs, and campaigns and change handlers end. */
  stopScheduling(): Promise<void> {
    this.work.takeNoMoreRuns();
    this.jobs.end();
    this.roles.withdraw();
    for (const { client } of this.connections.all()) stepsOf(client)?.stopCampaigning();
    this.stopping ??= this.connections.lifecycle.stop();
    return this.stopping;
  }

  /** Second step: running work is told to finish, and waited for. Its locks and leaderships stay held. */
  drain(): Promise<void> {
    this.draining ??= this.untilSettled();
    return this.draining;
  }

  /** Waits for the calls that have begun during the drain, because the last hooks may close their database. */
  async drainLateCalls(): Promise<void> {
    if (this.work.unfinished.length > 0) await this.withinDrain(this.work.currentSettled());
  }

  /** Waits until Nest has responded to the calls whose work is done, because a sender would otherwise repeat them. */
  async flushResponses(): Promise<void> {
    await this.withinDrain(this.work.releasesSettled());
    await nextTurn();
  }

  /** Last step: leaders resign, and the clients release what no running work needs. */
  end(): Promise<void> {
    this.ending ??= this.giveBack();
    return this.ending;
  }

  /**
   * Takes the remaining steps when an error has ended Nest's. It resolves within the drain and the last step. The
   * servers and workers may still be open, so work that outlasts the drain keeps its lock, and the clients close after it.
   */
  endAfterError(): Promise<void> {
    this.ending ??= this.closeWhenIdle();
    return this.ending;
  }

  /** An invalid option counts as 0, because it has already failed the start. */
  drainMs(): number {
    try {
      return Math.max(0, ...this.connections.all().map(({ options }) => drainMsOf(options)));
    } catch {
      return 0;
    }
  }

  clock(): Clock {
    const [first] = this.connections.all();
    return first === undefined ? nodeRuntime.clock : clockOf(first.options);
  }

  private async untilSettled(): Promise<void> {
    const stopped = this.stopScheduling();
    this.work.tellToStop(new ClosedError('the application is shutting down'));
    this.roles.drain();
    const limitMs = this.drainMs();
    this.drainEndsAt = this.clock().monotonic() + limitMs;
    this.limitWaits(Math.max(0, limitMs - lateWaitMs), Math.min(limitMs, lateWaitMs));
    await settledWithin(this.clock(), limitMs, Promise.all([stopped, this.work.settled('early')]));
  }

  /**
   * A request that waits for a lock keeps the server from closing, so no later hook could cancel the wait. The calls that
   * have begun after `delayMs` are cancelled `graceMs` later, and then this repeats.
   */
  private limitWaits(delayMs: number, graceMs: number): void {
    this.waitLimit = this.clock().setTimer(delayMs, () => {
      const cancels = this.connections
        .all()
        .map(({ client }) => stepsOf(client)?.detachWaits() ?? (() => client.stopAcquiring()));
      this.waitLimit = this.clock().setTimer(graceMs, () => {
        for (const cancel of cancels) cancel();
        this.limitWaits(0, lateWaitMs);
      });
    });
  }

  private async giveBack(): Promise<void> {
    await this.drain();
    this.stopAcquiring();
    await this.withinDrain(this.work.settled('all'));
    warnOfUnfinished(this.work.unfinished, this.drainMs());
    await this.close();
  }

  private async closeWhenIdle(): Promise<void> {
    await this.drain();
    this.stopAcquiring();
    const locked = this.connections
      .all()
      .flatMap(({ client }) => stepsOf(client)?.lockedFunctionsEnded() ?? []);
    let isIdle = false;
    const idle = Promise.all(locked).then(() => (isIdle = true));
    await this.withinDrain(Promise.all([idle, this.work.settled('all')]));
    const closed = idle.then(() => this.close());
    if (isIdle) await closed;
  }

  private withinDrain(work: Promise<unknown>): Promise<void> {
    return settledWithin(this.clock(), Math.max(0, this.drainEndsAt - this.clock().monotonic()), work);
  }

  private stopAcquiring(): void {
    this.waitLimit?.cancel();
    for (const { client } of this.connections.all()) (stepsOf(client) ?? client).stopAcquiring();
  }

  private async close(): Promise<void> {
    const { lifecycle, values } = this.connections;
    await settledWithin(this.clock(), resignMs, this.roles.end());
    values.close();
    // A start that has failed must count against its release, so it announces no stop.
    const crashed = lifecycle.application.current !== 'stopping';
    const closes = this.connections.all().map(({ client, options }) => {
      if (limitsKeysAtClose(options)) return client.close({ drain: closeMs, crashed });
      return stepsOf(client)?.closeWithin(closeMs, crashed) ?? client.close({ crashed });
    });
    await Promise.all(closes);
    lifecycle.application.stop();
    lifecycle.close();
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
