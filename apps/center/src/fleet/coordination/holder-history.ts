import { type FormerLeader, type Since } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import { blockingClaims } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { entriesUpTo } from '../../platform/runtime/cache-limit.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { firstIndexFrom, RevisionTimes, type Sample } from './revision-times.js';
import { valueText } from './stored-names.js';

const leadersMax = 10;

/** A key in a queue, with the prefixes in which an older key blocks it. */
export interface Contender {
  readonly token: bigint;
  readonly blockers: readonly string[];
  /** Set for a semaphore. */
  readonly limit?: number | undefined;
}

/** Reads who held a lock at earlier samples. Results are kept, because compaction deletes their evidence. */
@Injectable()
export class HolderHistory {
  private readonly starts = new LRUCache<string, Since>(entriesUpTo(10_000));
  private readonly leaders = new LRUCache<string, readonly FormerLeader[]>({ max: 500 });

  constructor(
    private readonly client: StoreClient,
    private readonly times: RevisionTimes,
  ) {}

  /** Changes when the store is replaced by one with lower revisions, whose tokens can repeat. */
  private get epoch(): number | undefined {
    return this.times.samples[0]?.firstAt;
  }

  /** @param revision Default: the current one. */
  async isBlocked({ token, blockers, limit = 1 }: Contender, revision?: bigint): Promise<boolean> {
    const at = revision === undefined ? {} : { revision };
    const options = { prefix: true, keysOnly: true, limit, maxCreateRevision: token - 1n, ...at };
    const older = await Promise.all(blockers.map((prefix) => this.client.kv.range(prefix, options)));
    return older.some(({ entries }) => blockingClaims(entries, limit).length > 0);
  }

  /** Since when a current holder holds. Its key may be much older, because it first had to wait. */
  async heldSince(holder: Contender): Promise<Since> {
    const id = `${this.epoch} ${holder.token} ${holder.blockers[0]}`;
    const since = this.starts.get(id) ?? (await this.search(holder, this.times.samples)).since;
    this.starts.set(id, since);
    return since;
  }

  /** The leaders before the current one, newest first. */
  async formerLeaders(prefix: string, current: bigint | undefined): Promise<readonly FormerLeader[]> {
    const id = `${this.epoch} ${prefix}`;
    const known = this.leaders.get(id) ?? [];
    const found: FormerLeader[] = [];
    const { samples } = this.times;
    for (let index = samples.length - 1, step = 1; index >= 0 && found.length <= leadersMax;) {
      const { revision, lastAt } = samples[index]!;
      const head = await unlessCompacted(this.headAt(prefix, revision));
      if (head === 'compacted') break;
      if (head === undefined) {
        // Growing steps cross a long vacancy with few reads.
        index = index === 0 ? -1 : Math.max(0, index - step);
        step *= 2;
        continue;
      }
      const token = head.createRevision.toString();
      const seen = { token, value: valueText(head.value), lastSeenAt: lastAt };
      const same = known.find((leader) => leader.token === token);
      if (same !== undefined) {
        found.push({ ...seen, since: same.since });
        break;
      }
      const start = await this.search(
        { token: head.createRevision, blockers: [prefix] },
        samples.slice(0, index + 1),
      );
      found.push({ ...seen, since: start.since });
      [index, step] = [Math.min(start.index, index) - 1, 1];
    }
    const older = known.filter(({ token }) => found.every((leader) => BigInt(leader.token) > BigInt(token)));
    const all = [...found, ...older].slice(0, leadersMax + 1);
    this.leaders.set(id, all);
    return all.filter(({ token }) => current === undefined || BigInt(token) < current).slice(0, leadersMax);
  }

  /**
   * Finds the first sample that proves the holder. A holder holds until its key is deleted, so a binary search
   * works. Most holders never waited, so the first probe is the first sample with their key.
   */
  private async search(
    holder: Contender,
    samples: readonly Sample[],
  ): Promise<{ index: number; since: Since }> {
    let [low, high] = [firstIndexFrom(samples, holder.token), samples.length];
    let isPreviousKnown = true;
    for (let probe = low; low < high; probe = (low + high) >> 1) {
      const isBlocked = await unlessCompacted(this.isBlocked(holder, samples[probe]!.revision));
      if (isBlocked === false) high = probe;
      else [low, isPreviousKnown] = [probe + 1, isBlocked === true];
    }
    const { at, isStartObserved } = this.times.sinceOf(samples, low);
    return { index: low, since: { at, isStartObserved: isStartObserved && isPreviousKnown } };
  }

  private async headAt(prefix: string, revision: bigint): Promise<Entry | undefined> {
    const sort = { by: 'create', order: 'ascend' } as const;
    return (await this.client.kv.range(prefix, { prefix: true, limit: 1, sort, revision })).entries[0];
  }
}

async function unlessCompacted<T>(read: Promise<T>): Promise<T | 'compacted'> {
  try {
    return await read;
  } catch (error) {
    if (isCompacted(error)) return 'compacted';
    throw error;
  }
}
