import { type Observable, Subject } from 'rxjs';
import { ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError } from '../../base/errors.js';
import { type Holder } from '../../base/process-hold.js';
import { type Clock } from '../../base/runtime.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type Watches } from '../../watch/watches.js';
import { evaluateClass, evaluateEffective, type ValueFallbacks } from './class-values.js';
import { type ConfigClassDefinition, type ConfigClassRef, definitionOf } from '../model/config-class.js';
import { type ConfigSettings, shownName } from '../model/config-options.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { LiveConfigRef, type RefSource } from './config-ref.js';
import { type Declarations } from './declarations.js';
import { type ConfigFreshness, type DocumentView } from '../model/document-view.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { inputsOf } from '../receiving/effective-document.js';
import { PlainClassSource } from './plain-class-source.js';
import { type Consumers } from './consumers.js';
import { startValue } from './start-value.js';
import { type StartupValues } from './startup-values.js';
import {
  type ClassIdentity,
  type ClassRejection,
  type TrackedNamespace,
} from '../receiving/tracked-namespace.js';

export interface ClassDependencies {
  readonly settings: ConfigSettings | undefined;
  readonly clock: Clock;
  readonly prefixedWatches: Watches;
  readonly holder: Holder;
  /** @throws ClosedError, InvalidArgumentError */
  readonly reader: () => ConfigReader;
  /** @throws ClosedError */
  readonly checkOpen: () => void;
  readonly freshness: (watched: ConfigFreshness) => ConfigFreshness;
  readonly secrets: KnownSecrets;
  readonly declarations: Declarations;
  readonly running: Consumers;
  readonly startup: StartupValues;
}

type AnyRef = LiveConfigRef<object>;

/** Creates one ref for each config class, and gives them new views. */
export class ClassRefs {
  private readonly refs = new Map<object, Promise<AnyRef>>();
  /** The refs, keyed by `app/namespace`, or by `keys:` and the prefix of plain keys. */
  private readonly adopting = new Map<string, Set<AnyRef>>();
  private readonly plainSources = new Map<string, PlainClassSource>();
  /** The number of classes that wait for their first view. */
  private starting = 0;
  /** The views on which a class failed to start. */
  private readonly failedViews = new WeakSet<DocumentView>();
  private readonly starts = new Subject<void>();
  /** Hot. Emits when a class has started, or has failed to. */
  readonly starts$: Observable<void> = this.starts.asObservable();

  constructor(private readonly context: ClassDependencies) {}

