import { type ConclaveError } from '../../base/errors.js';
import { type Timer } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Freshness } from '../../watch/state.js';
import { extendedNames } from './effective-document.js';
import { LastParse } from './last-parse.js';
import { type NamespaceFeed } from './namespace-feed.js';
import { isTrialRow, type StoredRows } from './release-choice.js';
import { type LoadedRelease } from './release-content.js';
import { type NamespaceState } from './release-gate.js';

/** The watch of a namespace that is requested or extended. Only `NamespaceWatches` changes it. */
export class NamespaceWatch {
  feed: NamespaceFeed | undefined;
  readonly parser = new LastParse();
  /** The last state that the gate has shown. */
  live: NamespaceState | undefined;
  /** The release that the application has got from the cache, until the store has a usable state. */
  cached: LoadedRelease | undefined;
  /** The freshness of the watch; undefined before its first news. */
  freshness: Freshness | undefined;
  /**
   * Set from an interruption of the watch until the missed releases are shown. `until` is the revision that includes
   * them, once it is known.
   */
  interruption: { readonly until?: bigint } | undefined;
  /** True when `live` has its release from another cluster than the one that responds now. */
  isFromOtherCluster = false;
  /** The error that ended the watch, which is opened again later. */
  failure: ConclaveError | undefined;
  /** True when the time limit for waiting at the start is over. */
  isOverdue = false;
  /** Ends that wait. */
  readonly waiting = new Stop();
  /** Set while a failed watch waits to be opened again. */
  retry: Timer | undefined;

  constructor(readonly name: string) {}

  /** `live`, unless all that the store has delivered is a release that cannot be read. */
  get usable(): NamespaceState | undefined {
    const { live } = this;
    return live?.rejected !== undefined && live.release === undefined ? undefined : live;
  }

  /** The release that dependents inherit. A failure to read the store does not remove one. */
  get release(): LoadedRelease | undefined {
    return this.usable === undefined ? this.cached : this.usable.release;
  }

  /** The namespaces that the newest release in the store extends. */
  get bases(): readonly string[] {
    return extendedNames(this.live?.release);
  }

  /** The reason why there is nothing to inherit, although the store may have a release. */
  get unreadableReason(): string | undefined {
    if (this.usable !== undefined || this.cached !== undefined) return undefined;
    const rejected = this.live?.rejected;
    return rejected === undefined
      ? `its base ${this.name} cannot be read (${this.failure?.message ?? 'no response yet'}); grant this client read permission for it`
      : `release ${rejected.release} of its base ${this.name} cannot be read: ${rejected.message}`;
  }

  /** Set while the process keeps a release that the store lacks. */
  get keptNotice(): string | undefined {
    if (this.live?.isKept !== true) return undefined;
    return `the store was replaced and has no release of ${this.name}; this process keeps its values, but a new one gets them only from its cache; restore a backup, or release the configuration again, with the same bases`;
  }

  /** The store's rows, if they may be cached. */
  get liveRows(): StoredRows | undefined {
    const live = this.usable;
    if (live === undefined) return undefined;
    if (live.isKept === true) return undefined;
    // A trial ends with its lease, which a start without the store could not notice.
    if (live.release?.isTrial === true) return undefined;
    // The cache may start another instance, which other gray rules select.
    const contents = [live.current, live.release].flatMap((release) => release?.contentRow ?? []);
    const rows = [...live.rows.values(), ...contents].filter((row) => !isTrialRow(row));
    return new Map(rows.map((row) => [row.key, row]));
  }
}

export type TrackedNamespace = Readonly<NamespaceWatch>;
