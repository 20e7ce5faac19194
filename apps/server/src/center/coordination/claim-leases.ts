import { type ClaimLease } from '@conclave/center-api';
import { type ConclaveClient, type Entry, isConclaveError } from '@conclave/client';
import { escapeScopedName, scopeOfKey, scopePrefix } from '@conclave/config-model';
import { isReservedPrefix } from './configured-prefixes.js';
import { type StoredName } from './stored-names.js';

interface LeaseState {
  readonly lease: ClaimLease;
  readonly keys: readonly string[];
}

/** The leases that one request needs. Each is read once. */
export class ClaimLeases {
  private readonly states = new Map<bigint, Promise<LeaseState>>();

  constructor(private readonly client: Pick<ConclaveClient, 'kv' | 'leases'>) {}

  async lease({ lease }: Entry): Promise<ClaimLease | undefined> {
    return lease === 0n ? undefined : (await this.state(lease)).lease;
  }

  /**
   * The second key of a migrating claim. It has the same lease and the same path in another scope, and the same
   * transaction created it. Another client therefore cannot make a key pass for it.
   */
  async migrationEntry(queue: StoredName, entry: Entry): Promise<Entry | undefined> {
    if (entry.lease === 0n) return undefined;
    const path = `${queue.folder}/${escapeScopedName(queue.name)}/${entry.key.slice(queue.prefix.length)}`;
    const { keys } = await this.state(entry.lease);
    for (const key of keys.filter((each) => each.endsWith(path) && each !== entry.key)) {
      if (!isScopePrefix(key.slice(0, -path.length))) continue;
      const other = await this.client.kv.get(key);
      if (other?.createRevision === entry.createRevision) return other;
    }
    return undefined;
  }

  private state(id: bigint): Promise<LeaseState> {
    const state = this.states.get(id) ?? this.read(id);
    this.states.set(id, state);
    return state;
  }

  private async read(id: bigint): Promise<LeaseState> {
    const { leases } = this.client;
    const info = await leases.timeToLive(id, { keys: true }).catch((error: unknown) => {
      // The store lists the keys of a lease only to a user who can read all of them.
      if (isConclaveError(error) && error.reason === 'PermissionDenied') return leases.timeToLive(id);
      throw error;
    });
    const remainingSeconds = Math.max(0, Number(info.remainingSeconds));
    const lease = { id: id.toString(16), remainingSeconds, grantedSeconds: Number(info.grantedSeconds) };
    return { lease, keys: info.keys };
  }
}

function isScopePrefix(prefix: string): boolean {
  const scope = scopeOfKey(prefix);
  return scope === undefined ? prefix === '' || !isReservedPrefix(prefix) : scopePrefix(scope) === prefix;
}
