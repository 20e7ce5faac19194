import { type Claim, type ClaimInstance, type Queue, type QueueKind } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import { type Scope, type ScopeFolder } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { ClaimLeases, type OtherKeys } from './claim-leases.js';
import { type Contender, HolderHistory } from './holder-history.js';
import { RevisionTimes } from './revision-times.js';
import { headsOf, inQueueOrder, limitOf, modeOf, type StoredName, valueText } from './stored-names.js';

const kinds: Readonly<Partial<Record<ScopeFolder, QueueKind>>> = { rwlocks: 'rwlock', elections: 'election' };

const limitsMax = 10;

/** What the claims of one request share. */
interface Lookups {
  readonly leases: ClaimLeases;
  readonly instances: ReadonlyMap<bigint, readonly ClaimInstance[]>;
}

/** Adds values, leases, instances and times to the keys of the queues that a response contains. */
@Injectable()
export class QueueDetails {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly times: RevisionTimes,
    private readonly history: HolderHistory,
  ) {}

  async describe(
    principal: Principal,
    queues: readonly StoredName[],
    claimsMax: number,
  ): Promise<readonly Queue[]> {
    const [instances] = await Promise.all([this.instancesByLease(principal), this.times.sample()]);
    const lookups = { instances, leases: new ClaimLeases(this.client) };
    return Promise.all(queues.map((queue) => this.queueOf(queue, claimsMax, lookups)));
  }

  /** The queues in which an instance that the caller can view is first. @param holder `app/instance`. */
  async headedBy(
    principal: Principal,
    queues: readonly StoredName[],
    env: string,
    holder: string,
  ): Promise<readonly StoredName[]> {
    const instances = await this.instancesByLease(principal);
    return queues.filter((queue) =>
      headsOf(queue).some(({ lease }) => {
        const found = instanceIn(queue.scope, instances.get(lease) ?? []);
        return found?.env === env && `${found.app}/${found.instance}` === holder;
      }),
    );
  }

  private async queueOf(queue: StoredName, claimsMax: number, lookups: Lookups): Promise<Queue> {
    const { prefix, folder, name, scope, entries } = queue;
    const heads = headsOf(queue);
    const shown = inQueueOrder(entries).slice(0, claimsMax);
    const claims = await Promise.all(
      shown.map((entry) => this.claimOf(queue, entry, heads.includes(entry), lookups)),
    );
    const furtherHeads = heads.filter((entry) => !shown.includes(entry));
    const holderCount =
      claims.filter(({ isHolder }) => isHolder).length +
      (await this.countHolders(queue, furtherHeads, lookups));
    const isSemaphore = claims[0]?.limit !== undefined;
    const waiterCount = entries.length - holderCount;
    return {
      id: prefix.slice(0, -1),
      kind: kinds[folder] ?? (isSemaphore ? 'semaphore' : 'mutex'),
      name,
      scope,
      ...(isSemaphore ? { limits: limitsOf(queue) } : {}),
      holderCount,
      waiterCount,
      claims,
    };
  }

  /**
   * During a migration, the newest heads may still wait in the other scope. A binary search finds the first of
   * them. It begins with the last head, which usually holds.
   */
  private async countHolders(
    queue: StoredName,
    heads: readonly Entry[],
    { leases }: Lookups,
  ): Promise<number> {
    let [low, high] = [0, heads.length];
    for (let probe = high - 1; low < high; probe = (low + high) >> 1) {
      const head = heads[probe]!;
      if (await this.waitsElsewhere(queue, head, await leases.otherKeys(queue, head))) high = probe;
      else low = probe + 1;
    }
    return low;
  }

  /** True for a head of this queue that still waits for another name, or in the other scope of a migration. */
  async waitsElsewhere(queue: StoredName, head: Entry, others: OtherKeys): Promise<boolean> {
    return others.all.length > 0 && this.history.isBlocked(contenderOf(queue, head, others));
  }

  private async claimOf(queue: StoredName, entry: Entry, isHead: boolean, lookups: Lookups): Promise<Claim> {
    const [stored, lease, others] = await Promise.all([
      this.client.kv.get(entry.keyBytes, { serializable: true }),
      lookups.leases.lease(entry),
      lookups.leases.otherKeys(queue, entry),
    ]);
    const contender = contenderOf(queue, entry, others);
    const { second, names } = others;
    const isHolder = isHead && !(await this.waitsElsewhere(queue, entry, others));
    const mode = modeOf(queue, entry);
    const instance = instanceIn(queue.scope, lookups.instances.get(entry.lease) ?? []);
    return {
      token: entry.createRevision.toString(),
      key: entry.key,
      value: stored === null ? '' : valueText(stored.value),
      ...(mode === undefined ? {} : { mode }),
      ...(contender.limit === undefined ? {} : { limit: contender.limit }),
      ...(names.length === 0 ? {} : { otherNames: names }),
      isHolder,
      since: isHolder ? await this.history.heldSince(contender) : this.times.created(entry.createRevision),
      ...(lease === undefined ? {} : { lease }),
      ...(instance === undefined ? {} : { instance }),
      ...(second === undefined ? {} : { migrationKey: second.key }),
    };
  }

  private async instancesByLease(principal: Principal): Promise<Lookups['instances']> {
    const found = new Map<bigint, ClaimInstance[]>();
    for (const { key, row } of ofKind(await this.rows.read('instances'), 'instance')) {
      if (row.coordination === undefined || !principal.may('viewer', key.id)) continue;
      for (const lease of new Set(row.coordination.leases)) {
        const known = found.get(lease);
        if (known === undefined) found.set(lease, [key.id]);
        else known.push(key.id);
      }
    }
    return found;
  }
}

function contenderOf(queue: StoredName, entry: Entry, others: OtherKeys): Contender {
  const prefixes = [queue, ...others.all].map(({ prefix }) => prefix);
  const blockers = modeOf(queue, entry) === 'read' ? prefixes.map((prefix) => `${prefix}write/`) : prefixes;
  return { token: entry.createRevision, blockers, limit: limitOf(queue, entry) };
}

function limitsOf(queue: StoredName): readonly number[] {
  const limits = new Set(queue.entries.flatMap((entry) => limitOf(queue, entry) ?? []));
  return [...limits].sort((a, b) => a - b).slice(-limitsMax);
}

/** An instance can report any lease. So only instances inside the scope count, and a disputed lease has none. */
function instanceIn(scope: Scope, reporting: readonly ClaimInstance[]): ClaimInstance | undefined {
  const inside = reporting.filter(
    ({ env, app }) =>
      scope.kind === 'global' || (env === scope.env && (scope.kind === 'env' || app === scope.app)),
  );
  return inside.length === 1 ? inside[0] : undefined;
}
