import { type Coordination } from '@conclave/config-model';
import {
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  finalize,
  map,
  merge,
  type Observable,
  of,
  Subject,
  Subscription,
  take,
} from 'rxjs';
import { type OnConfigWarning } from '../base/config-warning.js';
import { type Duration, durationMs } from '../base/duration.js';
import { ClosedError, InvalidArgumentError } from '../base/errors.js';
import { heldUntil, heldWhileSubscribed, type Holder } from '../base/process-hold.js';
import { type Telemetry } from '../base/telemetry.js';
import { type Leases } from '../lease/leases.js';
import { type Codec } from '../watch/state.js';
import { type Watches } from '../watch/watches.js';
import { BuildId } from './reporting/build-id.js';
import { cacheWarning } from './serving/cache-warning.js';
import { ClassRefs } from './serving/class-refs.js';
import { type ConfigClassRef } from './model/config-class.js';
import {
  type ConfigOptions,
  type ConfigSettings,
  namespaceName,
  settingsOf,
} from './model/config-options.js';
import { ConfigReader, type ReaderDependencies, type ViewChange } from './admitting/config-reader.js';
import { type ConfigRef, rejectionOf } from './serving/config-ref.js';
import { Declarations } from './serving/declarations.js';
import { type ConfigFreshness, type DocumentView, type NamespaceStatus } from './model/document-view.js';
import { isTouched } from './serving/environment-layer.js';
import { FreezeWatch, firstWithin } from './admitting/freeze-watch.js';
import { type HealthCheck, HealthChecks, type RolloutPresence } from './reporting/health-checks.js';
import { InstanceReport } from './reporting/instance-report.js';
import { KnownSecrets } from './model/known-secrets.js';
import { tracedApplying } from './serving/observed-config.js';
import { plainValue } from './serving/plain-keys.js';
import { PreflightResponder } from './reporting/preflight-responder.js';
import { type Preloaded } from './model/preloaded.js';
import { redactReason } from './model/redaction.js';
import { rolloutPresence } from './reporting/rollout-presence.js';
import { RunningReleases } from './reporting/running-releases.js';
import { sameStatuses, sameViews } from './serving/snapshot-equality.js';
import { type SourceReport, sourceReport } from './reporting/source-report.js';
import { attachStartupValues, StartupValues, type WithheldPath } from './serving/startup-values.js';
import { type TrackedNamespace } from './receiving/tracked-namespace.js';
import { type ConfigValidator, type ValidatorOptions, Validators } from './admitting/validators.js';

export interface ConfigContext extends ReaderDependencies {
  readonly leases: Leases;
  /** Watches under the client's key prefix. The watches of {@link ReaderDependencies} use full names. */
  readonly prefixedWatches: Watches;
  readonly random: () => number;
  readonly warn: OnConfigWarning;
  readonly telemetry?: Telemetry | undefined;
  /** Keeps the process running while a caller waits. Reading in the background does not. */
  readonly holder: Holder;
  readonly onIdle?: ((listener: () => void) => () => void) | undefined;
  /** The part of the instance report about locks, elections and schedules, and its changes. */
  readonly coordination: () => Coordination | undefined;
  readonly coordinationChanges$: Observable<void>;
}

export interface LiveOptions {
  /** Default: `config.start.timeout`. */
  readonly timeout?: Duration;
  readonly signal?: AbortSignal;
}

/**
 * Reads configuration: `client.config`. Publishing and rolling back belong to the center.
 *
 * Invariant: all config classes have the values of a release before any subscriber is told of it.
 */
