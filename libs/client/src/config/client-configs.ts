import { defer, type Observable, Subscription, tap } from 'rxjs';
import { durationMs } from '../base/duration.js';
import { ClosedError, InvalidArgumentError } from '../base/errors.js';
import { type WorkResult, workResults } from '../base/request-source.js';
import { heldUntil, heldWhileSubscribed } from '../base/process-hold.js';
import { Stop } from '../base/stop.js';
import { type Telemetry } from '../base/telemetry.js';
import { type Codec } from '../watch/state.js';
import { type Watches } from '../watch/watches.js';
import { ClassRefs } from './serving/class-refs.js';
import { type ConfigClassRef } from './model/config-class.js';
import {
  type ConfigOptions,
  type ConfigSettings,
  isUpManual,
  namespaceName,
  settingsOf,
  shownName,
} from './model/config-options.js';
import { ConfigReader } from './admitting/config-reader.js';
import { type ConfigRef } from './serving/config-ref.js';
import { Declarations } from './serving/declarations.js';
import { type DocumentView, type NamespaceStatus } from './model/document-view.js';
import { FreezeWatch, firstWithin } from './admitting/freeze-watch.js';
import { type HealthCheck } from './reporting/health-checks.js';
import { InlineClasses } from './model/inline-classes.js';
import { KnownSecrets } from './model/known-secrets.js';
import { plainValue } from './serving/plain-keys.js';
import { attachInternals } from './config-internals.js';
import { ConfigForJobs } from './job-configuration.js';
import { type Resource, type ResourceOptions } from './resources/resource.js';
import { Resources } from './resources/resources.js';
import { Rotations } from './resources/rotations.js';
import { type ReadValues, SecretCopies } from './resources/secret-copies.js';
import { type ConfigChangeHandler } from './serving/change-handler.js';
import { ChangeHandlers, type OnChangeOptions } from './serving/change-handlers.js';
import { isTouched } from './serving/environment-layer.js';
import { JobOutcomes } from './serving/job-outcomes.js';
import { Outcomes } from './serving/outcomes.js';
import { StartupValues } from './serving/startup-values.js';
import { type ValidatorOptions, Validators } from './admitting/validators.js';
import { awaitWrapperCheck } from './admitting/wrapper-check.js';
import { type ConfigValidator } from './model/config-validator.js';
import { type Configs, type LiveOptions } from './configs.js';
import { type ReportingContext } from './reporting/client-report.js';
import { ClientReporter } from './reporting/client-reporter.js';
import { DocumentStreams } from './serving/document-streams.js';
import { warnOfUnusedOverrides } from './serving/unused-overrides.js';
import { ViewDelivery } from './serving/view-delivery.js';

export interface ConfigContext extends ReportingContext {
  /** Watches under the client's key prefix. The other watches use full names. */
  readonly prefixedWatches: Watches;
  readonly telemetry?: Telemetry | undefined;
  readonly coordinationChanges$: Observable<void>;
}

/** The parts that are created with the first request. */
interface Reading {
  readonly reader: ConfigReader;
  readonly freezes: FreezeWatch;
  readonly streams: DocumentStreams;
}

/** Implements `client.config` by connecting the parts that receive, admit, serve and report releases. */
export class ClientConfigs implements Configs {
  private readonly settings: ConfigSettings | undefined;
  private readonly validators: Validators;
  private readonly declarations = new Declarations();
  private readonly inlineClasses = new InlineClasses();
  private readonly startup: StartupValues;
  private readonly outcomes: Outcomes;
  private readonly handlers: ChangeHandlers;
  private readonly resources: Resources;
  private readonly reporter: ClientReporter;
  private readonly classes: ClassRefs;
  private readonly delivery: ViewDelivery;
  /** For `client.schedules`. */
  readonly forJobs: ConfigForJobs;
  private readonly subscriptions = new Subscription();
  /** The `app/namespace` of each name that has a document, because ConfigService looks it up on every read. */
  private readonly fullNames = new Map<string, string>();
  private reading: Reading | undefined;
  private readonly closed = new Stop();

