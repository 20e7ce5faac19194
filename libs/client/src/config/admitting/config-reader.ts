import { filter, firstValueFrom, type Observable, Subject, type Subscription, takeWhile } from 'rxjs';
import { abortable, pauseWithoutStalls } from '../../base/cancellation.js';
import { ClosedError, ConfigInvalidError, UnavailableError } from '../../base/errors.js';
import { type GivenAddresses } from '../../base/host.js';
import { Stop, whenAborted } from '../../base/stop.js';
import { type UnsavedState } from '../../cache/save-at-exit.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type ConfigSettings, namespaceName, shownName } from '../model/config-options.js';
import { DataKeys } from '../receiving/data-keys.js';
import { type ConfigFreshness, type DocumentView, type NamespaceStatus } from '../model/document-view.js';
import { type DocumentLayers, documentsOf, inputsOf, viewOf } from '../receiving/effective-document.js';
import { LayerSources } from '../receiving/layer-sources.js';
import { LocalFiles } from '../receiving/local-files.js';
import { AcceptedRows } from './accepted-rows.js';
import { type RequestedNamespace } from './admission-state.js';
import { Fallbacks } from './fallbacks.js';
import { type AdmissionContext, ReleaseAdmission, type ViewChange } from './release-admission.js';
import { type StoredRows } from '../receiving/release-choice.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type NamespaceState } from '../receiving/release-gate.js';
import {
  isInterrupted,
  NamespaceWatches,
  type ReleaseChange,
  type WatchDependencies,
} from '../receiving/namespace-watches.js';
import { LastRunCache, type RunContext } from '../receiving/last-run.js';
import { cacheScopeOf, inScope, StateCache } from '../receiving/state-cache.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { CacheNote } from '../receiving/cache-note.js';
import { FailedStart } from '../receiving/failed-start.js';

export interface ReaderDependencies extends WatchDependencies {
  readonly endpoints?: GivenAddresses | undefined;
}

/**
 * Turns the watched namespaces into views. It shows a release of several namespaces in one piece, and falls back to
 * the cache when the store is not reached in time. Once a namespace was requested, it is read until the
 * client closes.
 *
 * Invariants: after a view of the store, only a class that is starting can bring back a cached one. Nothing is shown before the files of the
 * operator were read.
 */
export class ConfigReader {
  private readonly watches: NamespaceWatches;
  private readonly tracked: ReadonlyMap<string, TrackedNamespace>;
  readonly admission: ReleaseAdmission;
  /** The namespaces that the application has requested, in the order in which their watches began. */
  asked: readonly RequestedNamespace[] = [];
  private readonly accepted: AcceptedRows;
  /** The bases that cannot be read, once the application has been warned of them. */
  private readonly unreadable = new Set<string>();
  readonly cache: StateCache | undefined;
  /** The same cache, if this client learns whether the application has started. */
  readonly lastRun: LastRunCache | undefined;
  readonly failedStart: FailedStart | undefined;
  /** The rows that the cache gets instead of the accepted ones, until the validators have decided. */
  private candidate: ReadonlyMap<string, StoredRows> | undefined;
  /** Ends the wait for the cluster ID. */
  private readonly identified = new Stop();
  readonly files: LocalFiles;
  readonly dataKeys: DataKeys;
  private readonly changes = new Subject<ViewChange>();
  private readonly news = new Subject<void>();
  private readonly releaseChanges = new Subject<ReleaseChange>();
  /** Hot. The new views are in place before it emits. */
  readonly changes$: Observable<ViewChange> = this.changes.asObservable();
  /** Hot. Emits when the status of a namespace may have changed. */
  readonly news$: Observable<void> = this.news.asObservable();
  /** Hot. Emits when a watch delivers another release, before that is validated. */
  readonly releaseChanges$: Observable<ReleaseChange> = this.releaseChanges.asObservable();
  private readonly stopping = new AbortController();
  /** Resolves when the cache and the local files have been read. Undefined before the first request. */
  private preparing: Promise<void> | undefined;
  private readonly addresses: Subscription | undefined;
  private isPrepared = false;
  private hasStarted = false;
  private readonly isServing: () => boolean;
  /** True from an interruption of a watch until the releases that it has missed are applied or rejected. */
  isBehind = false;
  private readonly unknown: ConfigFreshness;
  private readonly layers: LayerSources;

