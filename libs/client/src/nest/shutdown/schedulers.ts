import { type Type } from '@nestjs/common';
import { type ModulesContainer } from '@nestjs/core';
import { metadataKeysOf } from '../methods/decorator-keys.js';
import { shared } from '../module/application-registry.js';
import { type Connections } from '../module/connections.js';
import { installedPeer } from '../module/optional-peer.js';
import { providersOf } from '../module/registrations.js';
import { type CronJobLike } from '../schedules/scheduled-jobs.js';

interface Registry {
  getCronJobs(): ReadonlyMap<string, CronJobLike>;
}

interface SchedulePackage {
  readonly SchedulerRegistry: Type<Registry>;
  readonly Interval: (milliseconds: number) => MethodDecorator;
}

/** The calls of scheduled methods that are stopped together. */
class Runs {
  private readonly stopping = new AbortController();
  /** A signal keeps a reference for each combined one, so calls with the same signal share the result. */
  private readonly combined = new WeakMap<AbortSignal, AbortSignal>();

  signalFor(signal: AbortSignal): AbortSignal {
    const combined = this.combined.get(signal) ?? AbortSignal.any([signal, this.stopping.signal]);
    this.combined.set(signal, combined);
    return combined;
  }

  abort(reason: Error): void {
    this.stopping.abort(reason);
  }
}

/**
 * Stops the scheduled methods of an application. @nestjs/schedule can wait for them in a `beforeApplicationShutdown`
 * hook, and the signals of other work abort only after those hooks.
 */
export class Schedulers {
  private runs = new Runs();
  private isStopped = false;
  private metadataKeys: readonly unknown[] | undefined;

  constructor(private readonly modules: ModulesContainer) {}

  /** True for a method with `@Cron`, `@Interval` or `@Timeout`, or with a decorator that applies one of them. */
  schedules(method: object): boolean {
    // The three decorators have some of their keys in common.
    this.metadataKeys ??= this.findKeysOfInterval();
    return this.metadataKeys.some((key) => Reflect.hasMetadata(key, method));
  }

  /** Returns a function that extends the signals of a run that begins now. */
  signalsOfNewRun(): (signal: AbortSignal) => AbortSignal {
    const { runs } = this;
    return (signal) => runs.signalFor(signal);
  }

  /**
   * Aborts the signals of the current runs, now and whenever a cron job is stopped afterwards. A later call keeps its signal
   * until then, because a hook may call a scheduled method to finish its work.
   *
   * @param onWait gets the result of each `stop()` of a cron job, which can wait for the job's run.
   */
  stop(reason: Error, onWait: (stopped: Promise<unknown>) => void): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.abortRuns(reason);
    for (const timer of this.timers()) {
      const stop = timer.stop.bind(timer);
      timer.stop = () => {
        this.abortRuns(reason);
        const stopped = stop();
        onWait(Promise.resolve(stopped));
        return stopped;
      };
    }
  }

  private abortRuns(reason: Error): void {
    const { runs } = this;
    this.runs = new Runs();
    runs.abort(reason);
  }

  private findKeysOfInterval(): readonly unknown[] {
    const used = this.usedPackage();
    return used === undefined ? [] : metadataKeysOf(used.Interval(1));
  }

  private timers(): readonly CronJobLike[] {
    const registryClass = this.usedPackage()?.SchedulerRegistry;
    if (registryClass === undefined) return [];
    // A test may have replaced the registry.
    return providersOf(this.modules)
      .filter(({ metatype }) => metatype === registryClass)
      .flatMap(({ instance }) => [...(instance as Registry).getCronJobs().values()]);
  }

  /** Loading the package takes time, so an application without anything like its registry is spared that. */
  private usedPackage(): SchedulePackage | undefined {
    const mayUse = providersOf(this.modules).some(
      ({ token }) => typeof token === 'function' && 'getCronJobs' in Object(token.prototype),
    );
    return mayUse ? installedPeer<SchedulePackage>('@nestjs/schedule') : undefined;
  }
}

export const schedulersByApplication: WeakMap<Connections, Schedulers> = shared('schedulers', new WeakMap());