  readonly status$: Observable<ReadonlyMap<string, NamespaceStatus>> = this.held((streams) =>
    streams.status$(),
  );

  /** @throws InvalidArgumentError for options that cannot work. */
  constructor(
    private readonly context: ConfigContext,
    options: ConfigOptions | undefined,
  ) {
    const secrets = new KnownSecrets();
    this.validators = new Validators(context.clock, secrets, context.phase);
    this.settings = options && settingsOf(options, context.warn);
    if (isUpManual(options?.start) || this.settings?.wiring.role === 'module') context.phase.defer();
    this.startup = new StartupValues(this.settings, (name) => this.reading?.reader.startupView(name));
    this.outcomes = new Outcomes({
      clock: context.clock,
      phase: context.phase,
      healthChecks: () => this.reporter.healthChecks.count,
      effective: (name, view) => this.startup.effective(name, view),
      useOf: (name, view) => this.useOf(name, view),
      onValues: (change) => {
        rotations.record(change);
        this.reporter.noteChange(change);
      },
    });
    const { settings, validators, declarations, startup, outcomes } = this;
    const jobs = new JobOutcomes(outcomes);
    const parts = { jobs, settings, validators, secrets, declarations, startup, outcomes };
    const namespaceOf = (ref: object): string | undefined => this.classes.namespaceOf(ref);
    this.handlers = new ChangeHandlers({ ...context, ...parts, namespaceOf });
    const resources = (this.resources = new Resources({
      ...{ ...context, secrets, namespaceOf, handlers: this.handlers },
      isRestartOnly: (name, path) => this.isRestartOnly(name, path),
      changed: () => this.reporter.due(),
      failedToStart: async (name, differs) => {
        if (context.phase.current === 'starting') await this.reading?.reader.noteFailedStart(name, differs);
      },
    }));
    const rotations = new Rotations(resources, new SecretCopies(() => this.readValues()));
    this.reporter = new ClientReporter(context, {
      ...{ ...parts, resources, rotations },
      values: () => this.outcomes.requested.flatMap(({ name }) => this.usedView(name)?.values ?? []),
      classes: () => this.classes,
      delivery: () => this.delivery,
    });
    attachInternals(this, {
      ...{ startup, outcomes, resources, rotations, handlers: this.handlers, clock: context.clock },
      liveSource: settings?.wiring.liveSource,
      work: this.reporter.work,
      mayCount: settings?.report === true && settings.countRequests,
      isCounting: () => this.reporter.isCounting,
      cacheCandidate: () => this.reading?.reader.cacheCandidate(),
      retryRejected: () => this.reading?.reader.retryRejected(),
      checkOverrideFile: async () => this.reading?.reader.checkOverrideFile(),
      lastRun: (name) => this.reading?.reader.lastRunView(name),
      peek: (name) => this.peek(name),
      peekSnapshots: () => this.peekSnapshots(),
    });
    this.classes = new ClassRefs({
      ...context,
      ...parts,
      running: this.reporter.running,
      reader: () => this.use().reader,
      checkOpen: () => this.checkOpen(),
      freshness: (watched) => this.reading?.freezes.freshness(watched) ?? watched,
    });
    this.delivery = new ViewDelivery({
      ...context,
      ...parts,
      classes: this.classes,
      reader: () => this.reading?.reader,
    });
    this.forJobs = new ConfigForJobs({
      ...parts,
      namespaceOf,
      deliveries$: this.delivery.changes$,
      rollouts: () => this.reporter.rollouts(),
    });
    context.phase.on('up', () => this.onUp());
    context.phase.uninitializedChanges$.subscribe(() => this.outcomes.changed());
    if (settings?.report === true) this.reportCoordination(settings);
  }

  private reportCoordination(settings: ConfigSettings): void {
    // An instance that only takes locks reports too, so that the center can name it as their holder.
    const report = (): void => {
      this.use();
      this.reporter.due();
    };
    this.subscriptions.add(this.context.coordinationChanges$.subscribe(report));
    // `conclave run` waits for the row of a client that has joined it, even if that reads nothing.
    if (settings.wrapper?.joinsAtOnce === true) report();
  }