  ref<C extends object>(configClass: ConfigClassRef<C>): Promise<LiveConfigRef<C>> {
    const definition = definitionOf(configClass);
    const known = this.refs.get(configClass) as Promise<LiveConfigRef<C>> | undefined;
    if (known !== undefined) return known;
    const { keys } = definition;
    const made = keys === undefined ? this.createRef(definition) : this.createPlainRef(definition, keys);
    this.refs.set(configClass, made as unknown as Promise<AnyRef>);
    made.catch(() => this.refs.delete(configClass));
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
  accepted(tracked: TrackedNamespace | undefined): DocumentView | undefined {
    const view = this.starting === 0 ? tracked?.current : undefined;
    return view === undefined || this.failedViews.has(view) ? undefined : view;
  }

  /** Returns the functions that emit the changes. */
  adopt(name: string, view: DocumentView, cause: BatchCause): (() => void)[] {
    const refs = this.of(name);
    const isShared = refs.length > 1 && inputsOf(view) !== undefined;
    // A class that rejects a release records that, and no other class may apply it.
    const rejecting = isShared ? refs.filter((ref) => ref.violations(view).length > 0) : [];
    return (rejecting.length > 0 ? rejecting : refs).flatMap((ref) => ref.adopt(view, cause) ?? []);
  }

  closeSources(): void {
    for (const source of this.plainSources.values()) source.close();
  }

  closeRefs(): void {
    for (const refs of this.adopting.values()) for (const ref of refs) ref.close();
    this.starts.complete();
  }

  private register<C extends object>(
    name: string,
    definition: ConfigClassDefinition<C>,
    source: RefSource,
    start: { readonly value: C; readonly view: DocumentView },
  ): LiveConfigRef<C> {
    const ref = new LiveConfigRef(definition, this.surroundings(), source, start.value, start.view);
    const refs = this.adopting.get(name) ?? new Set<AnyRef>();
    this.adopting.set(name, refs.add(ref as unknown as AnyRef));
    return ref;
  }

  private surroundings(): ValueFallbacks & Holder {
    const { environment = process.env, moduleValue = (): undefined => undefined } =
      this.context.settings ?? {};
    return { environment, moduleValue, hold: this.context.holder.hold };
  }

  private async createRef<C extends object>(definition: ConfigClassDefinition<C>): Promise<LiveConfigRef<C>> {
    const { secrets, declarations, running, startup } = this.context;
    const reader = this.context.reader();
    const name = reader.ask(definition.namespace ?? '');
    const known = secrets.all.map(({ text }) => text);
    declarations.addClass(name, definition, reader.settings.environment, known);
    // A ref reads until the client closes.
    const stopReading = running.open(name);
    const removePaths = startup.addClass(name, definition);
    this.starting += 1;
    try {
      return this.start(definition, reader, await reader.settled(name));
    } catch (error) {
      stopReading();
      removePaths();
      const tracked = reader.find(name);
      // With an earlier rejection, the class may have failed on that release and not on the view that was kept.
      if (tracked?.view !== undefined && tracked.rejection === undefined) this.failedViews.add(tracked.view);
      throw error;
    } finally {
      this.starting -= 1;
      this.starts.next();
    }
  }

  private start<C extends object>(
    definition: ConfigClassDefinition<C>,
    reader: ConfigReader,
    tracked: TrackedNamespace,
  ): LiveConfigRef<C> {
    const { secrets, running, startup, freshness } = this.context;
    const { name } = tracked;
    const { value, view, reason: startReason } = startValue(definition, reader, tracked, running);
    // The view may be a fallback from the cache, which no change announces.
    secrets.remember([view], 'applied');
    let kept = view;
    const judge = (reason: string | undefined): void => {
      if (reason === undefined) kept = tracked.view ?? kept;
      recordVerdict(reader, tracked, definition, reason === undefined ? undefined : { reason, kept });
    };
    if (startReason !== undefined) tracked.keepView(view);
    judge(startReason);
    if (startReason !== undefined) this.returnToCache(reader, tracked);
    startup.received(name, view);
    const effective = (released: DocumentView): DocumentView => startup.effective(name, released);
    const first =
      effective(view) === view
        ? { value }
        : evaluateEffective(definition, view, effective(view), reader.settings);
    if ('violations' in first)
      throw new ConfigInvalidError(shownName(reader.settings, name), view.revision, first.violations);
    running.started(name, definition);
    const source = { freshness: () => freshness(reader.freshness(name)), judge, effective };
    return this.register(name, definition, source, { value: first.value, view });
  }

  /** The other namespaces of the rejected release return to the cache too, and so do their startup values. */
  private returnToCache(reader: ConfigReader, rejected: TrackedNamespace): void {
    const { startup } = this.context;
    for (const { name, view } of reader.asked) startup.withdraw(name, view);
    reader.rejectedAtStart(rejected);
    for (const { name, current } of reader.asked) startup.received(name, current);
    // A class that has started already would otherwise change its restart-only values with the next release.
    const { name, view } = rejected;
    for (const announce of view === undefined ? [] : this.adopt(name, view, 'change')) announce();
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
    const view = await source.first(startMs);
    if (view === undefined) {
      throw new ConfigUnavailableError(`the keys under '${prefix}' could not be read within ${startMs} ms`);
    }
    const result = evaluateClass(definition, view, this.surroundings());
    if ('violations' in result) throw new ConfigInvalidError(prefix, view.revision, result.violations);
    // The status covers no plain keys, so a rejected value is dropped without a report.
    const refSource: RefSource = {
      freshness: () => source.freshness,
      judge: () => undefined,
      effective: (same) => same,
    };
    return this.register(`keys:${prefix}`, definition, refSource, { value: result.value, view });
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

function recordVerdict(
  reader: ConfigReader,
  tracked: TrackedNamespace,
  configClass: ClassIdentity,
  rejection: ClassRejection | undefined,
): void {
  if (rejection !== undefined && tracked.refusals.get(configClass)?.reason !== rejection.reason) {
    const namespace = shownName(reader.settings, tracked.name);
    const message = `${configClass.name} keeps its last good value; release ${tracked.view?.release ?? ''} of '${namespace}' was rejected: ${rejection.reason}`;
    reader.settings.warn({ code: 'release-rejected', message, namespace });
  }
  reader.judge(tracked.name, configClass, rejection);
}
