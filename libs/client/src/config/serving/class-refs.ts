import { type Observable, Subject } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError } from '../../base/errors.js';
import { type Holder } from '../../base/process-hold.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type Watches } from '../../watch/watches.js';
import { evaluateClass, evaluateEffective, type ValueFallbacks } from './class-values.js';
import {
  type ConfigClassDefinition,
  type ConfigClassRef,
  type ConfigValidation,
  definitionOf,
} from '../model/config-class.js';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { type ConfigSettings, namespaceName } from '../model/config-options.js';
import { type RequestedNamespace } from '../admitting/admission-state.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type ViewChange } from '../admitting/release-admission.js';
import { type Validators } from '../admitting/validators.js';
import { LiveConfigRef, type RefSource } from './config-ref.js';
import { type Declarations } from './declarations.js';
import { type ConfigFreshness, type DocumentView } from '../model/document-view.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { PlainClassSource } from './plain-class-source.js';
import { type Consumers } from './consumers.js';
import { type FallbackViews, sharedFallback, startValue } from './start-value.js';
import { type StartupValues } from './startup-values.js';
import { SubscriptionCheck } from './subscription-check.js';

export interface ClassDependencies {
  readonly settings: ConfigSettings | undefined;
  readonly clock: Clock;
  readonly phase: ApplicationPhase;
  readonly prefixedWatches: Watches;
  readonly holder: Holder;
  readonly warn: OnConfigWarning;
  /** @throws ClosedError, InvalidArgumentError */
  readonly reader: () => ConfigReader;
  /** @throws ClosedError */
  readonly checkOpen: () => void;
  readonly freshness: (watched: ConfigFreshness) => ConfigFreshness;
  readonly secrets: KnownSecrets;
  readonly declarations: Declarations;
  readonly running: Consumers;
  readonly startup: StartupValues;
  readonly validators: Pick<Validators, 'count'>;
}

type AnyRef = LiveConfigRef<object>;

/** Creates one ref for each config class, and gives them new views. */
export class ClassRefs {
  private readonly refs = new Map<object, Promise<AnyRef>>();
  /** The refs, keyed by `app/namespace`, or by `keys:` and the prefix of plain keys. */
  private readonly adopting = new Map<string, Set<AnyRef>>();
  private readonly plainSources = new Map<string, PlainClassSource>();
  /** The reason of the last warning, for each class that rejects its plain keys. */
  private readonly keyRejections = new Map<AnyRef, string>();
  /** The classes whose last start has failed because the store was unavailable. */
  private readonly unavailable = new WeakSet<object>();
  /** The number of classes that wait for their first view. */
  private starting = 0;
  /** True once the application has had values, and has let a turn of the event loop pass without loading a class. */
  private hasPaused = false;
  private pause: Timer | undefined;
  private readonly starts = new Subject<void>();
  /** Hot. Emits when a class has started, or has failed to. */
  readonly starts$: Observable<void> = this.starts.asObservable();

  private readonly subscriptionCheck: SubscriptionCheck;

  constructor(private readonly context: ClassDependencies) {
    this.subscriptionCheck = new SubscriptionCheck(context.startup, context.warn);
  }

  ref<C extends object>(configClass: ConfigClassRef<C>): Promise<LiveConfigRef<C>> {
    const definition = definitionOf(configClass);
    const known = this.refs.get(configClass) as Promise<LiveConfigRef<C>> | undefined;
    if (known !== undefined) return known;
    const { keys } = definition;
    const isRetry = this.unavailable.delete(configClass);
    const made =
      keys === undefined ? this.createRef(definition, isRetry) : this.createPlainRef(definition, keys);
    this.refs.set(configClass, made as unknown as Promise<AnyRef>);
    made.catch((error: unknown) => {
      this.refs.delete(configClass);
      if (error instanceof ConfigUnavailableError) this.unavailable.add(configClass);
    });
    return made;
  }

  of(name: string): readonly AnyRef[] {
    return [...(this.adopting.get(name) ?? [])];
  }

  /** Undefined for plain keys, and for a ref of another client. */
  namespaceOf(ref: object): string | undefined {
    const [name] = [...this.adopting].find(([, refs]) => refs.has(ref as AnyRef)) ?? [];
    return (ref as Partial<AnyRef>).definition?.keys === undefined ? name : undefined;
  }

  /**
   * The newest view that no class has rejected. Undefined while any class is starting, because its rejection also
   * reverts the other namespaces of a release.
   */
  accepted(namespace: RequestedNamespace | undefined): DocumentView | undefined {
    const hasFailed = namespace?.hasFailedStart === true && namespace.accepted === namespace.view;
    return this.starting > 0 || hasFailed ? undefined : namespace?.accepted;
  }