  private onUp(): void {
    this.outcomes.started();
    this.reading?.reader.endFallback();
    for (const { name } of this.reading?.reader.asked ?? []) this.delivery.warnOfStartupReads(name);
  }

  get identity(): Configs['identity'] {
    return this.settings && { app: this.settings.app, env: this.settings.env };
  }

  async ref<C extends object>(source: ConfigClassRef<C> | string, shape?: unknown): Promise<ConfigRef<C>> {
    const configClass = typeof source === 'string' ? this.inlineClass<C>(source, shape) : source;
    const ref = this.classes.ref(configClass);
    return heldUntil(this.context.holder, () => ref);
  }

  private inlineClass<C extends object>(namespace: string, shape: unknown): ConfigClassRef<C> {
    const { settings } = this.use().reader;
    const shown = shownName(settings, namespaceName(settings, namespace));
    return this.inlineClasses.of(shown, shape) as ConfigClassRef<C>;
  }

  current(namespace: string): DocumentView | undefined {
    const view = this.peek(namespace);
    const name = view && this.settings && namespaceName(this.settings, namespace);
    if (name === undefined) return view;
    if (this.reading?.reader.requested(name)?.startRejection !== undefined) return undefined;
    this.declareWholeDocument(name);
    this.reporter.running.noteRead(name);
    return view;
  }

  private peek(namespace: string): DocumentView | undefined {
    const reader = this.reading?.reader;
    if (reader === undefined) return undefined;
    const known = this.fullNames.get(namespace);
    const name = known ?? namespaceName(reader.settings, namespace);
    const view = this.usedView(name);
    if (known === undefined && view !== undefined) this.fullNames.set(namespace, name);
    return view;
  }

  /** The accepted view, in which restart-only keys have their values from the start. @param name as `app/namespace`. */
  private usedView(name: string): DocumentView | undefined {
    const accepted = this.reading?.reader.requested(name)?.accepted;
    return accepted && this.startup.effective(name, accepted);
  }

  current$(namespace: string): Observable<DocumentView> {
    return this.held((streams) => streams.current$(namespace));
  }

  document$(namespace: string): Observable<DocumentView> {
    return this.held((streams) => streams.document$(namespace));
  }

  snapshot$(): Observable<ReadonlyMap<string, DocumentView>> {
    return this.peekSnapshots().pipe(tap(() => this.declareSnapshot()));
  }

  private peekSnapshots(): Observable<ReadonlyMap<string, DocumentView>> {
    return this.held((streams) => streams.snapshot$());
  }

  /** A subscriber can read every key, unless it only turns the documents into variables, which it has declared. */
  private declareSnapshot(): void {
    if (this.settings?.wiring.command?.variables !== undefined) return;
    for (const { name } of this.reading?.reader.asked ?? []) this.declareWholeDocument(name);
  }

  private declareWholeDocument(name: string): void {
    if (this.declarations.addWholeDocument(name)) this.reporter.due();
  }

  async whenLive({ timeout, signal }: LiveOptions = {}): Promise<void> {
    const { reader, streams } = this.use();
    const { clock, holder } = this.context;
    const timeoutMs = durationMs(timeout ?? reader.settings.startMs, 'timeout');
    await heldUntil(holder, () => firstWithin(streams.live$(), clock, timeoutMs, signal));
  }

  value$<T = string>(
    key: string,
    options: { readonly codec?: Codec<T>; readonly default: T },
  ): Observable<T> {
    const { prefixedWatches, clock, warn } = this.context;
    const signals$ = prefixedWatches.open(key, { initial: true });
    const value$ = plainValue(key, signals$, options, { clock, warn, closed: this.closed });
    return heldWhileSubscribed(this.context.holder, value$);
  }