export class Configs {
  private readonly settings: ConfigSettings | undefined;
  private reader: ConfigReader | undefined;
  private report: InstanceReport | undefined;
  private responder: PreflightResponder | undefined;
  private readonly validators: Validators;
  private readonly secrets = new KnownSecrets();
  private readonly declarations = new Declarations();
  private readonly running = new RunningReleases({
    reader: () => this.reader,
    variablePaths: (name, view) => this.variablePaths(name, view),
    withheld: (name, view) => this.withheld(name, view),
    sources: (tracked, view, { settings, asked }): SourceReport =>
      settings.report
        ? sourceReport(view, {
            tracked,
            settings,
            startup: this.startup,
            classes: this.classes.of(tracked.name).map(({ definition }) => definition),
            declared: this.declarations.namespaces.get(tracked.name)?.keys ?? [],
            secrets: this.secrets.all,
            namespaces: asked.length,
          })
        : {},
    hasValidators: () => this.validators.count > 0,
    changed: () => this.report?.due(),
  });
  private readonly startup: StartupValues;
  private readonly classes: ClassRefs;
  private freezes: FreezeWatch | undefined;
  /** The paths of the last restart warning, by `app/namespace`. */
  private readonly warnedPaths = new Map<string, string>();
  private readonly changes = new Subject<ViewChange>();
  private readonly subscriptions = new Subscription();
  private readonly healthChecks: HealthChecks;
  private isClosed = false;
  private hasToldOfCache = false;

  /** @throws InvalidArgumentError for options that cannot work. */
  constructor(
    private readonly context: ConfigContext,
    options: ConfigOptions | undefined,
  ) {
    this.validators = new Validators(context.clock, this.secrets);
    this.settings = options && settingsOf(options, context.warn);
    this.startup = new StartupValues(this.settings);
    attachStartupValues(this, this.startup);
    const { settings, secrets, declarations, running, startup } = this;
    this.classes = new ClassRefs({
      ...context,
      ...{ settings, secrets, declarations, running, startup },
      reader: () => this.use(),
      checkOpen: () => this.checkOpen(),
      freshness: (watched) => this.freshness(watched),
    });
    this.healthChecks = new HealthChecks({
      clock: context.clock,
      rollouts: () => this.rollouts(),
      redact: (text) => redactReason(text, this.secrets.all),
      changed: () => this.report?.due(),
    });
    if (this.settings?.report !== true) return;
    // An instance that only takes locks reports too, so that the center can name it as their holder.
    const report = (): void => {
      this.use();
      this.report?.due();
    };
    this.subscriptions.add(context.coordinationChanges$.subscribe(report));
  }

  /**
   * The status of all requested namespaces, under the names that the application used. Emits the newest
   * status on subscription.
   */
  readonly status$: Observable<ReadonlyMap<string, NamespaceStatus>> = this.held(() => {
    const reader = this.use();
    const confirmed = ([name, status]: [string, NamespaceStatus]) =>
      [name, { ...status, freshness: this.freshness(status.freshness) }] as const;
    return this.statusChanges(reader).pipe(
      map(() => new Map([...reader.statuses()].map(confirmed))),
      distinctUntilChanged(sameStatuses),
    );
  });

  /**
   * Returns the ref of a config class. All callers share one ref. Resolves when the store has answered, or
   * when the fallback that `start` allows is there.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError, ClosedError (rejects).
   */
  async ref<C extends object>(configClass: ConfigClassRef<C>): Promise<ConfigRef<C>> {
    const ref = this.classes.ref(configClass);
    return heldUntil(this.context.holder, () => ref);
  }

  /**
   * The effective document of a namespace of the app, or of `app/namespace`. Shared; emits the newest
   * document on subscription. Errors only for a malformed name.
   */
  document$(namespace: string): Observable<DocumentView> {
    return this.held(() => {
      const reader = this.use();
      const name = reader.ask(namespace);
      this.declarations.addOpaque(name);
      const view = reader.view(name);
      const later$ = this.changes.pipe(
        map((change) => change.views.get(name)),
        filter((changed) => changed !== undefined),
      );
      return merge(view === undefined ? EMPTY : of(view), later$).pipe(
        map((released) => this.startup.effective(name, released)),
        finalize(this.running.open(name)),
      );
    });
  }

