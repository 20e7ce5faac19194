import { atOnce, formatRef, type InstanceTraits, parseKey } from '@conclave/config-model';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type GivenAddresses } from '../../base/host.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type CacheOwner, endpointsAfter, isFromReplacedStore, whyForeign } from '../../cache/cache-owner.js';
import { type CachedState, type CacheStore } from '../../cache/cache-store.js';
import { type UnsavedState } from '../../cache/save-at-exit.js';
import { type ConfigSettings } from '../model/config-options.js';
import { messageOf } from '../model/error-message.js';
import { lostRow } from './lost-rows.js';
import { basesOf, chooseRelease, groupOf, type StoredRow, type StoredRows } from './release-choice.js';
import { correctionsOf, loadRelease, type LoadedRelease } from './release-content.js';

/** The cached state of one namespace. */
export interface CachedNamespace {
  readonly release: LoadedRelease | undefined;
  readonly revision: bigint;
}

export interface StateCacheDependencies {
  readonly store: CacheStore;
  readonly id: readonly string[];
  readonly endpoints?: GivenAddresses | undefined;
  readonly clock: Clock;
  readonly traits: InstanceTraits;
  readonly warn: OnConfigWarning;
  /** Returns the rows in force, keyed by `app/namespace`. The row of the release is among them. */
  readonly collect: () => ReadonlyMap<string, StoredRows>;
  /** Receives every change too, and supplies the namespaces that this cache lacks. */
  readonly shared?: StateCache;
}

/** Keyed by `app/namespace`. */
type Namespaces = ReadonlyMap<string, StoredRows>;

/** Changes within this time are saved together. */
const saveAfterMs = 200;
/**
 * When another program of the app saves at the same moment, it has replaced the state after this time at the
 * latest.
 */
const checkAfterMs = 1_000;
/** That time doubles while repeated saves have no effect, as in a read-only folder, because each of them causes a warning. */
const checkAfterMaxMs = 300_000;

/** How long to wait before a save is repeated, after this many consecutive saves without an effect. */
export function saveRetryMs(failures: number): number {
  return Math.min(checkAfterMs * 2 ** Math.max(0, failures - 1), checkAfterMaxMs);
}

/**
 * Keeps the last good configuration for a start without the store. One state holds all namespaces of the app,
 * so a release of several namespaces is cached in one piece. Several programs of the app may run side by
 * side, each with other namespaces. So a program that saves keeps the namespaces of the others, and checks a
 * moment later whether another program has replaced the state without its own.
 *
 * Invariants: a state is saved under the cluster id of its store, and never before that id is known. It is
 * saved again only when it contains something newer than the saved one, so that programs that disagree do not
 * overwrite each other in turns.
 */
export class StateCache {
  private loaded: CachedState | undefined;
  private loadedRows = new Map<string, StoredRows>();
  private readonly read = new Map<string, CachedNamespace | undefined>();
  /** The newest revision of each namespace that this process has saved. */
  private written = new Map<string, bigint>();
  private clusterId = 0n;
  private isDue = false;
  private timer: Timer | undefined;
  private saving: Promise<void> = Promise.resolve();
  private check: Timer | undefined;
  /** The number of consecutive checks that have missed this program's rows. */
  private losses = 0;
  /** Revisions cannot show a failed save that only removes rows, as at the end of a gray release. */
  private hasFailed = false;

  constructor(private readonly context: StateCacheDependencies) {}

  /** Reads the saved state. Never rejects. */
  async load(): Promise<void> {
    const { store, id, shared } = this.context;
    await shared?.load();
    try {
      this.loaded = await store.load(id);
    } catch (error) {
      this.warn('cache-unusable', `the cached configuration cannot be read: ${messageOf(error)}`);
    }
    this.loadedRows = this.sorted(this.loaded?.entries ?? []);
    this.checkOwner();
  }

  /** The rows of the loaded state, unless it may be from another cluster. */
  private get rows(): Namespaces {
    return this.loaded && whyForeign(this.loaded, this.owner) === undefined ? this.loadedRows : new Map();
  }

  /** The reason why the loaded state is ignored until the store has shown that it is from the same cluster. */
  get doubt(): string | undefined {
    const reason = this.clusterId === 0n && this.loaded ? whyForeign(this.loaded, this.owner) : undefined;
    return reason === undefined ? this.context.shared?.doubt : `the cached configuration ${reason}`;
  }

  private get owner(): CacheOwner {
    return { clusterId: this.clusterId, endpoints: this.context.endpoints?.value };
  }

  get savedAt(): number {
    return (this.rows.size > 0 ? this.loaded : (this.context.shared ?? this.loaded))?.savedAt ?? 0;
  }

