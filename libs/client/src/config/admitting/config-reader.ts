import { type Observable, Subject } from 'rxjs';
import { abortable } from '../../base/cancellation.js';
import { ClosedError, UnavailableError } from '../../base/errors.js';
import { type KvStore } from '../../base/kv-store.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type ConfigSettings, namespaceName, shownName } from '../model/config-options.js';
import { DataKeys } from '../receiving/data-keys.js';
import { type ConfigFreshness, type DocumentView, type NamespaceStatus } from '../model/document-view.js';
import { type DocumentLayers, documentOrRefusal } from '../receiving/effective-document.js';
import { LayerSources } from '../receiving/layer-sources.js';
import { LocalFiles } from '../receiving/local-files.js';
import { type AdmissionContext, ReleaseAdmission } from './release-admission.js';
import { type StoredRows } from '../receiving/release-choice.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type NamespaceState } from '../receiving/release-gate.js';
import { CacheIdentity } from '../receiving/cache-identity.js';
import { NamespaceWatches, type WatchDependencies } from '../receiving/namespace-watches.js';
import { LastRunCache, type RunContext } from '../receiving/last-run.js';
import { cacheScopeOf, inScope, StateCache } from '../receiving/state-cache.js';
import {
  type ClassIdentity,
  type ClassRejection,
  type TrackedNamespace,
} from '../receiving/tracked-namespace.js';
import { type Update } from './whole-release.js';
import { withheldBases } from './withheld-bases.js';
import { CacheNote } from '../receiving/cache-note.js';
import { FailedStart } from '../receiving/failed-start.js';

export interface ReaderDependencies extends WatchDependencies {
  readonly store: KvStore;
}

/** The views that changed, all at the same moment. */
export interface ViewChange {
  /** Keyed by `app/namespace`. */
  readonly views: ReadonlyMap<string, DocumentView>;
  readonly cause: BatchCause;
}

export interface ReleaseChange {
  readonly before: LoadedRelease | undefined;
  readonly after: LoadedRelease | undefined;
}

/**
 * Turns the watched namespaces into views. It shows a release of several namespaces in one piece, and falls back to
 * the cache when the store is not reached in time. Once a namespace was requested, it is read until the
 * client closes.
 *
 * Invariants: a cached view is never shown after one of the store. Nothing is shown before the files of the
 * operator were read.
 */
export class ConfigReader {
  private readonly watches: NamespaceWatches;
  private readonly tracked: ReadonlyMap<string, TrackedNamespace>;
  private readonly admission: ReleaseAdmission;
  private readonly cache: StateCache | undefined;
  /** The same cache, if this client learns whether the application has started. */
  readonly lastRun: LastRunCache | undefined;
  readonly failedStart: FailedStart | undefined;
  /** The rows that the cache gets instead of the accepted ones, until the validators have decided. */
  private candidate: ReadonlyMap<string, StoredRows> | undefined;
  private readonly identity: CacheIdentity | undefined;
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
  private isStarted = false;
  private isPrepared = false;
  private readonly unknown: ConfigFreshness;
  private readonly layers: LayerSources;

