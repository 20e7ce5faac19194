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
import {
  ClosedError,
  ConfigInvalidError,
  ConfigUnavailableError,
  InvalidArgumentError,
} from '../base/errors.js';
import { heldUntil, heldWhileSubscribed, type Holder } from '../base/process-hold.js';
import { type Telemetry } from '../base/telemetry.js';
import { type Leases } from '../lease/leases.js';
import { type BatchCause } from '../watch/revision-batch.js';
import { type Codec } from '../watch/state.js';
import { type Watches } from '../watch/watches.js';
import { BuildId } from './build-id.js';
import { cacheWarning } from './cache-warning.js';
import { evaluateClass } from './class-values.js';
import { type ConfigClassDefinition, type ConfigClassRef, definitionOf } from './config-class.js';
import {
  type ConfigOptions,
  type ConfigSettings,
  namespaceName,
  settingsOf,
  shownName,
} from './config-options.js';
import { ConfigReader, type ReaderDependencies, type ViewChange } from './config-reader.js';
import { type ConfigRef, LiveConfigRef, type RefSource, rejectionOf } from './config-ref.js';
import { Declarations } from './declarations.js';
import { type DocumentView, type NamespaceStatus } from './document-view.js';
import { type HealthCheck, HealthChecks, type RolloutPresence } from './health-checks.js';
import { InstanceReport } from './instance-report.js';
import { KnownSecrets } from './known-secrets.js';
import { tracedApplying } from './observed-config.js';
import { PlainClassSource } from './plain-class-source.js';
import { plainValue } from './plain-keys.js';
import { PreflightResponder } from './preflight-responder.js';
import { redactReason } from './redaction.js';
import { rolloutPresence } from './rollout-presence.js';
import { RunningReleases } from './running-releases.js';
import { sameStatuses, sameViews } from './snapshot-equality.js';
import { startValue } from './start-value.js';
import { type ClassIdentity, type ClassRejection, type TrackedNamespace } from './tracked-namespace.js';
import { type ConfigValidator, type ValidatorOptions, Validators } from './validators.js';

export interface ConfigContext extends ReaderDependencies {
  readonly leases: Leases;
  /** Watches under the client's key prefix. The watches of {@link ReaderDependencies} use full names. */
  readonly prefixedWatches: Watches;
  readonly random: () => number;
  readonly warn: OnConfigWarning;
  readonly telemetry?: Telemetry | undefined;
  /** Keeps the process running while a caller waits. Reading in the background does not. */
  readonly holder: Holder;
  /** The part of the instance report about locks, elections and schedules, and its changes. */
  readonly coordination: () => Coordination | undefined;
  readonly coordinationChanges$: Observable<void>;
}

