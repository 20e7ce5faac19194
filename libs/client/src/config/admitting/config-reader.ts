import { currentKey, parseRef } from '@conclave/config-model';
import { etcdserverpb as pb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { type Observable, Subject, type Subscription } from 'rxjs';
import { abortable, pause, settledWithin } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { ClosedError, type ConclaveError, UnavailableError } from '../../base/errors.js';
import { type KvStore } from '../../base/kv-store.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type ConfigSettings, namespaceName, shownName } from '../model/config-options.js';
import { CohortLookup } from '../receiving/cohort-lookup.js';
import { DataKeys } from '../receiving/data-keys.js';
import { type ConfigFreshness, type DocumentView, type NamespaceStatus } from '../model/document-view.js';
import { type DocumentLayers, documentOrRefusal, extendedNames } from '../receiving/effective-document.js';
import { LayerSources } from '../receiving/layer-sources.js';
import { LocalFiles } from '../receiving/local-files.js';
import { type FeedDependencies, NamespaceFeed } from '../receiving/namespace-feed.js';
import { type AdmissionContext, ReleaseAdmission } from './release-admission.js';
import { type StoredRows } from '../receiving/release-choice.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type NamespaceState, ReleaseGate } from '../receiving/release-gate.js';
import { ReportPacing } from '../reporting/report-pacing.js';
import { StateCache } from '../receiving/state-cache.js';
import { type ClassIdentity, type ClassRejection, TrackedNamespace } from '../receiving/tracked-namespace.js';
import { type Update } from './whole-release.js';
import { withheldBases } from './withheld-bases.js';

export interface ReaderDependencies extends Omit<FeedDependencies, 'traits' | 'dataKeys' | 'cohorts'> {
  readonly store: KvStore;
}

/** The views that changed, all at the same moment. */
export interface ViewChange {
  /** Keyed by `app/namespace`. */
  readonly views: ReadonlyMap<string, DocumentView>;
  readonly cause: BatchCause;
}

/** How long `close` waits for the cluster id. Without it nothing can be cached. */
const closeWaitsMs = 1_000;
/** A namespace whose watch was refused is watched again after this time. */
const retryFailedMs = 30_000;

/**
 * Reads namespaces. It watches them, shows a release of several namespaces in one piece, and falls back to
 * the cache when the store is not reached in time. Once a namespace was requested, it is read until the
 * client closes.
 *
 * Invariants: a cached view is never shown after one of the store. Nothing is shown before the files of the
 * operator were read.
 */
export class ConfigReader {
  private readonly tracked = new Map<string, TrackedNamespace>();
  private readonly gate: ReleaseGate;
  private readonly admission: ReleaseAdmission;
  private readonly cache: StateCache | undefined;
  private readonly files: LocalFiles;
  readonly dataKeys: DataKeys;
  readonly pacing: ReportPacing;
  private readonly changes = new Subject<ViewChange>();
  private readonly news = new Subject<void>();
  /** Hot. The new views are in place before it emits. */
  readonly changes$: Observable<ViewChange> = this.changes.asObservable();
  /** Hot. Emits when the status of a namespace may have changed. */
  readonly news$: Observable<void> = this.news.asObservable();
  private readonly stopping = new AbortController();
  private isStarted = false;
  private identified: Promise<void> = Promise.resolve();
  private isPrepared = false;
  private replaced: Subscription | undefined;
  private readonly unknown: ConfigFreshness;
  private readonly layers: LayerSources;
  private readonly cohorts: CohortLookup;

  constructor(
    private readonly context: ReaderDependencies,
    readonly settings: ConfigSettings,
    private readonly application: Pick<AdmissionContext, 'validators' | 'classRejection'>,
  ) {
    const { clock } = context;
    const { app, env, cache, traits, warn } = settings;
    const id = ['config', env, app];
    this.gate = new ReleaseGate({
      clock,
      holdMs: settings.holdMs,
      catchUp: (name, revision) => void this.tracked.get(name)?.feed?.catchUp(revision),
      show: (states) => this.onShown(states),
    });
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
    const collect = (): ReadonlyMap<string, StoredRows> => this.rowsToKeep();
    this.cache = cache && new StateCache({ store: cache, id, clock, traits, warn, collect });
    this.files = new LocalFiles(settings, id, clock, () => this.refresh('change'));
    this.dataKeys = new DataKeys(context, settings, () => this.onNewKeys());
    this.cohorts = new CohortLookup(context.kv, { env, app, instance: traits.instanceId });
    this.pacing = new ReportPacing(clock, () => [...this.tracked.values()].map(({ live }) => live?.release));
    const error = new UnavailableError('the store has not been reached yet');
    this.unknown = { kind: 'stale', since: clock.wall(), error };
    this.layers = new LayerSources(settings, this.files, this.cache, this.tracked, this.unknown);
  }

  /**
   * Starts to read a namespace, and returns its full name. @throws InvalidArgumentError for a malformed name.
   */
  ask(asked: string): string {
    const name = namespaceName(this.settings, asked);
    this.start();
    const tracked = this.track(name);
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
    const tracked = this.track(name);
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
    return this.all.filter((tracked) => tracked.isAsked);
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

  /** Saves at once, for a process that may exit without closing its client. */
  async saveCache(): Promise<void> {
    if (this.cache?.awaitsIdentity === true)
      await settledWithin(this.context.clock, closeWaitsMs, this.identified);
    await Promise.all([this.cache?.saveNow(), this.dataKeys.saved()]);
  }

  async close(): Promise<void> {
    // A process with a short life should also leave its configuration in the cache. The cluster id may still
    // be missing for that.
    if (this.cache?.awaitsIdentity === true)
      await settledWithin(this.context.clock, closeWaitsMs, this.identified);
    this.stopping.abort(new ClosedError());
    for (const tracked of this.tracked.values()) {
      tracked.timer?.cancel();
      tracked.retry?.cancel();
      tracked.feed?.close();
    }
    this.gate.close();
    this.admission.close();
    this.files.close();
    this.replaced?.unsubscribe();
    await Promise.all([this.cache?.close(), this.dataKeys.close()]);
    this.changes.complete();
    this.news.complete();
  }

  private start(): void {
    if (this.isStarted) return;
    this.isStarted = true;
    const ready = Promise.all([this.cache?.load(), this.files.start(), this.dataKeys.start()]);
    void ready.then(() => {
      this.isPrepared = true;
      this.refresh('initial');
      this.keepAccepted();
    });
    if (this.cache === undefined) return;
    this.replaced = this.context.store.replaced$.subscribe(({ clusterId }) =>
      this.cache?.identify(clusterId),
    );
    // `identify` retries until the reader closes, so this rejection means nothing else.
    this.identified = this.identify().catch(() => undefined);
  }

  /** Reads the cluster id, which watches do not deliver. */
  private async identify(): Promise<void> {
    const { store, clock } = this.context;
    const { signal } = this.stopping;
    const { env, app } = this.settings;
    const key = Buffer.from(currentKey({ env, app, namespace: app }));
    const backoff = this.context.newBackoff();
    for (;;) {
      try {
        const { header } = await store.range(pb.RangeRequest.create({ key, count_only: true }), { signal });
        return this.cache?.identify(header?.cluster_id ?? 0n);
      } catch (error) {
        if (signal.aborted) throw error;
        await pause(clock, asConclaveError(error).retryable ? backoff.next() : retryFailedMs, signal);
      }
    }
  }

  private track(name: string): TrackedNamespace {
    const found = this.tracked.get(name);
    if (found !== undefined) return found;
    const tracked = new TrackedNamespace(name);
    this.tracked.set(name, tracked);
    this.watch(tracked);
    return tracked;
  }

  private watch(tracked: TrackedNamespace): void {
    const { env, traits, warn } = this.settings;
    const { name } = tracked;
    this.gate.watch(name);
    tracked.feed = new NamespaceFeed(
      { ...parseRef(name), env },
      { ...this.context, traits, dataKeys: this.dataKeys, cohorts: this.cohorts },
      {
        state: (state) => {
          // The namespaces that this one extends must be read too, before the gate can let it pass.
          for (const below of extendedNames(state.release)) this.watchAgain(this.track(below));
          tracked.failure = undefined;
          tracked.hasWarnedOfFailure = false;
          if (state.cause !== 'change') tracked.freshness = { kind: 'live' };
          this.gate.arrived(state);
        },
        live: () => {
          tracked.freshness = { kind: 'live' };
          this.refresh('change', [tracked]);
        },
        stale: (error) => this.onStale(tracked, error),
        failed: (error) => this.onFailed(tracked, error),
        remark: (message) => warn({ code: 'release-rejected', message: `${name}: ${message}` }),
        corrected: (release, corrections) => {
          const namespace = shownName(this.settings, name);
          const message = `release ${release} of '${namespace}' uses syntax that new releases reject, and is read with these corrections: ${corrections}`;
          warn({ code: 'document-corrected', namespace, message });
        },
      },
    );
  }

  private onStale(tracked: TrackedNamespace, error: ConclaveError): void {
    if (tracked.freshness?.kind === 'stale') return;
    tracked.freshness = { kind: 'stale', since: this.context.clock.wall(), error };
    this.refresh('change', [tracked]);
  }

  private onFailed(tracked: TrackedNamespace, error: ConclaveError): void {
    tracked.failure = error;
    tracked.feed?.close();
    this.onStale(tracked, error);
    // Other namespaces must not wait for this one. It is watched again later, since the permission may be
    // granted by then.
    this.gate.leave(tracked.name);
    this.refresh(
      'change',
      this.asked.filter(({ bases }) => bases.includes(tracked.name)),
    );
    if (!this.stopping.signal.aborted)
      tracked.retry = this.context.clock.setTimer(retryFailedMs, () => this.watchAgain(tracked));
  }

  /** The permission for a base is granted just before the release that needs it, so that release does not wait for the timer. */
  private watchAgain(tracked: TrackedNamespace): void {
    if (tracked.retry === undefined) return;
    tracked.retry.cancel();
    tracked.retry = undefined;
    this.watch(tracked);
  }

  private onShown(states: readonly NamespaceState[]): void {
    for (const state of states) {
      const tracked = this.tracked.get(state.name);
      if (tracked === undefined) continue;
      const before = tracked.live?.rejected;
      if (state.cause === 'change' && state.release !== tracked.live?.release)
        this.pacing.changed(tracked.live?.release, state.release);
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

  /** Retries the documents that could not be decrypted. */
  private onNewKeys(): void {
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
    return this.settings.mode === 'require-live' ? undefined : this.cachedView(name);
  }

  private rowsToKeep(): ReadonlyMap<string, StoredRows> {
    const kept = new Map<string, StoredRows>();
    for (const tracked of this.tracked.values()) {
      if (tracked.goodRows !== undefined) kept.set(tracked.name, tracked.goodRows);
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
