import { parseRef } from '@conclave/config-model';
import { type Subscription } from 'rxjs';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { type ConfigWarningCode } from '../../base/config-warning.js';
import { type ConclaveError } from '../../base/errors.js';
import { type KvStore } from '../../base/kv-store.js';
import { type ConfigSettings, shownName } from '../model/config-options.js';
import { CohortLookup } from './cohort-lookup.js';
import { extendedNames } from './effective-document.js';
import { type EarlierRelease, type FeedDependencies, NamespaceFeed } from './namespace-feed.js';
import { type LoadedRelease } from './release-content.js';
import { type GateNeed, type NamespaceState, ReleaseGate } from './release-gate.js';
import { retryFailedMs } from './retried-watch.js';
import { NamespaceWatch, type TrackedNamespace } from './tracked-namespace.js';

export interface WatchDependencies extends Omit<
  FeedDependencies,
  'parser' | 'traits' | 'dataKeys' | 'cohorts'
> {
  readonly store: KvStore;
}

export interface ReleaseChange {
  readonly before: LoadedRelease | undefined;
  readonly after: LoadedRelease | undefined;
}

export interface WatchObserver {
  identified(clusterId: bigint): void;
  /** The release of a namespace or base that the application has got from the cache. */
  cachedInUse(name: string): LoadedRelease | undefined;
  startRelease(name: string): ReturnType<EarlierRelease['atStart']>;
  released(change: ReleaseChange): void;
  /** Receives the states that passed the gate together. */
  shown(states: readonly NamespaceState[]): void;
  /** The watch of this namespace was lost or restored, or the time limit for its first state is over. */
  changed(name: string, cause: 'change' | 'initial'): void;
}

/** Watches namespaces and their bases until it closes, and retries watches that failed. */
export class NamespaceWatches {
  /** Keyed by `app/namespace`. */
  private readonly watches = new Map<string, NamespaceWatch>();
  readonly tracked: ReadonlyMap<string, TrackedNamespace> = this.watches;
  private readonly gate: ReleaseGate;
  private readonly cohorts: CohortLookup;
  /** The requested namespaces whose first state has not arrived in time, until it does. */
  private readonly overdue = new Set<string>();
  private readonly replacements: Subscription;
  private isClosed = false;

  constructor(
    private readonly context: WatchDependencies,
    private readonly settings: ConfigSettings,
    private readonly dataKeys: FeedDependencies['dataKeys'],
    private readonly observer: WatchObserver,
  ) {
    const { app, env, traits, holdMs } = settings;
    this.gate = new ReleaseGate({
      clock: context.clock,
      holdMs,
      catchUp: (name, revision) => void this.tracked.get(name)?.feed?.catchUp(revision),
      show: (states) => this.show(states),
    });
    this.cohorts = new CohortLookup(context.kv, { env, app, instance: traits.instanceId });
    this.replacements = context.store.replaced$.subscribe(({ previousClusterId, clusterId }) => {
      observer.identified(clusterId);
      if (clusterId === previousClusterId) return;
      for (const tracked of this.watches.values()) tracked.isFromOtherCluster = true;
    });
  }

  /** Watches a namespace for the application, which waits for it until the time limit of the start. */
  request(name: string): TrackedNamespace {
    const tracked = this.track(name);
    const onOverdue = (): void => {
      tracked.isOverdue = true;
      if (tracked.live === undefined) this.overdue.add(name);
      this.observer.changed(name, 'initial');
    };
    if (tracked.live !== undefined) return tracked;
    // A start that blocks the event loop has not given the store any time to respond.
    const waitMs = this.isOutageOverdue ? 0 : this.settings.startMs;
    pauseWithoutStalls(this.context.clock, waitMs, tracked.waiting).then(onOverdue, () => undefined);
    return tracked;
  }

  /** True if another namespace has already waited the whole time limit for a store that still does not respond. */
  private get isOutageOverdue(): boolean {
    return (
      this.overdue.values().some((name) => this.watches.get(name)?.failure === undefined) &&
      this.watches.values().every(({ freshness }) => freshness?.kind !== 'live')
    );
  }