  constructor(
    private readonly context: ReaderDependencies,
    readonly settings: ConfigSettings,
    application: Pick<AdmissionContext, 'validators' | 'classesOf' | 'isServing'> &
      Pick<RunContext, 'usesNewest' | 'isWorking'>,
  ) {
    const { clock, endpoints } = context;
    const { app, env, cache, traits, warn, wiring } = settings;
    const id = ['config', env, app];
    this.isServing = application.isServing;
    this.accepted = new AcceptedRows(this, application.validators);
    const collect = (): ReadonlyMap<string, StoredRows> => this.candidate ?? new Map(this.accepted.rows);
    const state =
      cache && inScope({ store: cache, id, endpoints, clock, traits, warn, collect }, cacheScopeOf(settings));
    const usesNewest = (): boolean =>
      this.candidate === undefined &&
      !this.asked.some(({ name, source }) => source === 'cache' && this.accepted.rows.has(name)) &&
      application.usesNewest();
    // A client in the command of `conclave run` follows the choice of that.
    if (state !== undefined && wiring.process !== undefined && settings.wrapper === undefined) {
      this.lastRun = new LastRunCache(state, { ...application, usesNewest, process: wiring.process });
      if (settings.mode !== 'require-live')
        this.failedStart = new FailedStart(
          new CacheNote(state, ['failed', wiring.process.program, ...state.id]),
          wiring.process,
          { kv: context.kv, env },
        );
    }
    this.cache = this.lastRun ?? (state && new StateCache(state));
    this.files = new LocalFiles(settings, id, clock, () => this.refresh('change'));
    this.dataKeys = new DataKeys(context, settings, () => this.retryRejected());
    this.watches = new NamespaceWatches(context, settings, this.dataKeys, {
      identified: (clusterId) => {
        this.cache?.identify(clusterId);
        this.identified.abort();
      },
      cachedInUse: (name) => this.cachedInUse(name),
      startRelease: (name) =>
        this.isPrepared && this.layers.startRelease(name) === undefined
          ? undefined
          : this.preparing?.then(() => this.layers.startRelease(name)),
      released: (change) => this.releaseChanges.next(change),
      shown: (states) => this.onShown(states),
      changed: (name, cause) => this.refresh(cause, this.affectedBy([name])),
    });
    this.tracked = this.watches.tracked;
    const error = new UnavailableError('the store has not been reached yet');
    this.unknown = { kind: 'stale', since: clock.wall(), error };
    this.layers = new LayerSources(
      settings,
      this.files,
      this.cache,
      this.tracked,
      this.unknown,
      this.failedStart,
      clock.wall(),
    );
    const { layers, lastRun } = this;
    this.admission = new ReleaseAdmission({
      ...application,
      settings,
      find: (name) => this.find(name),
      fallbacks: new Fallbacks({ ...application, settings, layers, lastRun, asked: () => this.asked }),
      committed: (change) => this.onCommitted(change),
    });
    // The cache must list the newest addresses before the next outage.
    this.addresses = endpoints?.subscribe(() => this.updated());
  }

  /**
   * Starts to read a namespace, and returns its full name. @throws InvalidArgumentError for a malformed name.
   */
  ask(asked: string): string {
    const name = namespaceName(this.settings, asked);
    this.start();
    if (this.requested(name) !== undefined) return name;
    const added = this.admission.add(this.watches.request(name));
    this.asked = this.all.flatMap((each) => this.requested(each.name) ?? []);
    this.refresh('initial', [added]);
    return name;
  }

