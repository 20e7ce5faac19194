import { type CachedState, type CacheStore } from '../cache/cache-store.js';
import { saveAtExit } from '../cache/save-at-exit.js';
import { type DocumentView } from '../config/model/document-view.js';

type Release = Pick<DocumentView, 'release' | 'sha256' | 'revision' | 'origins'>;

/**
 * Remembers the releases that the application's config classes have rejected. The preload runs before they exist, so it
 * would start with such a release, and replace the last good one in the cache.
 */
export class Rejections {
  /** The release by `app/namespace`. */
  private known = new Map<string, string>();
  private unsaved: CachedState | undefined;

  constructor(
    private readonly cache: CacheStore,
    private readonly id: readonly string[],
  ) {}

  async load(): Promise<void> {
    const { entries = [] } = (await this.cache.load(this.id)) ?? {};
    this.known = new Map(entries.map(({ key, value }) => [key, new TextDecoder().decode(value)]));
  }

  has(name: string, view: Release | undefined): boolean {
    return view !== undefined && this.known.get(name) === textOf(name, view);
  }

  /** @param rejected undefined when the classes accept the newest release. */
  note(name: string, rejected: Release | undefined): void {
    if (this.known.get(name) === (rejected && textOf(name, rejected))) return;
    if (rejected === undefined) this.known.delete(name);
    else this.known.set(name, textOf(name, rejected));
    const entries = [...this.known].map(([key, text]) => ({
      key,
      value: new TextEncoder().encode(text),
      modRevision: 0n,
    }));
    // The hash identifies a release in any cluster.
    const state = (this.unsaved = { clusterId: 0n, revision: 0n, savedAt: 0, entries });
    void this.cache.save(this.id, state).then(() => {
      if (this.unsaved === state) this.unsaved = undefined;
    });
  }

  /** A rejection that fails the start can end the process before it is saved. */
  saveAtExit(): void {
    if (this.unsaved !== undefined) saveAtExit(this.cache, this.id, this.unsaved);
  }
}

/** Inherited values change without a release of the namespace itself, but not without a new revision. */
function textOf(name: string, { release, sha256, revision, origins }: Release): string {
  const inherits = [...origins.values()].some(({ namespace = name }) => namespace !== name);
  return inherits ? `${release} ${sha256} ${revision}` : `${release} ${sha256}`;
}
