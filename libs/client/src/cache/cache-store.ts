import { type Revision } from '../base/entry.js';

/** A cached state: the data, and the ID of the cluster that it came from. */
export interface CachedState {
  /** The cluster that the state was read from. A client ignores the cached state of another cluster. */
  readonly clusterId: bigint;
  /**
   * The endpoints of the clients that have saved it, as `host:port`. Until the store responds, a client ignores a state
   * that lists none of its own. A state without this list, as stored up to 0.5.0, is accepted.
   */
  readonly endpoints?: readonly string[];
  /** The newest revision that the state includes. */
  readonly revision: Revision;
  /** Milliseconds since the Unix epoch. */
  readonly savedAt: number;
  readonly entries: readonly CachedEntry[];
}

export interface CachedEntry {
  readonly key: string;
  readonly value: Uint8Array;
  readonly modRevision: Revision;
}

/** A state that an operator has pinned in a file. */
export interface PinnedState {
  /** The location of the file, for messages. */
  readonly source: string;
  /** The entries by name. The reader decides what the names and the JSON values mean. */
  readonly entries: ReadonlyMap<string, unknown>;
}

/**
 * Stores states so that they survive a restart. An ID is a list of names. The implementations of this package never
 * reject: a failure is a warning. When another implementation rejects, the reader treats that as a warning too.
 */
export interface CacheStore {
  /** Returns undefined when there is no state, or when it is damaged. */
  load(id: readonly string[]): Promise<CachedState | undefined>;
  /**
   * Replaces the whole state, so entries that are missing in the new one are gone. Resolves when this state,
   * or a newer one, is durable.
   */
  save(id: readonly string[], state: CachedState): Promise<void>;
  /** The location of the state with this ID, for messages. */
  location?(id: readonly string[]): string;
  /** The state that an operator pinned under this ID, if any. Readers poll this method. */
  pinned?(id: readonly string[]): Promise<PinnedState | undefined>;
}