  /**
   * Resolves when the namespace can be used: with the newest state of the store, or, after the time limit of
   * the start, with the fallback.
   */
  async settled(namespace: RequestedNamespace): Promise<void> {
    if (this.isSettled(namespace)) return;
    const settled$ = this.news$.pipe(filter(() => this.isSettled(namespace)));
    await abortable(firstValueFrom(settled$), this.stopping.signal);
  }

  /** @throws ConfigInvalidError (rejects) if the override file is invalid, and no valid one has been read before. */
  async checkOverrideFile(): Promise<void> {
    await this.preparing;
    const { startProblem } = this.files;
    if (startProblem !== undefined) throw new ConfigInvalidError(this.settings.app, 0n, [startProblem]);
  }

  /** Those of these fallbacks that the validators accept. @throws ClosedError (rejects). */
  async validFallbacks(
    namespace: RequestedNamespace,
    candidates: readonly DocumentView[],
  ): Promise<readonly DocumentView[]> {
    const checking = this.admission.validFallbacks(namespace, candidates, this.stopping.signal);
    // The rejected release must not reach the cache meanwhile.
    this.updated();
    const valid = await checking;
    this.stopping.signal.throwIfAborted();
    return valid;
  }

  /** True if this client runs before the application has loaded the config classes of that namespace. */
  mayYetReject(name: string): boolean {
    const { role } = this.settings.wiring;
    if (!this.isEarly) return false;
    if (this.find(name) === undefined || role === 'loader') return true;
    return role !== 'preload' && (!this.isServing() || this.requested(name)?.hasFailedStart === true);
  }

  private get isEarly(): boolean {
    const { preloaded, wiring } = this.settings;
    return !this.hasStarted && (preloaded !== undefined || wiring.role === 'loader');
  }

  /** Waits for the time limit of the start again, if the store has still not delivered the namespace. */
  async awaitStoreAgain({ watch }: RequestedNamespace): Promise<void> {
    if (watch.live !== undefined) return;
    await pauseWithoutStalls(this.context.clock, this.settings.startMs, watch.waiting).catch(() => undefined);
    this.stopping.signal.throwIfAborted();
  }

  /** The requested namespaces and their bases. */
  get all(): readonly TrackedNamespace[] {
    return [...this.tracked.values()];
  }

  isSettled({ view, isValidating, watch }: RequestedNamespace): boolean {
    if (!this.isPrepared || (isValidating && view === undefined)) return false;
    if (this.files.startProblem !== undefined) return true;
    if (view !== undefined || watch.live !== undefined || watch.isOverdue) return true;
    return watch.failure !== undefined && this.settings.mode === 'require-live';
  }

  /** A namespace that is requested or extended. */
  find(name: string): TrackedNamespace | undefined {
    return this.tracked.get(name);
  }

  requested(name: string): RequestedNamespace | undefined {
    return this.admission.requested.get(name);
  }

  freshness(name: string): ConfigFreshness {
    return this.requested(name)?.status(this.unknown).freshness ?? this.unknown;
  }

  statuses(): ReadonlyMap<string, NamespaceStatus> {
    const all = this.asked.map((one) => {
      const documents = documentsOf(inputsOf(one.accepted));
      const [error = this.files.startProblem] = documents.flatMap(
        ({ name }) => this.find(name)?.keptNotice ?? [],
      );
      const status = { ...(error !== undefined && { error }), ...one.status(this.unknown) };
      return [shownName(this.settings, one.name), status] as const;
    });
    return new Map(all);
  }

  /** Brings the cache and the status up to date with the admission's state. */
  updated(): void {
    if (!this.isPrepared) return;
    if (this.cache !== undefined) this.accepted.update(this.cache);
    this.cache?.saveSoon();
    this.announce();
  }