  /** Returns the functions that emit the changes. */
  adopt(name: string, values: ViewChange['values'], cause: BatchCause): (() => void)[] {
    this.awaitPause();
    return this.of(name).flatMap((ref) => {
      const converted = values.get(ref);
      return (converted && ref.adopt(converted.view, converted.value, cause)) ?? [];
    });
  }

  closeSources(): void {
    for (const source of this.plainSources.values()) source.close();
  }

  closeRefs(): void {
    for (const refs of this.adopting.values()) for (const ref of refs) ref.close();
    this.pause?.cancel();
    this.starts.complete();
  }

  private register<C extends object>(
    name: string,
    definition: ConfigClassDefinition<C>,
    source: RefSource,
    start: { readonly value: C; readonly view: DocumentView },
  ): LiveConfigRef<C> {
    const ref = new LiveConfigRef(
      definition,
      this.surroundings(),
      source,
      this.context.secrets,
      start.value,
      start.view,
    );
    const refs = this.adopting.get(name) ?? new Set<AnyRef>();
    this.adopting.set(name, refs.add(ref as unknown as AnyRef));
    return ref;
  }

  private surroundings(): ValueFallbacks & Holder {
    const { environment = process.env, moduleValue = (): undefined => undefined } =
      this.context.settings ?? {};
    return { environment, moduleValue, hold: this.context.holder.hold };
  }

  /** Without a sign from the application, its start lasts while it loads one class after another. */
  get isServing(): boolean {
    const { isObserved, current, isUninitialized } = this.context.phase;
    return isObserved ? current !== 'starting' || isUninitialized : this.hasPaused;
  }

  private awaitPause(): void {
    if (this.hasPaused) return;
    this.pause?.cancel();
    this.pause = this.context.clock.setTimer(0, () => (this.hasPaused = this.starting === 0));
  }

  private async createRef<C extends object>(
    definition: ConfigClassDefinition<C>,
    isRetry: boolean,
  ): Promise<LiveConfigRef<C>> {
    const { secrets, declarations, running } = this.context;
    const reader = this.context.reader();
    const isFirstReader = !reader.requested(namespaceName(reader.settings, definition.namespace ?? ''))?.view;
    const namespace = reader.requested(reader.ask(definition.namespace ?? ''))!;
    if (isFirstReader) reader.admission.noteFirstClass(namespace.name);
    declarations.addClass(namespace.name, definition, reader.settings.environment, secrets.all);
    // A ref reads until the client closes.
    const stopReading = running.open(namespace.name);
    this.starting += 1;
    try {
      if (isRetry && namespace.view === undefined) await reader.awaitStoreAgain(namespace);
      await reader.settled(namespace);
      if (reader.files.startProblem !== undefined) await reader.checkOverrideFile();
      const candidates = (): readonly DocumentView[] => reader.admission.fallbacksOf(namespace);
      const valid = this.needsValidators(definition, namespace)
        ? await reader.validFallbacks(namespace, candidates())
        : undefined;
      return this.start(definition, reader, namespace, isFirstReader, () => valid ?? candidates());
    } catch (error) {
      stopReading();
      throw error;
    } finally {
      this.starting -= 1;
      this.awaitPause();
      reader.updated();
      this.starts.next();
    }
  }

  /** True if the class needs a fallback, which the validators have not seen. */
  private needsValidators<C extends object>(
    definition: ConfigClassDefinition<C>,
    { accepted }: RequestedNamespace,
  ): boolean {
    if (this.context.validators.count === 0 || accepted === undefined) return false;
    return 'violations' in evaluateClass(definition, accepted, this.surroundings());
  }