  /** The saved state of a namespace; undefined when it was not saved. */
  namespace(name: string): CachedNamespace | undefined {
    const rows = this.rows.get(name);
    if (rows === undefined || this.loaded === undefined) return this.context.shared?.namespace(name);
    if (!this.read.has(name)) this.read.set(name, this.readNamespace(name, rows, this.loaded.revision));
    return this.read.get(name);
  }

  /** The namespaces of the state that was loaded. */
  get names(): readonly string[] {
    return [...this.rows.keys()].sort();
  }

  /** The newest revision of a namespace in the state that was loaded; 0n without it. */
  revisionOf(name: string): bigint {
    return this.rows.has(name)
      ? newestOf(this.rows.get(name))
      : (this.context.shared?.revisionOf(name) ?? 0n);
  }

  /** The rows behind {@link namespace}. */
  rowsOf(name: string): StoredRows | undefined {
    return this.rows.get(name) ?? this.context.shared?.rowsOf(name);
  }

  private readNamespace(name: string, rows: StoredRows, revision: bigint): CachedNamespace | undefined {
    try {
      const { chosen } = chooseRelease(rows, this.context.traits);
      const contents = [...rows.values()].filter((row) => {
        const key = parseKey(row.key);
        return key?.kind === 'release' && key.number === chosen?.head.release;
      });
      const release = chosen === undefined ? undefined : atOnce(loadRelease(chosen, contents[0]));
      if (release !== undefined && release.warnings.length > 0) {
        const corrections = correctionsOf(release.warnings);
        this.warn(
          'document-corrected',
          `the cached configuration of ${name} is read with these corrections: ${corrections}`,
        );
      }
      return { release, revision };
    } catch (error) {
      this.warn('cache-unusable', `the cached configuration of ${name} cannot be used: ${messageOf(error)}`);
      this.loadedRows.delete(name);
      return undefined;
    }
  }

  /** Sets the cluster id of the store. A saved state of another cluster is dropped, unless this store has replaced it. */
  identify(clusterId: bigint): void {
    this.context.shared?.identify(clusterId);
    this.clusterId = clusterId;
    this.checkOwner();
    if (this.isDue) this.saveSoon();
  }

  saveSoon(): void {
    this.context.shared?.saveSoon();
    this.isDue = true;
    if (this.clusterId === 0n) return;
    this.timer ??= this.context.clock.setTimer(saveAfterMs, () => void this.save());
  }

  /** Saves what has not been saved yet. */
  async saveNow(): Promise<void> {
    if (this.isDue && this.clusterId !== 0n) void this.save();
    await Promise.all([this.saving, this.context.shared?.saveNow()]);
  }

  async close(): Promise<void> {
    await this.saveNow();
    await this.context.shared?.close();
    if (this.check === undefined) return;
    await this.checkSaved();
    if (this.isDue) await this.save();
    this.check?.cancel();
  }

  /** The updates that a save would make, for a process that exits and cannot wait for one. */
  unsaved(): readonly UnsavedState[] {
    const { id, collect, shared } = this.context;
    const update = (saved: CachedState): CachedState =>
      saved.clusterId === this.clusterId ? this.merged(collect(), saved) : saved;
    return [[id, update], ...(shared?.unsaved() ?? [])];
  }

  protected stateOf(namespaces: Namespaces, earlier = this.loaded): CachedState {
    const entries = [...namespaces.values()].flatMap((rows) => [...rows.values()]);
    const revision = newestOf(entries);
    const savedAt = this.context.clock.wall();
    return { clusterId: this.clusterId, ...endpointsAfter(earlier, this.owner), revision, savedAt, entries };
  }

  private save(): Promise<void> {
    this.timer?.cancel();
    this.timer = undefined;
    this.isDue = false;
    this.saving = this.saving.then(() => this.write());
    return this.saving;
  }

  private async write(): Promise<void> {
    const { store, id, clock, collect } = this.context;
    const used = collect();
    const saved = await this.saved();
    try {
      await store.save(id, this.merged(used, saved));
      this.written = new Map([...used].map(([name, rows]) => [name, newestOf(rows)]));
      this.hasFailed = false;
    } catch (error) {
      this.hasFailed = true;
      this.warn('cache-not-written', `the configuration could not be cached: ${messageOf(error)}`);
    }
    this.check?.cancel();
    this.check = clock.setTimer(saveRetryMs(this.losses), () => void this.checkSaved());
  }

  private merged(used: Namespaces, saved: CachedState | undefined): CachedState {
    const others = this.withoutWithdrawn(saved ? this.sorted(saved.entries) : this.rows, used);
    // This process may run a namespace from the loaded state, and its next start needs that again.
    const fallbacks = [...this.rows].filter(([name]) => this.read.has(name));
    const all = new Map([...fallbacks, ...withUnused(used, others, new Map([...fallbacks, ...used]))]);
    return this.stateOf(all, saved);
  }