  close(): void {
    this.isClosed = true;
    this.replacements.unsubscribe();
    for (const tracked of this.tracked.values()) {
      tracked.waiting.abort();
      tracked.retry?.cancel();
      tracked.feed?.close();
    }
    this.gate.close();
  }

  /** Starts to watch a namespace, unless it is watched already. */
  private track(name: string): NamespaceWatch {
    const found = this.watches.get(name);
    if (found !== undefined) return found;
    const tracked = new NamespaceWatch(name);
    this.watches.set(name, tracked);
    this.watch(tracked);
    return tracked;
  }

  private watch(tracked: NamespaceWatch): void {
    const { env, traits, warn } = this.settings;
    const { name } = tracked;
    this.gate.watch(name);
    tracked.feed = new NamespaceFeed(
      { ...parseRef(name), env },
      { ...this.context, traits, dataKeys: this.dataKeys, cohorts: this.cohorts, parser: tracked.parser },
      {
        inUse: () => {
          this.noteCached(tracked);
          return tracked.release;
        },
        isFromOtherCluster: () => tracked.isFromOtherCluster,
        atStart: () => (tracked.usable === undefined ? this.observer.startRelease(name) : undefined),
      },
      {
        identified: (clusterId) => this.observer.identified(clusterId),
        state: (state) => {
          // The namespaces that this one extends must be read too, before the gate can let it pass.
          for (const below of extendedNames(state.release)) this.watchAgain(this.track(below));
          // Related namespaces must recover together, and one grant often covers several of them.
          if (tracked.failure !== undefined || isInterrupted(tracked))
            for (const other of this.relativesOf([name])) this.watchAgain(other);
          tracked.failure = undefined;
          if (state.cause !== 'change') tracked.freshness = { kind: 'live' };
          const needs = [...state.needs, ...this.awaitedFallbacks(), ...this.awaitedRelatives(state)];
          this.gate.arrived({ ...state, needs });
        },
        interrupted: () => (tracked.interruption = {}),
        resumed: (revision) => this.onResumed(tracked, revision),
        live: () => {
          tracked.freshness = { kind: 'live' };
          this.observer.changed(tracked.name, 'change');
        },
        stale: (error) => this.onStale(tracked, error),
        failed: (error) => this.onFailed(tracked, error),
        remark: (message) => warn({ code: 'release-rejected', message: `${name}: ${message}` }),
        corrected: (release, corrections) =>
          this.warn(
            'document-corrected',
            name,
            (shown) =>
              `release ${release} of '${shown}' uses syntax that new releases reject, and is read with these corrections: ${corrections}`,
          ),
      },
    );
  }

  /** A namespace that has started without the store may reject a release of its base, so no state is shown before its own. */
  private awaitedFallbacks(): readonly GateNeed[] {
    const members = [...this.overdue].filter((name) => this.watches.get(name)?.failure === undefined);
    return members.length === 0 ? [] : [{ members, revision: 1n }];
  }

  /**
   * Watches resume in any order, and each delivers its missed releases by itself. Meanwhile, a state waits until the
   * related namespaces have reached its revision.
   */
  private awaitedRelatives({ name, release, revision }: NamespaceState): readonly GateNeed[] {
    if (![...this.watches.values()].some(isInterrupted)) return [];
    const relatives = this.relativesOf([name, ...extendedNames(release)]);
    return relatives.some(isInterrupted) ? [{ members: relatives.map((each) => each.name), revision }] : [];
  }

  /** These namespaces, and all that inheritance connects with them. */
  private relativesOf(names: readonly string[]): readonly NamespaceWatch[] {
    const all = [...this.watches.values()];
    const families = all.map(({ name, bases }) => [name, ...bases]);
    const related = new Set(names);
    for (let count = -1; count !== related.size;) {
      count = related.size;
      const connected = families.filter((family) => family.some((name) => related.has(name)));
      for (const name of connected.flat()) related.add(name);
    }
    return all.filter(({ name }) => related.has(name));
  }

