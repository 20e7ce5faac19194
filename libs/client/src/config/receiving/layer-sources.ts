import { type ConfigSettings, shownName } from '../model/config-options.js';
import { type ConfigFreshness, type ConfigSource } from '../model/document-view.js';
import { type DocumentLayers, documentsOf, extendedNames, isPartOf } from './effective-document.js';
import { type LocalFiles } from './local-files.js';
import { lostRevision } from './lost-rows.js';
import { type StartRelease } from './namespace-feed.js';
import { type LoadedRelease } from './release-content.js';
import { loadStartupRelease, type StartupRelease } from './startup-release.js';
import { type StateCache } from './state-cache.js';
import { type TrackedNamespace } from './tracked-namespace.js';
import { type FailedStart } from './failed-start.js';
import { LastRunCache } from './last-run.js';

/** Chooses the layers of a document among pinned files, the store, the cache and the defaults. */
export class LayerSources {
  private readonly startup = new Map<string, StartupRelease | undefined>();

  constructor(
    private readonly settings: ConfigSettings,
    private readonly files: LocalFiles,
    private readonly cache: StateCache | undefined,
    private readonly tracked: ReadonlyMap<string, TrackedNamespace>,
    /** The freshness before the store has been reached. */
    private readonly unknown: ConfigFreshness,
    private readonly failedStart: FailedStart | undefined,
    private readonly createdAt: number,
  ) {}

  /** The inputs of the current view, or undefined when there is nothing to show. */
  partsOf(tracked: TrackedNamespace, shown: ConfigSource | undefined): DocumentLayers | undefined {
    const { name, live, usable, freshness } = tracked;
    const pinned = this.files.pinned.get(name);
    if (pinned !== undefined)
      return this.parts(name, 'override', { kind: 'pinned', source: pinned.source }, { pinned });
    if (usable !== undefined) {
      const { release, revision } = usable;
      const below = this.below(release, (other) => this.tracked.get(other)?.release);
      const current = this.parts(name, 'server', freshness ?? { kind: 'live' }, { release, below, revision });
      const unavailableReason = this.unavailableReason(tracked, shown);
      if (unavailableReason !== undefined) return { ...current, unavailableReason };
      if (shown === 'server') return current;
      return this.failedStart?.insteadOf(current, () => this.lastRunParts(name)) ?? current;
    }
    if (live === undefined && (!tracked.isOverdue || this.settings.mode === 'require-live')) return undefined;
    const cached = this.startupParts(name) ?? this.cachedParts(name);
    if (cached !== undefined && this.fitsVariables(cached)) return cached;
    return live === undefined ? this.defaultParts(tracked) : undefined;
  }

  /** False if the variables of this process came from a later release than these documents, or from a part of one. */
  fitsVariables(parts: DocumentLayers): boolean {
    const { preloaded, wrapper } = this.settings;
    return (preloaded?.namespaces ?? wrapper?.namespaces ?? []).every((namespace) =>
      documentsOf(this.startupParts(namespace)).every((variables) =>
        documentsOf(parts).every(({ name, release }) => {
          if (release.modRevision >= variables.release.modRevision) return true;
          if (name !== variables.name) return !isPartOf(variables, name);
          return namespace !== parts.name || release.head.sha256 === variables.release.head.sha256;
        }),
      ),
    );
  }

  /** Undefined unless the application has chosen to start without a release that cannot be read. */
  defaultParts({ name, freshness }: TrackedNamespace): DocumentLayers | undefined {
    if (this.settings.mode !== 'defaults') return undefined;
    return this.parts(name, 'default', freshness ?? this.unknown, {});
  }

  /** The release of a namespace or base that a start without the store would use. */
  startRelease(name: string): StartRelease | undefined {
    const startup = [name, ...this.tracked.keys()].flatMap((each) => documentsOf(this.startupParts(each)));
    const release = (startup.find((each) => each.name === name) ?? this.cache?.namespace(name))?.release;
    return release && { release, isLost: this.cache?.revisionOf(name) === lostRevision };
  }

  private unavailableReason(tracked: TrackedNamespace, shown: ConfigSource | undefined): string | undefined {
    const bases = tracked.bases.flatMap((base) => this.tracked.get(base) ?? []);
    const lost = [tracked, ...bases].find(({ live }) => live?.isKept === true);
    if (lost !== undefined && shown === undefined && this.settings.mode === 'require-live')
      return `the store has lost the release of ${lost.name}; restore a backup, or release the configuration again`;
    const inherited = bases.filter(({ name }) => !this.files.pinned.has(name));
    return inherited.map((base) => base.unreadableReason).find((reason) => reason !== undefined);
  }

  /** The releases that the preload or `conclave run` has turned into this process's variables. */
  startupParts(name: string): DocumentLayers | undefined {
    const { preloaded, wrapper } = this.settings;
    const found =
      this.startup.get(name) ??
      loadStartupRelease(
        preloaded?.startupDocuments(name) ?? wrapper?.decisions$.value?.startup?.[name] ?? [],
      );
    this.startup.set(name, found);
    const freshness: ConfigFreshness = { kind: 'cached', savedAt: this.createdAt };
    return found && { ...this.parts(name, 'cache', freshness, found), isStartup: true };
  }

  lastRunParts(name: string): DocumentLayers | undefined {
    return this.cache instanceof LastRunCache ? this.cachedParts(name, this.cache.lastRun) : undefined;
  }

  cachedParts(name: string, cache: StateCache | undefined = this.cache): DocumentLayers | undefined {
    const cached = cache?.namespace(name);
    if (cached === undefined) return undefined;
    const below = this.below(cached.release, (other) => cache?.namespace(other)?.release);
    const freshness: ConfigFreshness = { kind: 'cached', savedAt: cache?.savedAt ?? 0 };
    const parts = this.parts(name, 'cache', freshness, { ...cached, below });
    const hasAllBases = parts.below.length + parts.pinnedBases.size === extendedNames(cached.release).length;
    return hasAllBases ? parts : undefined;
  }

  /** Adds what every source shares to the documents of one source. */
  parts(
    name: string,
    source: ConfigSource,
    freshness: ConfigFreshness,
    { release, below = [], pinned, revision = 0n }: Partial<DocumentLayers>,
  ): DocumentLayers {
    const namespace = shownName(this.settings, name);
    const override = this.files.overrides.get(name);
    const { env, secretKeys: keys, wiring } = this.settings;
    const bases = extendedNames(release);
    const pinnedBases = new Map(this.files.pinned.entries().filter(([base]) => bases.includes(base)));
    return {
      secrets: { env, keys, name },
      namespace,
      name,
      override,
      localValue: wiring.localValue,
      release,
      below: below.filter((base) => !pinnedBases.has(base.name)),
      pinned,
      pinnedBases,
      source,
      freshness,
      revision,
    };
  }

  below(
    release: LoadedRelease | undefined,
    find: (name: string) => LoadedRelease | undefined,
  ): DocumentLayers['below'] {
    return extendedNames(release).flatMap((name) => {
      const found = find(name);
      return found === undefined ? [] : [{ name, release: found }];
    });
  }
}