  /**
   * The newest document of a requested namespace that all its config classes have accepted, which can come from
   * the cache. Undefined until there is one. It does not request the namespace, and it still works after `close`.
   *
   * @throws InvalidArgumentError for a malformed name.
   */
  current(namespace: string): DocumentView | undefined {
    const tracked = this.reader?.find(namespaceName(this.reader.settings, namespace));
    return tracked?.current && this.startup.effective(tracked.name, tracked.current);
  }

  /**
   * Resolves when the store has confirmed all requested namespaces, and at once while they are live. Await it where
   * the process may have been frozen, such as at the start of a serverless handler.
   *
   * @throws UnavailableError after the timeout, CancelledError, ClosedError, InvalidArgumentError (rejects).
   */
  async whenLive({ timeout, signal }: LiveOptions = {}): Promise<void> {
    const reader = this.use();
    const { clock, holder } = this.context;
    const timeoutMs = durationMs(timeout ?? reader.settings.startMs, 'timeout');
    const isLive = ({ freshness, view, isValidating }: TrackedNamespace): boolean =>
      freshness !== undefined &&
      this.freshness(freshness).kind === 'live' &&
      !(isValidating && view?.freshness.kind !== 'live');
    const live$ = this.statusChanges(reader).pipe(filter(() => reader.asked.every(isLive)));
    await heldUntil(holder, () => firstWithin(live$, clock, timeoutMs, signal));
  }

  /** The app and the environment that this client reads. Undefined for a client without an app. */
  get identity(): { readonly app: string; readonly env: string } | undefined {
    return this.settings && { app: this.settings.app, env: this.settings.env };
  }

  /**
   * All requested namespaces, under the names that the application used. Emits first when all of them are
   * known, then once for each revision that changes any of them. A release of several namespaces arrives as
   * one emission. Namespaces without a document are left out.
   */
  snapshot$(): Observable<ReadonlyMap<string, DocumentView>> {
    return this.held(() => {
      const reader = this.use();
      return merge(of(undefined), this.changes, reader.news$).pipe(
        filter(() => reader.asked.length > 0 && reader.asked.every((tracked) => reader.isSettled(tracked))),
        map(() => this.viewsOf(reader.asked)),
        distinctUntilChanged(sameViews),
        finalize(this.running.open()),
      );
    });
  }

  /**
   * The value of one plain key, under the client's key prefix. Emits the newest value on subscription. It
   * never errors: while the key is missing, or was never readable, the value is the default.
   */
  value$<T = string>(
    key: string,
    options: { readonly codec?: Codec<T>; readonly default: T },
  ): Observable<T> {
    const { prefixedWatches, clock } = this.context;
    const value$ = plainValue(prefixedWatches.open(key, { initial: true }), options, clock);
    return heldWhileSubscribed(this.context.holder, value$);
  }

  /**
   * Adds a health check, which runs every 2 s during a rollout and every 30 s otherwise. Three consecutive
   * failures on a canary abort the rollout.
   *
   * @returns a function that removes the check.
   */
  addHealthCheck(check: HealthCheck): () => void {
    return this.healthChecks.add(check);
  }

  /** Ends the health checks, and reports a clean shutdown to the config center. `close` does this too. */
  announceStop(): void {
    this.healthChecks.stop();
    this.report?.announceStop();
  }

  /**
   * Adds a validator, which may be asynchronous. Later changes are applied only after it has accepted them. A
   * rejection keeps the last good documents and is reported to the center. The validator also runs for preflight
   * checks. Add it before you request namespaces, so that it validates the first documents too.
   *
   * @returns a function that removes the validator.
   * @throws InvalidArgumentError, ClosedError.
   */
  addValidator(validator: ConfigValidator, options: ValidatorOptions = {}): () => void {
    this.use();
    return this.validators.add(validator, options);
  }