  /** @param isFirstReader true when the namespace had no view before this class requested it. */
  private start<C extends object>(
    definition: ConfigClassDefinition<C>,
    reader: ConfigReader,
    namespace: RequestedNamespace,
    isFirstReader: boolean,
    fallbacks: FallbackViews,
  ): LiveConfigRef<C> {
    const { secrets, startup, freshness } = this.context;
    const { admission, settings } = reader;
    const { name } = namespace;
    const shared = this.isServing ? undefined : sharedFallback(definition, reader, namespace, fallbacks);
    if (shared !== undefined) admission.returnToCache(name, shared, true);
    const { value, view, reason } = startValue(definition, reader, namespace, fallbacks);
    // The view may be a fallback from the cache, which no change announces.
    secrets.remember([view], 'applied');
    if (reason !== undefined) admission.rejectAtStart(name, { name: definition.name, reason });
    if (reason !== undefined && view !== namespace.accepted) {
      const hasReturned = !this.isServing && admission.returnToCache(name, view, true);
      if (!hasReturned && isFirstReader) admission.returnToCache(name, view, false);
    }
    const source: RefSource = {
      freshness: () => freshness(reader.freshness(name)),
      effective: (released, isFirst) => startup.effective(name, released, isFirst),
      subscribed: this.subscriptionCheck.of(name, definition),
    };
    const withStartupValuesOf = (startupView: DocumentView): ConfigValidation<C> => {
      const removePaths = startup.addClass(name, definition);
      startup.received(name, startupView);
      const effective = source.effective(view);
      const result =
        effective === view ? { value } : evaluateEffective(definition, view, effective, settings);
      if ('violations' in result) removePaths();
      return result;
    };
    // Restart-only values apply to every reader, so the other readers keep theirs unless the class rejects them.
    const { accepted = view } = namespace;
    const preferred = withStartupValuesOf(accepted);
    const first = 'violations' in preferred && accepted !== view ? withStartupValuesOf(view) : preferred;
    if ('violations' in first) {
      admission.noteStart(name, definition, first.violations.join('; '));
      throw new ConfigInvalidError(view.namespace, view.revision, first.violations);
    }
    admission.noteStart(name, definition);
    if (view !== namespace.accepted) {
      const message = `${definition.name} alone uses release ${view.release} of '${view.namespace}', and the rest of this process release ${namespace.accepted?.release}; roll back, or release values that all config classes accept`;
      settings.warn({ code: 'release-rejected', namespace: view.namespace, message });
      // The restart-only values of the new class apply to every reader, and must not arrive with a later release.
      this.convertEach(name, (ref) => ref.view);
    }
    return this.register(name, definition, source, { value: first.value, view });
  }

  /** Converts values that no release brings. A class that rejects them keeps its own. */
  private convertEach(
    name: string,
    viewFor: (ref: AnyRef) => DocumentView,
    onResult?: (ref: AnyRef, result: ConfigValidation<object>) => void,
  ): void {
    const announcements = this.of(name).flatMap((ref) => {
      const result = ref.evaluate(viewFor(ref));
      onResult?.(ref, result);
      return 'violations' in result ? [] : (ref.adopt(viewFor(ref), result.value, 'change') ?? []);
    });
    for (const announce of announcements) announce();
  }

  private async createPlainRef<C extends object>(
    definition: ConfigClassDefinition<C>,
    prefix: string,
  ): Promise<LiveConfigRef<C>> {
    this.context.checkOpen();
    if (
      [definition, ...Object.values(definition.properties ?? {})].some(
        ({ restartOnly }) => restartOnly === true,
      )
    )
      throw new InvalidArgumentError(
        `the config class ${definition.name}: restartOnly needs a namespace, because plain keys are not reported`,
      );
    const source = this.plainSource(prefix);
    const startMs = this.context.settings?.startMs ?? 5_000;
    const mayUseDefaults = this.context.settings?.mode === 'defaults';
    const view = (await source.first(startMs)) ?? (mayUseDefaults ? source.empty() : undefined);
    this.context.checkOpen();
    if (view === undefined) {
      throw new ConfigUnavailableError(`the keys under '${prefix}' could not be read within ${startMs} ms`);
    }
    const result = evaluateClass(definition, view, this.surroundings());
    if ('violations' in result) throw new ConfigInvalidError(prefix, view.revision, result.violations);
    const refSource: RefSource = {
      freshness: () => source.freshness,
      effective: (same) => same,
    };
    return this.register(`keys:${prefix}`, definition, refSource, { value: result.value, view });
  }

  /** Neither the status nor the report covers plain keys, so only this warning shows a rejection. */
  private warnOfKeys(prefix: string, ref: AnyRef, result: ConfigValidation<object>): void {
    if (!('violations' in result)) return void this.keyRejections.delete(ref);
    const reason = result.violations.join('; ');
    if (this.keyRejections.get(ref) === reason) return;
    this.keyRejections.set(ref, reason);
    const message = `${ref.name} keeps its last good value; the keys under '${prefix}' were rejected: ${reason}`;
    this.context.warn({ code: 'release-rejected', message });
  }

  private plainSource(prefix: string): PlainClassSource {
    let source = this.plainSources.get(prefix);
    if (source === undefined) {
      const states$ = this.context.prefixedWatches.state(prefix);
      source = new PlainClassSource(prefix, states$, this.context, (view) => {
        this.convertEach(
          `keys:${prefix}`,
          () => view,
          (ref, result) => this.warnOfKeys(prefix, ref, result),
        );
      });
      this.plainSources.set(prefix, source);
    }
    return source;
  }
}
