import { type Clock } from '../../base/runtime.js';
import { type CachedState, type CacheStore } from '../../cache/cache-store.js';

/** A JSON value that one start leaves in the cache for the next. */
export class CacheNote<T> {
  constructor(
    private readonly context: { readonly store: CacheStore; readonly clock: Pick<Clock, 'wall'> },
    readonly id: readonly string[],
  ) {}

  /** Undefined if it is absent or unreadable. */
  async load(): Promise<T | undefined> {
    try {
      const state = await this.context.store.load(this.id);
      return JSON.parse(new TextDecoder().decode(state?.entries[0]?.value)) as T;
    } catch {
      return undefined;
    }
  }

  /** Never rejects: a cache that cannot be written has been reported already. */
  save(value: T): Promise<void> {
    return this.context.store.save(this.id, this.encoded(value)).catch(() => undefined);
  }

  encoded(value: T): CachedState {
    const entry = { key: 'start', value: new TextEncoder().encode(JSON.stringify(value)), modRevision: 0n };
    return { clusterId: 0n, revision: 0n, savedAt: this.context.clock.wall(), entries: [entry] };
  }
}