  private onResumed(tracked: NamespaceWatch, until: bigint): void {
    tracked.interruption = { until };
    const relatives = this.relativesOf([tracked.name]);
    const revisions = relatives.flatMap(({ interruption }) => (interruption ? [interruption.until] : []));
    // The gate would read them at one revision too, but only after its time limit.
    if (revisions.every((revision) => revision !== undefined)) {
      const newest = revisions.reduce((most, revision) => (revision > most ? revision : most), until);
      for (const other of relatives) if (other.failure === undefined) other.feed?.advanceTo(newest);
    }
    this.endInterruption(tracked);
    this.observer.changed(tracked.name, 'change');
  }

  private endInterruption(tracked: NamespaceWatch): void {
    const until = tracked.interruption?.until;
    if (until !== undefined && this.gate.hasShown(tracked.name, until)) tracked.interruption = undefined;
  }

  private show(states: readonly NamespaceState[]): void {
    for (const state of states) {
      const tracked = this.watches.get(state.name);
      if (tracked === undefined) continue;
      const { release: before, rejected: known, isKept: wasKept } = tracked.live ?? {};
      const { release: after, rejected, cause } = state;
      if (cause === 'change' && after !== before) this.observer.released({ before, after });
      tracked.live = state;
      this.noteCached(tracked);
      this.overdue.delete(state.name);
      tracked.waiting.abort();
      tracked.isFromOtherCluster &&= after !== undefined && (after === before || state.isKept === true);
      this.endInterruption(tracked);
      const notice = wasKept === true ? undefined : tracked.keptNotice;
      if (notice !== undefined) this.warn('release-missing', state.name, () => notice);
      if (rejected === undefined || rejected === known) continue;
      this.warn(
        'release-rejected',
        state.name,
        (shown) =>
          `the configuration '${shown}' keeps its last good release: release ${rejected.release} was rejected: ${rejected.message}`,
      );
    }
    this.observer.shown(states);
  }

  private warn(code: ConfigWarningCode, name: string, messageFor: (shown: string) => string): void {
    const namespace = shownName(this.settings, name);
    this.settings.warn({ code, namespace, message: messageFor(namespace) });
  }

  /** Must run before a dependent gets its view from the store, because that view no longer counts as cached. */
  private noteCached(tracked: NamespaceWatch): void {
    if (tracked.usable === undefined) tracked.cached ??= this.observer.cachedInUse(tracked.name);
    else tracked.cached = undefined;
  }

  private onStale(tracked: NamespaceWatch, error: ConclaveError): void {
    if (tracked.freshness?.kind === 'stale') return;
    tracked.freshness = { kind: 'stale', since: this.context.clock.wall(), error };
    this.observer.changed(tracked.name, 'change');
  }

  private onFailed(tracked: NamespaceWatch, error: ConclaveError): void {
    if (tracked.failure === undefined && tracked.live !== undefined) this.rereadHeldRelatives(tracked);
    tracked.failure = error;
    this.noteCached(tracked);
    tracked.interruption = undefined;
    tracked.feed?.close();
    this.onStale(tracked, error);
    // Other namespaces must not wait for this one. It is watched again later, since the permission may be
    // granted by then.
    this.gate.leave(tracked.name);
    this.observer.changed(tracked.name, 'change');
    if (!this.isClosed)
      tracked.retry = this.context.clock.setTimer(retryFailedMs, () => this.watchAgain(tracked));
  }

  /** The permission for a base is granted just before the release that needs it, so that release does not wait for the timer. */
  private watchAgain(tracked: NamespaceWatch): void {
    if (tracked.retry === undefined) return;
    tracked.retry.cancel();
    tracked.retry = undefined;
    this.restart(tracked);
  }

  /**
   * Keeps a held state from being shown next to the outdated one of a namespace that has failed. One denial often covers
   * several related namespaces, so the state returns only if its own namespace can still be read.
   */
  private rereadHeldRelatives(failed: NamespaceWatch): void {
    for (const other of this.relativesOf([failed.name]))
      if (other !== failed && this.gate.discard(other.name)) this.restart(other);
  }

  private restart(tracked: NamespaceWatch): void {
    tracked.feed?.close();
    // It may have missed releases, so it counts as interrupted until its next state is shown.
    if (tracked.live !== undefined) tracked.interruption = { until: 1n };
    this.watch(tracked);
  }
}

export function isInterrupted({ interruption }: TrackedNamespace): boolean {
  return interruption !== undefined;
}