  /** The inputs that a view would have with these releases. A pinned document is left out. */
  partsWith(name: string, find: (name: string) => LoadedRelease | undefined): DocumentLayers {
    const release = find(name);
    const below = this.layers.below(release, find);
    return {
      ...this.layers.parts(name, 'server', { kind: 'live' }, { release }),
      below,
      pinnedBases: new Map(),
    };
  }

  /** The document that the variables of this process came from. */
  startupView(name: string): DocumentView | undefined {
    return viewOf(this.layers.startupParts(name));
  }

  /** The document with which the previous process has run. */
  lastRunView(name: string): DocumentView | undefined {
    return viewOf(this.layers.lastRunParts(name));
  }

  /** Never rejects. @param differs whether the resource that has failed would get other values from a view. */
  async noteFailedStart(name: string, differs: (view: DocumentView) => boolean): Promise<void> {
    const choices = this.asked.flatMap(({ name: each, source, decided: current }) => {
      const last = source === 'server' ? this.layers.lastRunParts(each) : undefined;
      return last && current ? { current, ran: last } : [];
    });
    const view = viewOf(choices.find(({ current }) => current.name === name)?.ran);
    if (view !== undefined && differs(view)) await this.failedStart?.record(choices);
  }

  /** Call it when the application is up. After a start with the last run, the current release arrives as it would in any running instance. */
  endFallback(): void {
    const isActive = this.failedStart?.isActive === true;
    this.failedStart?.end();
    if (isActive) this.refresh('change');
    const wasEarly = this.isEarly;
    this.hasStarted = true;
    if (wasEarly) this.updated();
  }

  /** Caches the releases that are being validated, because a start without the store may need their values. */
  cacheCandidate(): void {
    const live = this.all.flatMap(({ name, liveRows }) => (liveRows ? [[name, liveRows] as const] : []));
    this.candidate = new Map([...this.accepted.rows, ...live]);
    this.cache?.saveSoon();
  }

  /** Saves at once, for a process that may exit without closing its client. */
  async saveCache(): Promise<void> {
    await Promise.all([this.cache?.saveNow(), this.dataKeys.saved()]);
  }

  /** The cache states that record a successful exit, which also accepts the parts of a joint release that were read. */
  finish(): readonly UnsavedState[] {
    const { cache, accepted, lastRun } = this;
    const hasFailed = this.asked.some(({ hasFailedStart }) => hasFailedStart);
    if (cache === undefined || hasFailed || !accepted.awaitsApplication(cache))
      return lastRun?.finish() ?? [];
    this.hasStarted = true;
    accepted.update(cache);
    return [...cache.unsaved(), ...(lastRun?.finish() ?? [])];
  }

  async close(): Promise<void> {
    // Nothing else tells a short-lived process that its classes have accepted a joint release.
    if (this.isEarly && !this.stopping.signal.aborted) this.updated();
    this.stopping.abort(new ClosedError());
    this.addresses?.unsubscribe();
    this.watches.close();
    this.admission.close();
    this.files.close();
    this.identified.abort();
    await Promise.all([this.cache?.close(), this.dataKeys.close()]);
    this.changes.complete();
    this.news.complete();
    this.releaseChanges.complete();
  }

  private start(): void {
    if (this.preparing !== undefined) return;
    const ready = Promise.all([
      this.loadCache(),
      this.failedStart?.load(),
      this.files.start(),
      this.dataKeys.start(),
      this.awaitWrapper(),
    ]);
    this.preparing = ready.then(() => {
      this.isPrepared = true;
      this.refresh('initial');
      this.updated();
    });
  }

  /** The first message of `conclave run` names the releases behind the variables, on which every fallback depends. */
  private async awaitWrapper(): Promise<void> {
    const { wrapper, startMs } = this.settings;
    if (wrapper === undefined) return;
    const informed = new Stop();
    const complete = (): void => informed.abort();
    wrapper.decisions$.pipe(takeWhile((decisions) => decisions === undefined)).subscribe({ complete });
    whenAborted(this.stopping.signal, complete);
    await pauseWithoutStalls(this.context.clock, startMs, informed).catch(() => undefined);
  }

