import {
  type BeforeApplicationShutdown,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleDestroy,
  type OnModuleInit,
} from '@nestjs/common';
import { type LazyModuleLoader, type ModuleRef, type ModulesContainer } from '@nestjs/core';
import { ClosedError } from '../../base/errors.js';
import { checkPrivateParts, requirePrivateParts } from '../../base/private-parts.js';
import { type Timer } from '../../base/runtime.js';
import { stopApplications } from '../../instance/process-instances.js';
import { observeStopSignals } from '../../process/stop-signals.js';
import { type ConclaveMetrics } from '../metrics/conclave-metrics.js';
import { type Application, applicationOf } from '../shutdown/application.js';
import { MessageConnections } from '../shutdown/message-connections.js';
import { Schedulers, schedulersByApplication } from '../shutdown/schedulers.js';
import { closeMs, resignMs } from '../shutdown/shutdown-times.js';
import { microservicesOf } from '../work/microservices.js';
import { WorkCounting } from '../work/work-counting.js';
import { addApplication, setRunning } from './application-registry.js';
import { type Connections } from './connections.js';
import { ConclaveExplorer } from './explorer.js';
import {
  type NestCall,
  type NestMethod,
  type NestSteps,
  notStarted,
  type Proceed,
  wrapLazyLoads,
  wrapNestSteps,
} from './nest-steps.js';
import { watchForShutdownHooks } from './shutdown-hooks.js';
import { watchForMissingInit } from './slow-start.js';

/**
 * Starts the SDK's work before the application's hooks, and ends it after them. Its own hooks notice if Nest
 * calls hooks without the methods that the SDK has wrapped.
 *
 * Invariant: every step can be repeated. A microservice's `init()` calls the hooks twice before Nest 12.
 */