type AnyRef = LiveConfigRef<object>;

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
    variablePaths: (name, view) => this.refsOf(name).flatMap((ref) => ref.environmentPaths(view)),
    hasValidators: () => this.validators.count > 0,
    changed: () => this.report?.due(),
  });
  private readonly refs = new Map<object, Promise<AnyRef>>();
  /** The refs, keyed by `app/namespace`, or by `keys:` and the prefix of plain keys. */
  private readonly adopting = new Map<string, Set<AnyRef>>();
  private readonly plainSources = new Map<string, PlainClassSource>();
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
    return merge(of(undefined), reader.news$).pipe(
      map(() => reader.statuses()),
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
    const definition = definitionOf(configClass);
    let made = this.refs.get(configClass) as Promise<LiveConfigRef<C>> | undefined;
    if (made === undefined) {
      made =
        definition.keys === undefined
          ? this.makeRef(definition)
          : this.makePlainRef(definition, definition.keys);
      this.refs.set(configClass, made as unknown as Promise<AnyRef>);
      made.catch(() => this.refs.delete(configClass));
    }
    const ref = made;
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
      return merge(view === undefined ? EMPTY : of(view), later$).pipe(finalize(this.running.open(name)));
    });
  }

  /**
   * The newest document of a requested namespace that all its config classes have accepted, which can come from
   * the cache. Undefined until there is one. It does not request the namespace, and it still works after `close`.
   *
   * @throws InvalidArgumentError for a malformed name.
   */
  current(namespace: string): DocumentView | undefined {
    return this.reader?.find(namespaceName(this.reader.settings, namespace))?.current;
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
        map(() => viewsOf(reader.asked)),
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

  /** Ends the health checks, and reports a clean shutdown to a running rollout. `close` does this too. */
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
  async close(): Promise<void> {
    this.announceStop();
    this.isClosed = true;
    this.subscriptions.unsubscribe();
    for (const source of this.plainSources.values()) source.close();
    this.responder?.close();
    await this.report?.close();
    await this.reader?.close();
    for (const ref of [...this.adopting.values()].flatMap((refs) => [...refs])) ref.close();
    this.changes.complete();
  }

  /** Keeps the process running while someone is subscribed. The reading itself goes on in the background. */
  private held<T>(source: () => Observable<T>): Observable<T> {
    return defer(() => heldWhileSubscribed(this.context.holder, source()));
  }

  private rollouts(): RolloutPresence {
    return rolloutPresence(this.reader?.asked ?? [], (name) => this.reader?.find(name));
  }

  private use(): ConfigReader {
    if (this.isClosed) throw new ClosedError();
    const { settings, context } = this;
    if (settings === undefined) {
      throw new InvalidArgumentError(
        "config: this client has no app; pass createClient({ config: { app: '…' } })",
      );
    }
    if (this.reader !== undefined) return this.reader;
    const reader = new ConfigReader(context, settings, {
      validators: this.validators,
      classRejection: (name, view) => rejectionOf(this.refsOf(name), view),
    });
    this.reader = reader;
    this.subscriptions.add(reader.changes$.subscribe((change) => this.onChange(change)));
    if (settings.report) this.startReporting(reader, settings);
    return reader;
  }

  private startReporting(reader: ConfigReader, settings: ConfigSettings): void {
    const { context, validators, declarations } = this;
    const build = new BuildId(settings, () => declarations.signature);
    const report = new InstanceReport({
      ...context,
      settings,
      declarations,
      build: () => build.current(),
      respondsToChecks: () => this.responder?.isWatching === true,
      collect: () => this.running.collect(),
      delayMs: () => reader.pacing.delayMs(context.random),
      health: () => this.healthChecks.health,
      isInRollout: () => this.rollouts().isActive,
    });
    this.report = report;
    this.subscriptions.add(reader.news$.subscribe(() => this.healthChecks.refresh()));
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
          classViolations: (name, view) => this.refsOf(name).map((ref) => ref.violations(view)),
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
    tracedApplying(this.context.telemetry, change, () => {
      const announcements = [...change.views].flatMap(([name, view]) => this.adopt(name, view, change.cause));
      for (const name of change.views.keys()) this.reader?.find(name)?.keepView();
      for (const announce of announcements) announce();
      this.changes.next(change);
    });
  }

  private adopt(name: string, view: DocumentView, cause: BatchCause): (() => void)[] {
    return this.refsOf(name).flatMap((ref) => ref.adopt(view, cause) ?? []);
  }

  private refsOf(name: string): readonly AnyRef[] {
    return [...(this.adopting.get(name) ?? [])];
  }

  private register<C extends object>(
    name: string,
    definition: ConfigClassDefinition<C>,
    source: RefSource,
    start: { readonly value: C; readonly revision: bigint },
  ): LiveConfigRef<C> {
    const ref = new LiveConfigRef(definition, this.surroundings(), source, start.value, start.revision);
    const refs = this.adopting.get(name) ?? new Set<AnyRef>();
    this.adopting.set(name, refs.add(ref as unknown as AnyRef));
    return ref;
  }

  private surroundings() {
    const { environment, moduleValue } = this.settings ?? {
      environment: process.env,
      moduleValue: () => undefined,
    };
    return { environment, moduleValue, hold: this.context.holder.hold };
  }

  private async makeRef<C extends object>(definition: ConfigClassDefinition<C>): Promise<LiveConfigRef<C>> {
    const reader = this.use();
    const name = reader.ask(definition.namespace ?? '');
    const secrets = this.secrets.all.map(({ text }) => text);
    this.declarations.addClass(name, definition, reader.settings.environment, secrets);
    // A ref reads until the client closes.
    const stopReading = this.running.open(name);
    try {
      const tracked = await reader.settled(name);
      const { value, view, reason: startReason } = startValue(definition, reader, tracked, this.running);
      // The view may be a fallback from the cache, which no change announces.
      this.secrets.remember([view], 'applied');
      let kept = view;
      const judge = (reason: string | undefined): void => {
        if (reason === undefined) kept = tracked.view ?? kept;
        this.judge(reader, tracked, definition, reason === undefined ? undefined : { reason, kept });
      };
      if (startReason !== undefined) tracked.keepView(view);
      judge(startReason);
      if (startReason !== undefined) reader.rejectedAtStart(tracked);
      this.running.started(name, definition);
      const source = { freshness: () => reader.freshness(name), judge };
      return this.register(name, definition, source, { value, revision: view.revision });
    } catch (error) {
      stopReading();
      throw error;
    }
  }

  private judge(
    reader: ConfigReader,
    tracked: TrackedNamespace,
    configClass: ClassIdentity,
    refusal: ClassRejection | undefined,
  ): void {
    if (refusal !== undefined && tracked.refusals.get(configClass)?.reason !== refusal.reason) {
      const namespace = shownName(reader.settings, tracked.name);
      const message = `${configClass.name} keeps its last good value; release ${tracked.view?.release ?? ''} of '${namespace}' was rejected: ${refusal.reason}`;
      reader.settings.warn({ code: 'release-rejected', message, namespace });
    }
    reader.judge(tracked.name, configClass, refusal);
  }

  private async makePlainRef<C extends object>(
    definition: ConfigClassDefinition<C>,
    prefix: string,
  ): Promise<LiveConfigRef<C>> {
    if (this.isClosed) throw new ClosedError();
    const source = this.plainSource(prefix);
    const startMs = this.settings?.startMs ?? 5_000;
    const view = await source.first(startMs);
    if (view === undefined) {
      throw new ConfigUnavailableError(`the keys under '${prefix}' could not be read within ${startMs} ms`);
    }
    const result = evaluateClass(definition, view, this.surroundings());
    if ('violations' in result) throw new ConfigInvalidError(prefix, view.revision, result.violations);
    // The status covers no plain keys, so a refused value is dropped without a report.
    const refSource: RefSource = { freshness: () => source.freshness, judge: () => undefined };
    return this.register(`keys:${prefix}`, definition, refSource, {
      value: result.value,
      revision: view.revision,
    });
  }

  private plainSource(prefix: string): PlainClassSource {
    let source = this.plainSources.get(prefix);
    if (source === undefined) {
      const { prefixedWatches, clock } = this.context;
      source = new PlainClassSource(prefix, prefixedWatches.state(prefix), clock, (view) => {
        for (const announce of this.adopt(`keys:${prefix}`, view, 'change')) announce();
      });
      this.plainSources.set(prefix, source);
    }
    return source;
  }
}

function viewsOf(asked: readonly TrackedNamespace[]): ReadonlyMap<string, DocumentView> {
  const views = asked.map((tracked) => tracked.view).filter((view) => view !== undefined);
  return new Map(views.map((view) => [view.namespace, view]));
}
