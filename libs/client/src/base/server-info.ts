import { type KvStore } from './kv-store.js';

/** What a store's connection has learned about the server. */
export interface ServerInfo {
  /** 0n before the first response. */
  readonly clusterId: bigint;
  /** True if a compaction can remove the deletes of the compacted revision, although a watch may still start there. */
  readonly compactionLosesDeletes: boolean;
}

/** The key of a store's {@link ServerInfo}, which is not part of the public `KvStore`. */
export const serverInfo: unique symbol = Symbol.for('conclave.serverInfo');

/** Undefined for a store without a connection, such as the one in memory. */
export function serverInfoOf(
  store: KvStore & { readonly [serverInfo]?: ServerInfo | undefined },
): ServerInfo | undefined {
  return store[serverInfo];
}