  /** A config class that starts late can reject a release that this process has saved. The one from its start returns. */
  private withoutWithdrawn(saved: Namespaces, used: Namespaces): Namespaces {
    const all = new Map(saved);
    for (const [name, revision] of this.written) {
      const atStart = this.rows.get(name);
      if (atStart !== undefined && !used.has(name) && newestOf(saved.get(name)) === revision)
        all.set(name, atStart);
    }
    return all;
  }

  /** Reads the saved state; undefined when the cache has none of this store. */
  private async saved(): Promise<CachedState | undefined> {
    const state = await this.context.store.load(this.context.id).catch(() => undefined);
    return state?.clusterId === this.clusterId ? state : undefined;
  }

  /** Saves again when a save has failed, or another program has replaced the state without this program's namespaces. */
  private async checkSaved(): Promise<void> {
    this.check?.cancel();
    this.check = undefined;
    const saved = this.sorted((await this.saved())?.entries ?? []);
    const isLost =
      this.hasFailed ||
      [...this.context.collect()].some(([name, rows]) => newestOf(saved.get(name)) < newestOf(rows));
    this.losses = isLost ? this.losses + 1 : 0;
    if (isLost) this.saveSoon();
  }

  private sorted(rows: readonly StoredRow[]): Map<string, Map<string, StoredRow>> {
    const all = new Map<string, Map<string, StoredRow>>();
    for (const row of rows) {
      try {
        const key = parseKey(row.key);
        if (key === undefined || key.kind === 'instance') continue;
        const name = formatRef(key.id);
        all.set(name, (all.get(name) ?? new Map<string, StoredRow>()).set(row.key, row));
      } catch (error) {
        this.warn('cache-unusable', `a cached row is skipped: ${messageOf(error)}`);
      }
    }
    return all;
  }

  /** Adopts or drops the loaded state, once the cluster ID is known. */
  private checkOwner(): void {
    if (this.loaded === undefined) return;
    if (isFromReplacedStore(this.loaded, this.owner)) {
      this.loaded = { ...this.loaded, clusterId: this.clusterId, entries: this.loaded.entries.map(lostRow) };
      this.loadedRows = this.sorted(this.loaded.entries);
      this.saveSoon();
    }
    const reason = whyForeign(this.loaded, this.owner);
    // A state that only the cluster ID has confirmed must list this client's endpoints before the next outage.
    if (reason === undefined && whyForeign(this.loaded, { ...this.owner, clusterId: 0n })) this.saveSoon();
    if (reason === undefined || this.clusterId === 0n) return;
    this.loaded = undefined;
    this.warn('cache-unusable', `the cached configuration ${reason}`);
  }

  private warn(code: 'cache-unusable' | 'cache-not-written' | 'document-corrected', message: string): void {
    this.context.warn({ code, message });
  }
}

/**
 * Any process of the app can replace the shared state with a release that this one's schema or `--check` rejects. So
 * such a process prefers a state of its schema, or one that all modules under `conclave run` share, whatever their
 * `--check`. Returns the prefix of that state's ID.
 */
export function cacheScopeOf({ preloaded, wrapper }: ConfigSettings): readonly string[] | undefined {
  if (wrapper !== undefined) return ['joined'];
  return preloaded?.schemaId === undefined ? undefined : ['schema', preloaded.schemaId];
}

export function inScope(
  context: StateCacheDependencies,
  scope: readonly string[] | undefined,
): StateCacheDependencies {
  if (scope === undefined) return context;
  return { ...context, id: [...scope, ...context.id], shared: new StateCache(context) };
}

/**
 * Adds the saved namespaces that this program does not use: those of an earlier run, or of another program. A
 * namespace is left out if something newer was released together with it, because the cache would then mix
 * two releases. So is a namespace that extends it, which would start without the inherited values.
 *
 * @param running `used`, and the namespaces that this program runs from the cache.
 */
function withUnused(used: Namespaces, saved: Namespaces, running: Namespaces): Namespaces {
  const all = new Map(used);
  for (const [name, rows] of saved) {
    if (used.has(name)) continue;
    const newest = newestOf(rows);
    const isOutdated = [...running.values()].some((others) =>
      [...others.values()].some((row) => row.modRevision > newest && groupOf(row).includes(name)),
    );
    if (!isOutdated) all.set(name, rows);
  }
  const isLeftOut = (base: string): boolean => saved.has(base) && !all.has(base);
  for (const [name, rows] of saved)
    if (!used.has(name) && [...rows.values()].flatMap(basesOf).some(isLeftOut)) all.delete(name);
  return all;
}

export function newestOf(rows: StoredRows | readonly StoredRow[] | undefined): bigint {
  return [...(rows?.values() ?? [])].reduce(
    (max, row) => (row.modRevision > max ? row.modRevision : max),
    0n,
  );
}
