import { type ElectionDetail, type NamePage, type Queue, type QueueQuery } from '@conclave/center-api';
import { type ScopeFolder } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type Principal } from '../../platform/access/principal.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { type ScanRange } from './folder-scan.js';
import { HolderHistory } from './holder-history.js';
import { canView, viewerScope } from './name-access.js';
import { NameFinder, pageOf } from './name-finder.js';
import { QueueDetails } from './queue-details.js';
import { RevisionTimes } from './revision-times.js';
import { electionFolders, hasWaiters, headsOf, lockFolders, type StoredName } from './stored-names.js';

const claimsMax = 100;
const longHeldMs = 300_000;
/** A holder that blocks no client may be doing long work, so it gets more time. */
const uncontendedMs = 3_600_000;
const longHeldMax = 20;
/** Every open Overview polls for long-held locks, so they share one scan for this long. */
const rescanMs = 30_000;

interface Suspect extends StoredName {
  /** True if it had waiters at the scan. */
  readonly blocks: boolean;
}

/** Lists locks and elections with their holders and waiters. */
@Injectable()
export class QueueService {
  private readonly suspects = new LRUCache<string, { at: number; queues: readonly Suspect[] }>({
    max: 2_000,
  });

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly finder: NameFinder,
    private readonly details: QueueDetails,
    private readonly times: RevisionTimes,
    private readonly history: HolderHistory,
  ) {}

  locks(principal: Principal, query: QueueQuery): Promise<NamePage<Queue>> {
    return this.list(principal, query, lockFolders);
  }

  elections(principal: Principal, query: QueueQuery): Promise<NamePage<Queue>> {
    return this.list(principal, query, electionFolders);
  }

  lock(principal: Principal, id: string): Promise<Queue> {
    return this.read(principal, id, lockFolders);
  }

  async election(principal: Principal, id: string): Promise<ElectionDetail> {
    const queue = await this.read(principal, id, electionFolders);
    const first = queue.claims[0];
    return {
      ...queue,
      formerLeaders: await this.history.formerLeaders(`${id}/`, first && BigInt(first.token)),
    };
  }

  /** Locks that have provably been held for five minutes and have waiters, or for an hour. */
  async longHeld(principal: Principal, env: string): Promise<readonly Queue[]> {
    const ranges = await this.finder.rangesOf(principal, { env }, lockFolders);
    const now = this.clock.wall();
    if (this.revisionAt(now - longHeldMs) === 0n) return [];
    const suspects = await Promise.all(ranges.map((range) => this.suspectsIn(range)));
    const current = await Promise.all(
      suspects
        .flat()
        .filter(({ scope }) => canView(principal, scope))
        .sort((a, b) => Number(b.blocks) - Number(a.blocks))
        .slice(0, longHeldMax)
        .map(async (queue) => {
          const { entries } = await this.client.kv.range(queue.prefix, { prefix: true, keysOnly: true });
          return { ...queue, entries };
        }),
    );
    const queues = await this.details.describe(
      principal,
      current.filter(({ entries }) => entries.length > 0),
      1,
    );
    return queues.filter(
      ({ claims: [first], waiterCount }) =>
        first?.isHolder === true && now - first.since.at >= (waiterCount > 0 ? longHeldMs : uncontendedMs),
    );
  }

  /** 0n for a time before the first sample. */
  private revisionAt(time: number): bigint {
    return this.times.samples.findLast(({ firstAt }) => firstAt <= time)?.revision ?? 0n;
  }

  /** The queues with the oldest first keys, those with waiters first. Their keys are not kept. */
  private async suspectsIn(range: ScanRange): Promise<readonly Suspect[]> {
    const known = this.suspects.get(range.prefix);
    const at = this.clock.wall();
    if (known !== undefined && Math.abs(at - known.at) < rescanMs) return known.queues;
    const [contended, uncontended] = [this.revisionAt(at - longHeldMs), this.revisionAt(at - uncontendedMs)];
    const queues = (await this.finder.scan(range)).names
      .map((queue) => ({ queue, token: headsOf(queue)[0]!.createRevision, blocks: hasWaiters(queue) }))
      .filter(({ token, blocks }) => token <= (blocks ? contended : uncontended))
      .sort((a, b) => Number(b.blocks) - Number(a.blocks) || Number(a.token - b.token))
      .slice(0, longHeldMax)
      .map(({ queue, blocks }) => ({ ...queue, entries: [], blocks }));
    this.suspects.set(range.prefix, { at, queues });
    return queues;
  }

  private async list(
    principal: Principal,
    query: QueueQuery,
    folders: readonly ScopeFolder[],
  ): Promise<NamePage<Queue>> {
    const { env, holder } = query;
    const { names: all, incomplete } = await this.finder.find(principal, query, folders);
    const names = holder === undefined ? all : await this.details.headedBy(principal, all, env, holder);
    return pageOf(
      query.contended === true ? names.filter(hasWaiters) : names,
      { ...query, incomplete },
      ({ prefix }) => prefix,
      (page) => this.details.describe(principal, page, 1),
    );
  }

  private async read(principal: Principal, id: string, folders: readonly ScopeFolder[]): Promise<Queue> {
    const queue = await this.finder.read(id, folders, (scope) =>
      principal.check('viewer', [viewerScope(scope)]),
    );
    return (await this.details.describe(principal, [queue], claimsMax))[0]!;
  }
}