  /** Ends all reading. Never rejects. */
  async close(options: { readonly crashed?: boolean } = {}): Promise<void> {
    this.healthChecks.stop();
    this.isClosed = true;
    this.subscriptions.unsubscribe();
    this.classes.closeSources();
    this.freezes?.close();
    this.responder?.close();
    await this.report?.close(options.crashed !== true);
    await this.reader?.close();
    this.classes.closeRefs();
    this.changes.complete();
  }

  /** Keeps the process running while someone is subscribed. The reading itself goes on in the background. */
  private held<T>(source: () => Observable<T>): Observable<T> {
    return defer(() => heldWhileSubscribed(this.context.holder, source()));
  }

  private rollouts(): RolloutPresence {
    return rolloutPresence(this.reader?.asked ?? [], (name) => this.reader?.find(name));
  }

  private checkOpen(): void {
    if (this.isClosed) throw new ClosedError();
  }

  private freshness(watched: ConfigFreshness): ConfigFreshness {
    return this.freezes?.freshness(watched) ?? watched;
  }

  /** Also emits on subscription. */
  private statusChanges(reader: ConfigReader): Observable<unknown> {
    return merge(of(undefined), reader.news$, this.freezes?.changes$ ?? EMPTY);
  }

  private viewsOf(asked: readonly TrackedNamespace[]): ReadonlyMap<string, DocumentView> {
    const views = asked.flatMap(({ name, view }) =>
      view === undefined ? [] : this.startup.effective(name, view),
    );
    return new Map(views.map((view) => [view.namespace, view]));
  }

  /** The paths whose values come from environment variables. */
  private variablePaths(name: string, view: DocumentView): readonly string[] {
    const preset = this.settings?.preloaded?.overriddenPaths(name, view) ?? [];
    return [...preset, ...this.classes.of(name).flatMap((ref) => ref.environmentPaths(view))];
  }

  /** A restart would not change a value that a variable overrides. */
  private withheld(name: string, view: DocumentView): readonly WithheldPath[] {
    return withoutOverridden(
      this.startup.withheld(name, view),
      ({ path }) => path,
      () => this.variablePaths(name, view),
    );
  }

  private use(): ConfigReader {
    this.checkOpen();
    const { settings, context } = this;
    if (settings === undefined) {
      throw new InvalidArgumentError(
        "config: this client has no app; pass createClient({ config: { app: '…' } })",
      );
    }
    if (this.reader !== undefined) return this.reader;
    const reader = new ConfigReader(context, settings, {
      validators: this.validators,
      classRejection: (name, view) => rejectionOf(this.classes.of(name), view),
    });
    this.reader = reader;
    this.freezes = new FreezeWatch(context, reader);
    this.subscriptions.add(reader.changes$.subscribe((change) => this.onChange(change)));
    if (settings.report) this.startReporting(reader, settings);
    if (this.report && settings.preloaded) this.followPreload(reader, this.report, settings.preloaded);
    return reader;
  }

  /** Reports and validates the preloaded namespaces as this client's own. Unlike a subscription, it lets the process exit. */
  private followPreload(reader: ConfigReader, report: InstanceReport, preloaded: Preloaded): void {
    const predecessor = preloaded.attach({
      startedAt: report.startedAt,
      saveCache: () => reader.saveCache(),
      pause: () => {
        report.pause();
        this.responder?.close();
        this.freezes?.close();
        // It would cache releases that the successor's classes reject.
        void reader.close();
      },
    });
    if (predecessor !== undefined) report.succeed(predecessor);
    if (predecessor !== undefined)
      this.subscriptions.add(reader.news$.subscribe(() => noteRejections(reader, preloaded)));
    this.validators.add(preloaded.validate, { countsAsCheck: preloaded.hasSchema });
    for (const name of preloaded.namespaces) {
      this.declarations.addOpaque(reader.ask(name));
      this.running.open(name);
    }
  }