export class ApplicationHooks
  implements
    NestSteps,
    OnModuleInit,
    OnApplicationBootstrap,
    OnModuleDestroy,
    BeforeApplicationShutdown,
    OnApplicationShutdown
{
  private readonly application: Application;
  private readonly explorer: ConclaveExplorer;
  private readonly workCounting: WorkCounting;
  private readonly schedulers: Schedulers;
  private readonly messageConnections = new MessageConnections();
  private readonly called = new Set<NestMethod>();
  private isActive = false;
  private isExplored = false;
  private missingInit: Timer | undefined;
  private overdueStep: Timer | undefined;

  constructor(
    modules: ModulesContainer,
    private readonly connections: Connections,
    private readonly metrics: ConclaveMetrics,
    moduleRef: ModuleRef,
    loader: LazyModuleLoader,
  ) {
    this.application = applicationOf(connections);
    this.application.jobs.useModules(moduleRef, modules);
    this.explorer = new ConclaveExplorer(modules, connections);
    this.workCounting = new WorkCounting(modules, connections);
    this.schedulers = new Schedulers(modules);
    schedulersByApplication.set(connections, this.schedulers);
    addApplication(connections, modules);
    wrapNestSteps(modules, this);
    wrapLazyLoads(loader, (proceed) => this.load(proceed));
  }

  async startAllMicroservices(proceed: Proceed, { target }: NestCall): Promise<void> {
    this.activate(target);
    await proceed();
    if (!this.isExplored)
      this.missingInit ??= watchForMissingInit(this.application.clock(), this.connections);
  }

  callInitHook(proceed: Proceed, { target }: NestCall): Promise<void> {
    this.called.add('callInitHook');
    return this.endOnError(async () => {
      this.activate(target);
      this.missingInit?.cancel();
      if (!this.isExplored) this.explorer.bindAll();
      this.isExplored = true;
      this.workCounting.beforeInit();
      await proceed();
    });
  }

  callBootstrapHook(proceed: Proceed): Promise<void> {
    this.called.add('callBootstrapHook');
    return this.endOnError(async () => {
      if (this.connections.lifecycle.awaits === 'start') this.start();
      await proceed();
      this.connections.lifecycle.endBootstrap();
    });
  }

  private async load(proceed: () => Promise<ModuleRef>): Promise<ModuleRef> {
    this.connections.lifecycle.isCreated = true;
    const loaded = await proceed();
    if (this.isExplored) this.explorer.bindLazyModules(loaded);
    return loaded;
  }

  close(proceed: Proceed): Promise<void> {
    this.connections.lifecycle.application.stop();
    return this.endOnError(proceed);
  }

  callDestroyHook(proceed: Proceed): Promise<void> {
    this.called.add('callDestroyHook');
    // A signal that `enableShutdownHooks` handles does not reach `close`.
    this.connections.lifecycle.application.stop();
    return this.afterHooks(proceed, () => this.application.stopScheduling());
  }

  callBeforeShutdownHook(proceed: Proceed): Promise<void> {
    this.called.add('callBeforeShutdownHook');
    this.schedulers.stop(new ClosedError('the application is shutting down'), (stopped) =>
      this.drainIfOverdue(stopped),
    );
    return this.afterHooks(proceed, () => this.application.drain());
  }

  async callShutdownHook(proceed: Proceed, { args: [signal] }: NestCall): Promise<void> {
    this.called.add('callShutdownHook');
    await this.keepingProcess(this.application.drainLateCalls());
    await this.afterHooks(proceed, async () => {
      // After a signal, this is the moment at which Nest would end the process.
      if (signal !== undefined && this.messageConnections.areOpen) {
        await this.application.flushResponses();
        this.messageConnections.close();
      }
      await this.application.end();
    });
  }

  onModuleInit(): Promise<void> {
    return this.requireCall('callInitHook');
  }

  onApplicationBootstrap(): Promise<void> {
    return this.requireCall('callBootstrapHook');
  }

  async onModuleDestroy(): Promise<void> {
    const step = (): Promise<void> => this.application.stopScheduling();
    if (this.wasCalled('callDestroyHook')) return this.takeIfOverdue(step);
    this.connections.lifecycle.application.stop();
    await this.keepingProcess(step());
  }

  async beforeApplicationShutdown(): Promise<void> {
    const step = (): Promise<void> => this.application.drain();
    if (this.wasCalled('callBeforeShutdownHook')) this.takeIfOverdue(step);
    else await this.keepingProcess(step());
  }

  async onApplicationShutdown(): Promise<void> {
    if (!this.wasCalled('callShutdownHook')) await this.keepingProcess(this.application.end());
  }

  private async requireCall(method: NestMethod): Promise<void> {
    if (this.called.has(method)) return;
    await this.endOnError(async () =>
      requirePrivateParts('@nestjs/core', [`${method} or container`], notStarted),
    );
  }

  /** It is too late to fail the start, so the caller takes the step in the SDK's own hook. */
  private wasCalled(method: NestMethod): boolean {
    const missing = this.called.has(method) ? [] : [method];
    return checkPrivateParts(
      '@nestjs/core',
      missing,
      "the SDK stops before some of the application's shutdown hooks",
    );
  }

  /** Call it when the application can begin to get work. */
  private activate(nestApplication: object): void {
    const microservices = microservicesOf(nestApplication);
    this.messageConnections.observe(microservices);
    this.workCounting.checkMicroservices(microservices);
    const { lifecycle } = this.connections;
    if (this.isActive || lifecycle.application.current === 'stopping') return;
    this.isActive = true;
    lifecycle.isCreated = true;
    setRunning(this.connections);
    const stopObserving = observeStopSignals(() => {
      lifecycle.application.stop();
      stopApplications();
    });
    lifecycle.application.on('stopping', () => {
      stopObserving();
      this.missingInit?.cancel();
    });
  }

  private start(): void {
    const { lifecycle } = this.connections;
    if (this.connections.all().length > 0) {
      const watching = watchForShutdownHooks(this.application.clock());
      lifecycle.onStop(() => watching.cancel());
    }
    this.metrics.publish();
    lifecycle.start();
    this.application.start();
  }

  private async afterHooks(proceed: Proceed, step: () => Promise<void>): Promise<void> {
    await this.endOnError(proceed).finally(() => this.overdueStep?.cancel());
    await this.keepingProcess(step());
  }

  /** The time limits of the steps do not keep the process running. An exit during one would change the exit code. */
  private keepingProcess(step: Promise<void>): Promise<void> {
    const limitMs = this.application.drainMs() + resignMs + closeMs;
    const timer = this.application.clock().setTimer(limitMs, () => undefined, true);
    return step.finally(() => timer.cancel());
  }

  /** Keeps the shutdown from hanging if a hook that runs after the SDK's own waits for the step, as for a `@StopSignal`. */
  private takeIfOverdue(step: () => Promise<void>): void {
    this.overdueStep?.cancel();
    this.overdueStep = this.application.clock().setTimer(this.application.drainMs(), () => void step());
  }

  /** The scheduler's hook may be waiting for a job that needs the drain, such as one that waits for a lock. */
  private drainIfOverdue(stopped: Promise<unknown>): void {
    const { application } = this;
    const timer = application.clock().setTimer(application.drainMs(), () => void application.drain());
    const cancel = (): void => timer.cancel();
    stopped.then(cancel, cancel);
  }

  /** Nest calls no further hook after an error. */
  private async endOnError(step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      await this.keepingProcess(this.application.endAfterError());
      throw this.application.jobs.explained(error);
    }
  }
}