  onChange<C extends object>(
    ref: ConfigRef<C>,
    handler: ConfigChangeHandler<C>,
    options: OnChangeOptions<C> = {},
  ): () => Promise<void> {
    this.checkOpen();
    return this.handlers.add(ref, handler, options);
  }

  async resource<C extends object, T>(
    ref: ConfigRef<C>,
    options: ResourceOptions<C, T>,
  ): Promise<Resource<T>> {
    this.checkOpen();
    return this.resources.add(ref, options);
  }

  addHealthCheck(check: HealthCheck): () => void {
    return this.reporter.healthChecks.add(check);
  }

  recordWork(name: string, result: WorkResult): void {
    if (typeof name !== 'string' || !workResults.includes(result))
      throw new InvalidArgumentError("recordWork: pass a name, and 'succeeded', 'rejected' or 'failed'");
    this.reporter.work.record('custom', name, result);
  }

  addValidator(validator: ConfigValidator, options: ValidatorOptions = {}): () => void {
    this.use();
    return this.validators.add(validator, options);
  }

  /** Ends all reading and reporting. The client disposes of the resources separately. Never rejects. */
  async close(options: { readonly crashed?: boolean } = {}): Promise<void> {
    this.closed.abort();
    this.subscriptions.unsubscribe();
    this.classes.closeSources();
    this.reading?.freezes.close();
    await this.reporter.close(options.crashed !== true);
    await this.reading?.reader.close();
    this.classes.closeRefs();
    this.delivery.close();
    this.outcomes.close();
  }

  /** Keeps the process running while there is a subscriber. The reading itself continues in the background. */
  private held<T>(source: (streams: DocumentStreams) => Observable<T>): Observable<T> {
    return defer(() => heldWhileSubscribed(this.context.holder, source(this.use().streams)));
  }

  private useOf(name: string, view: DocumentView): (path: string) => boolean {
    const isUsed = this.declarations.useOf(name);
    let overridden: readonly string[] | undefined;
    return (path) =>
      isUsed(path) && !isTouched((overridden ??= this.delivery.replacedPaths(name, view)), path);
  }

  private readValues(): readonly ReadValues[] {
    return this.outcomes.requested.flatMap(({ name, accepted }) => {
      if (accepted === undefined) return [];
      const view = this.startup.effective(name, accepted);
      return { name, view, isUsed: this.useOf(name, accepted), refs: this.classes.of(name) };
    });
  }

  private isRestartOnly(name: string, path: string): boolean {
    const view = this.reading?.reader.requested(name)?.view;
    return view !== undefined && this.startup.isRestartOnly(name, path, view);
  }

  private checkOpen(): void {
    if (this.closed.aborted) throw new ClosedError();
  }

  private use(): Reading {
    this.checkOpen();
    const { settings, context, classes, declarations, startup, delivery, reporter, outcomes } = this;
    if (settings === undefined) {
      throw new InvalidArgumentError(
        "config: this client has no app; pass createClient({ config: { app: '…', env: '…' } })",
      );
    }
    if (this.reading !== undefined) return this.reading;
    const reader: ConfigReader = new ConfigReader(context, settings, {
      validators: this.validators,
      isServing: () => classes.isServing,
      classesOf: (name) => classes.of(name),
      usesNewest: (): boolean =>
        reader.asked.every(
          ({ name, accepted }) => !accepted || delivery.withheld(name, accepted).length === 0,
        ),
      isWorking: settings.wiring.command?.hasRun ?? (() => outcomes.isWorking),
    });
    if (settings.wrapper !== undefined) awaitWrapperCheck(settings.wrapper, this.validators, reader);
    const freezes = new FreezeWatch(context, reader);
    const streams = new DocumentStreams({
      ...{ reader, freezes, classes, declarations, startup, outcomes },
      changes$: delivery.changes$,
      consumers: reporter.running,
    });
    this.reading = { reader, freezes, streams };
    this.subscriptions.add(reader.changes$.subscribe((change) => delivery.deliver(change)));
    this.subscriptions.add(warnOfUnusedOverrides(reader, context));
    reporter.start(reader, freezes);
    return this.reading;
  }
}