  private startReporting(reader: ConfigReader, settings: ConfigSettings): void {
    const { context, validators, declarations } = this;
    const build = new BuildId(settings, () =>
      settings.preloaded === undefined
        ? declarations.signature
        : [declarations.signature, settings.preloaded.signature],
    );
    const report = new InstanceReport({
      ...context,
      settings,
      declarations,
      build: () => build.current(),
      respondsToChecks: () => this.responder?.isWatching === true,
      collect: () => this.running.collect(),
      delayMs: () => reader.pacing.delayMs(context.random),
      health: () => this.healthChecks.health,
    });
    this.report = report;
    this.subscriptions.add(reader.news$.subscribe(() => this.healthChecks.refresh()));
    this.subscriptions.add(this.changes.subscribe(() => this.healthChecks.valuesChanged()));
    this.subscriptions.add(reader.news$.subscribe(() => report.due()));
    // A client that reads no configuration needs no watch for checks.
    const firstRequest$ = reader.news$.pipe(
      filter(() => reader.asked.length > 0),
      take(1),
    );
    this.subscriptions.add(
      firstRequest$.subscribe(() => {
        this.responder = new PreflightResponder({
          ...context,
          settings,
          reader,
          validators,
          classViolations: (name, view) => this.classes.of(name).map((ref) => ref.violations(view)),
          restartPaths: (name, before, view) =>
            withoutOverridden(this.startup.changedPaths(name, before, view), String, () =>
              this.variablePaths(name, view),
            ),
          report,
          passesHealthCheck: () => this.healthChecks.passesNow(),
          failed: () => report.due(),
        });
      }),
    );
  }

  /**
   * Warns once when the configuration comes from the cache. Later views never do, once the store has
   * answered.
   */
  private tellOfCache({ views }: ViewChange): void {
    const { settings } = this;
    const [name = '', cached] = [...views].find(([, { freshness }]) => freshness.kind === 'cached') ?? [];
    if (this.hasToldOfCache || settings === undefined || cached?.freshness.kind !== 'cached') return;
    this.hasToldOfCache = true;
    const message = cacheWarning(settings, this.reader?.find(name), cached.freshness.savedAt);
    settings.warn({ code: 'started-from-cache', message });
  }

  private onChange(change: ViewChange): void {
    this.secrets.remember(change.views.values(), 'applied');
    this.tellOfCache(change);
    for (const [name, view] of change.views) this.startup.received(name, view);
    tracedApplying(this.context.telemetry, change, () => {
      const announcements = [...change.views].flatMap(([name, view]) =>
        this.classes.adopt(name, view, change.cause),
      );
      for (const name of change.views.keys()) this.reader?.find(name)?.keepView();
      for (const announce of announcements) announce();
      this.changes.next(change);
    });
    for (const name of change.views.keys()) this.warnOfRestart(name);
  }

  private warnOfRestart(name: string): void {
    const view = this.reader?.find(name)?.current;
    if (view === undefined) return;
    const paths = this.withheld(name, view)
      .map(({ path }) => `'${path}'`)
      .join(', ');
    if (paths === (this.warnedPaths.get(name) ?? '')) return;
    this.warnedPaths.set(name, paths);
    const { namespace } = view;
    const message = `the configuration '${namespace}' has changed ${paths}; this process keeps the startup values until you restart it`;
    if (paths !== '') this.context.warn({ code: 'restart-needed', namespace, message });
  }
}

function noteRejections(reader: ConfigReader, preloaded: Preloaded): void {
  for (const { name, view, refusals, source } of reader.asked)
    if (source === 'server' && preloaded.namespaces.includes(name))
      preloaded.noteRejection(name, refusals.size > 0 ? view : undefined);
}

function withoutOverridden<T>(
  items: readonly T[],
  pathOf: (item: T) => string,
  overridden: () => readonly string[],
): readonly T[] {
  const paths = items.length === 0 ? [] : overridden();
  return items.filter((item) => !isTouched(paths, pathOf(item)));
}