  constructor(
    private readonly context: ReaderDependencies,
    readonly settings: ConfigSettings,
    private readonly application: Pick<AdmissionContext, 'validators' | 'classRejection'> &
      Pick<RunContext, 'usesNewest' | 'isWorking'>,
  ) {
    const { clock } = context;
    const { app, env, cache, traits, warn, wiring } = settings;
    const id = ['config', env, app];
    this.admission = new ReleaseAdmission({
      ...application,
      asked: () => this.asked,
      find: (name) => this.find(name),
      fallback: (name) => this.cachedInstead(name),
      commit: (updates, cause) => this.commit(updates, cause),
      validated: () => {
        this.keepAccepted();
        this.news.next();
      },
    });
    const collect = (): ReadonlyMap<string, StoredRows> =>
      this.candidate ?? this.rowsOf(({ goodRows }) => goodRows);
    const state =
      cache && inScope({ store: cache, id, clock, traits, warn, collect }, cacheScopeOf(settings));
    const usesNewest = (): boolean =>
      this.candidate === undefined &&
      !this.asked.some((tracked) => tracked.usesLastRun) &&
      application.usesNewest();
    // A client in the command of `conclave run` follows the choice of that.
    if (state !== undefined && wiring.process !== undefined && wiring.link === undefined) {
      this.lastRun = new LastRunCache(state, { ...application, usesNewest, process: wiring.process });
      if (settings.mode !== 'require-live')
        this.failedStart = new FailedStart(
          new CacheNote(state, ['failed', wiring.process.program, ...state.id]),
          wiring.process,
          { kv: context.kv, env },
        );
    }
    this.cache = this.lastRun ?? (state && new StateCache(state));
    this.identity = this.cache && new CacheIdentity(context, settings, this.cache);
    this.files = new LocalFiles(settings, id, clock, () => this.refresh('change'));
    this.dataKeys = new DataKeys(context, settings, () => this.retryRejected());
    this.watches = new NamespaceWatches(context, settings, this.dataKeys, {
      shown: (states) => this.onShown(states),
      changed: (affected) => this.refresh('change', affected),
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
    );
  }

  /**
   * Starts to read a namespace, and returns its full name. @throws InvalidArgumentError for a malformed name.
   */
  ask(asked: string): string {
    const name = namespaceName(this.settings, asked);
    this.start();
    const tracked = this.watches.track(name);
    if (!tracked.isAsked) {
      tracked.isAsked = true;
      tracked.timer = this.context.clock.setTimer(this.settings.startMs, () => {
        tracked.isOverdue = true;
        this.refresh('initial', [tracked]);
      });
      this.refresh('initial', [tracked]);
    }
    return name;
  }

  /**
   * Resolves when the namespace can be used: with the newest state of the store, or, after the time limit of
   * the start, with the fallback.
   */
  async settled(name: string): Promise<TrackedNamespace> {
    const tracked = this.watches.track(name);
    if (!this.isSettled(tracked)) {
      await abortable(
        new Promise<void>((resolve) => {
          const subscription = this.news$.subscribe(() => {
            if (!this.isSettled(tracked)) return;
            subscription.unsubscribe();
            resolve();
          });
        }),
        this.stopping.signal,
      );
    }
    return tracked;
  }

  /** The namespaces that the application has requested. */
  get asked(): readonly TrackedNamespace[] {
    return this.watches.asked;
  }

  /** The requested namespaces and their bases. */
  get all(): readonly TrackedNamespace[] {
    return [...this.tracked.values()];
  }

  isSettled(tracked: TrackedNamespace): boolean {
    if (!this.isPrepared || (tracked.isValidating && tracked.view === undefined)) return false;
    if (tracked.view !== undefined || tracked.live !== undefined || tracked.isOverdue) return true;
    return tracked.failure !== undefined && this.settings.mode === 'require-live';
  }

  /** A namespace that is requested or extended. */
  find(name: string): TrackedNamespace | undefined {
    return this.tracked.get(name);
  }

  /** The newest view, if there is one. */
  view(name: string): DocumentView | undefined {
    return this.tracked.get(name)?.view;
  }

  freshness(name: string): ConfigFreshness {
    return this.tracked.get(name)?.status(this.unknown).freshness ?? this.unknown;
  }

  statuses(): ReadonlyMap<string, NamespaceStatus> {
    const all = this.asked.map(
      (one) => [shownName(this.settings, one.name), one.status(this.unknown)] as const,
    );
    return new Map(all);
  }

  /**
   * Records whether a config class refuses the current view. `refusal` is undefined when it accepts it.
   * Refused documents are not cached.
   */
  judge(name: string, configClass: ClassIdentity, refusal: ClassRejection | undefined): void {
    const tracked = this.tracked.get(name);
    if (tracked === undefined || tracked.refusals.get(configClass)?.reason === refusal?.reason) return;
    if (refusal === undefined) tracked.refusals.delete(configClass);
    else tracked.refusals.set(configClass, refusal);
    this.cache?.saveSoon();
    this.news.next();
  }

  /** A view counts as good before any class has seen it. This takes that back. */
  keepOutOfCache(tracked: TrackedNamespace): void {
    tracked.forgetRows((name) => this.find(name));
  }

  /** Records that a config class rejects the view at its start, and uses the cached one. */
  rejectedAtStart(tracked: TrackedNamespace): void {
    this.keepOutOfCache(tracked);
    this.admission.revertPartsOf(tracked);
    this.news.next();
  }

  /** The inputs that a view would have with these releases. A pinned document is left out. */
  partsWith(name: string, find: (name: string) => LoadedRelease | undefined): DocumentLayers {
    const release = find(name);
    const below = this.layers.below(release, find);
    return {
      ...this.layers.commonParts(name),
      release,
      below,
      source: 'server',
      freshness: { kind: 'live' },
    };
  }

  /** The cached document, for a start whose newest release is refused. */
  cachedView(name: string): DocumentView | undefined {
    const parts = this.layers.cachedParts(name);
    return parts && documentOrRefusal(parts).view;
  }

  /** Never rejects. @param differs whether the resource that has failed would get other values from a view. */
  async noteFailedStart(name: string, differs: (view: DocumentView) => boolean): Promise<void> {
    const choices = this.asked.flatMap((tracked) => this.layers.startChoice(tracked) ?? []);
    const ran = choices.find(({ current }) => current.name === name)?.ran;
    const view = ran && documentOrRefusal(ran).view;
    if (view !== undefined && differs(view)) await this.failedStart?.record(choices);
  }

  /** After a start with the last run, the current release arrives as it would in any running instance. */
  endFallback(): void {
    const isActive = this.failedStart?.isActive === true;
    this.failedStart?.end();
    if (isActive)
      this.onShown(this.asked.flatMap(({ live }) => (live ? { ...live, cause: 'change' as const } : [])));
  }

  /** Caches the releases that are being validated, because a start without the store may need their values. */
  cacheCandidate(): void {
    this.candidate = this.rowsOf(({ liveRows, goodRows }) => liveRows ?? goodRows);
    this.cache?.saveSoon();
  }

  /** Saves at once, for a process that may exit without closing its client. */
  async saveCache(): Promise<void> {
    if (this.identity?.isMissing === true) await this.identity.wait();
    await Promise.all([this.cache?.saveNow(), this.dataKeys.saved()]);
  }

  async close(): Promise<void> {
    // A process with a short life should also leave its configuration in the cache. The cluster id may still
    // be missing for that.
    if (this.identity?.isMissing === true) await this.identity.wait();
    this.stopping.abort(new ClosedError());
    this.watches.close();
    this.admission.close();
    this.files.close();
    this.identity?.close();
    await Promise.all([this.cache?.close(), this.dataKeys.close()]);
    this.changes.complete();
    this.news.complete();
    this.releaseChanges.complete();
  }

  private start(): void {
    if (this.isStarted) return;
    this.isStarted = true;
    const ready = Promise.all([
      this.cache?.load(),
      this.failedStart?.load(),
      this.files.start(),
      this.dataKeys.start(),
    ]);
    void ready.then(() => {
      this.isPrepared = true;
      this.refresh('initial');
      this.keepAccepted();
    });
    this.identity?.start(this.stopping.signal);
  }

  private onShown(states: readonly NamespaceState[]): void {
    for (const state of states) {
      const tracked = this.tracked.get(state.name);
      if (tracked === undefined) continue;
      const before = tracked.live?.rejected;
      if (state.cause === 'change' && state.release !== tracked.live?.release)
        this.releaseChanges.next({ before: tracked.live?.release, after: state.release });
      tracked.live = state;
      if (state.rejected !== undefined && state.rejected !== before) {
        const { message, release } = state.rejected;
        this.warnOfRejection(state.name, `release ${release} was rejected: ${message}`);
      }
    }
    const cause = states.map((state) => state.cause).find((other) => other !== 'change') ?? 'change';
    const names = new Set(states.map((state) => state.name));
    const affected = this.asked.filter((tracked) => tracked.mayChangeWith(names));
    this.refresh(cause, affected);
    this.keepAccepted();
  }

  /** Caches what the application has accepted. Every config class has validated the views by now. */
  private keepAccepted(): void {
    if (!this.isPrepared) return;
    if (this.cache !== undefined) {
      const withheld = withheldBases(this, this.cache, this.application);
      for (const tracked of this.tracked.values()) if (!withheld.has(tracked.name)) tracked.keepRows();
    }
    for (const tracked of this.asked) tracked.keepDocuments();
    this.cache?.saveSoon();
  }

  /** Validates rejected documents again, such as those that could not be decrypted before a new key. */
  retryRejected(): void {
    const rejected = this.asked.filter(({ refusal }) => refusal !== undefined);
    for (const tracked of rejected) tracked.inputs = [];
    if (rejected.length > 0) this.onShown(rejected.flatMap(({ live }) => live ?? []));
  }

  /** Renews the views whose inputs have changed, and emits them together. */
  private refresh(cause: BatchCause, among = this.asked): void {
    if (!this.isPrepared || this.stopping.signal.aborted) return;
    const updates: Update[] = [];
    for (const tracked of among) {
      const parts = tracked.isAsked ? this.layers.partsOf(tracked) : undefined;
      if (parts === undefined) continue;
      for (const base of tracked.bases) this.warnIfUnreadable(this.tracked.get(base));
      const { release, below, pinned, override, source } = parts;
      // Losing or regaining the connection does not change the document. Only the status reports it.
      const inputs = [source, release, pinned, override, ...below.map((layer) => layer.release)];
      if (inputs.length === tracked.inputs.length && inputs.every((one, i) => one === tracked.inputs[i]))
        continue;
      tracked.inputs = inputs;
      updates.push({ tracked, parts, ...documentOrRefusal(parts) });
    }
    this.admission.propose(updates, cause);
    this.news.next();
  }

  private commit(updates: readonly Update[], cause: BatchCause): void {
    const views = new Map<string, DocumentView>();
    this.candidate = undefined;
    for (const { tracked, parts, view: made, refusal } of updates) {
      const isKnown = tracked.parts === parts && tracked.refusal === refusal;
      if (refusal !== undefined && !isKnown) this.warnOfRejection(tracked.name, refusal);
      tracked.parts = parts;
      tracked.refusal = refusal;
      // A process that has just started has no last good document in memory, but the cache may have one.
      const view = made ?? (tracked.view === undefined ? this.cachedInstead(tracked.name) : undefined);
      if (view === undefined) continue;
      tracked.view = view;
      tracked.source = made === undefined ? 'cache' : parts.source;
      views.set(tracked.name, view);
    }
    if (views.size > 0) this.changes.next({ views, cause });
  }

  private cachedInstead(name: string): DocumentView | undefined {
    // The newest cached release can be a candidate that has never run.
    if (this.settings.wiring.hasRun !== undefined) this.lastRun?.useLastRun();
    return this.settings.mode === 'require-live' ? undefined : this.cachedView(name);
  }

  private rowsOf(
    pick: (tracked: TrackedNamespace) => StoredRows | undefined,
  ): ReadonlyMap<string, StoredRows> {
    const kept = new Map<string, StoredRows>();
    for (const tracked of this.tracked.values()) {
      const rows = pick(tracked);
      if (rows !== undefined) kept.set(tracked.name, rows);
    }
    return kept;
  }

  /** The status shows only requested namespaces, so the failure of a base would otherwise go unnoticed. */
  private warnIfUnreadable(base: TrackedNamespace | undefined): void {
    if (base?.failure === undefined || base.isAsked || base.hasWarnedOfFailure) return;
    base.hasWarnedOfFailure = true;
    const namespace = shownName(this.settings, base.name);
    const message = `the extended namespace '${namespace}' cannot be read (${base.failure.message}), so its values are missing or out of date; grant this client read permission for it`;
    this.settings.warn({ code: 'base-unreadable', namespace, message });
  }

  private warnOfRejection(name: string, message: string): void {
    const shown = shownName(this.settings, name);
    this.settings.warn({
      code: 'release-rejected',
      namespace: shown,
      message: `the configuration '${shown}' keeps its last good release: ${message}`,
    });
  }
}