  /** A state that lists other endpoints may still be from this cluster, and a start on a rejected release needs it. */
  private async loadCache(): Promise<void> {
    await this.cache?.load();
    if (this.cache?.doubt !== undefined)
      await pauseWithoutStalls(this.context.clock, this.settings.startMs, this.identified).catch(
        () => undefined,
      );
    const message = this.cache?.doubt;
    if (message !== undefined && !this.stopping.signal.aborted)
      this.settings.warn({ code: 'cache-unusable', message });
  }

  private onCommitted(change: ViewChange): void {
    this.candidate = undefined;
    const isLastRun = ([name, view]: readonly [string, DocumentView]): boolean =>
      view.exists && inputsOf(view)?.release === this.layers.lastRunParts(name)?.release;
    const cached = [...change.accepted].filter(([, view]) => inputsOf(view)?.source === 'cache');
    if (this.failedStart?.isActive !== true && cached.some(isLastRun)) this.lastRun?.useLastRun();
    if (change.views.size + change.accepted.size > 0) this.changes.next(change);
    this.updated();
  }

  private onShown(states: readonly NamespaceState[]): void {
    const cause = states.map((state) => state.cause).find((other) => other !== 'change') ?? 'change';
    this.propose(cause, this.affectedBy(states.map(({ name }) => name)));
    this.updated();
  }

  /** The requested namespaces whose views can change with new states of these namespaces. */
  private affectedBy(names: readonly string[]): readonly RequestedNamespace[] {
    return this.asked.filter(
      ({ name, source = 'server', watch }) =>
        source !== 'server' || names.includes(name) || watch.bases.some((base) => names.includes(base)),
    );
  }

  /** Validates rejected documents again, such as those that could not be decrypted before a new key. */
  retryRejected(): void {
    const rejected = this.asked.filter(({ rejectionReason }) => rejectionReason !== undefined);
    if (rejected.length > 0) this.refresh('change', rejected, true);
  }

  private refresh(cause: BatchCause, among = this.asked, isRetry = false): void {
    if (this.propose(cause, among, isRetry)) this.announce();
  }

  /** Proposes the newest inputs of these namespaces together. False while nothing may be shown. */
  private propose(cause: BatchCause, among: readonly RequestedNamespace[], isRetry = false): boolean {
    if (!this.isPrepared || this.stopping.signal.aborted) return false;
    if (this.files.startProblem !== undefined) return true;
    const inputs = among.map(({ watch, source }) => this.layers.partsOf(watch, source));
    for (const { watch } of among) for (const base of watch.bases) this.warnIfUnreadable(base);
    this.admission.propose(
      inputs.filter((parts) => parts !== undefined),
      cause,
      isRetry,
    );
    return true;
  }

  private announce(): void {
    this.isBehind =
      this.all.some(isInterrupted) || (this.isBehind && this.asked.some(({ isValidating }) => isValidating));
    this.news.next();
  }

  private cachedInUse(name: string): LoadedRelease | undefined {
    const cached = this.asked
      .map(({ accepted }) => inputsOf(accepted))
      .filter((inputs) => inputs?.source === 'cache');
    return cached.flatMap(documentsOf).find((document) => document.name === name)?.release;
  }

  /** The status shows only requested namespaces, so it would go unnoticed that the process keeps the values of a base. */
  private warnIfUnreadable(base: string): void {
    const { failure, release } = this.find(base) ?? {};
    if (release === undefined) return;
    if (failure === undefined) this.unreadable.delete(base);
    if (failure === undefined || this.requested(base) !== undefined || this.unreadable.has(base)) return;
    this.unreadable.add(base);
    const namespace = shownName(this.settings, base);
    const message = `the extended namespace '${namespace}' cannot be read (${failure.message}), so this process keeps its last values; grant this client read permission for it`;
    this.settings.warn({ code: 'base-unreadable', namespace, message });
  }
}
