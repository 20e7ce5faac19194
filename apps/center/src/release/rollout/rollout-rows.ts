import { type Comparison, compare, type Entry, type StateView } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { StoreClient } from '../../platform/runtime/runtime.js';
import {
  activeKey,
  activeRoot,
  decodeRollout,
  endedKey,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';

/** How long the result of a rollout is kept. It is no longer than a deleted name stays reserved. */
export const resultRetentionMs = 7 * 86_400_000;
const endedMax = 50;
const pageSize = 1_000;

/** Reads stored rollouts, for any caller. */
@Injectable()
export class RolloutRows {
  /** The active rollouts of all environments. An entry that this version cannot read is undefined. */
  readonly active$: Observable<StateView<RolloutRow | undefined>>;

  constructor(private readonly client: StoreClient) {
    const codec = { decode: (value: Uint8Array) => decodeRollout(new TextDecoder().decode(value)) };
    this.active$ = client.watch.state(activeRoot, { codec });
  }

  /** An active or ended rollout. A rollout moves only from the first key to the second, so this order misses none. */
  async get(name: Pick<RolloutRow, 'env' | 'id'>): Promise<StoredRollout | undefined> {
    const entry = (await this.client.kv.get(activeKey(name))) ?? (await this.client.kv.get(endedKey(name)));
    const row = entry === null ? undefined : decodeRollout(entry.text);
    return row && entry !== null ? { row, revision: entry.modRevision } : undefined;
  }

  /**
   * The matching rollouts of an environment: the active ones, then the latest ended ones; each newest first.
   * The limit applies after the filter, so that other teams' rollouts cannot displace the caller's.
   */
  async list(env: string, matches: (row: RolloutRow) => boolean): Promise<readonly RolloutRow[]> {
    const { kv } = this.client;
    const matching = (entries: readonly Entry[]): RolloutRow[] =>
      entries.flatMap(({ text }) => decodeRollout(text) ?? []).filter(matches);
    const { entries, revision } = await kv.range(activeKey({ env, id: '' }), { prefix: true });
    const options = { sort: { by: 'key', order: 'descend' }, limit: pageSize, revision } as const;
    const prefix = endedKey({ env, id: '' });
    let page = (await kv.range(prefix, { ...options, prefix: true })).entries;
    const ended = matching(page);
    while (page.length === pageSize && ended.length < endedMax) {
      page = (await kv.range(prefix, { ...options, rangeEnd: page.at(-1)!.key })).entries;
      ended.push(...matching(page));
    }
    return [...newestFirst(matching(entries)), ...newestFirst(ended).slice(0, endedMax)];
  }
}

/** Ids order rollouts only to the second. */
function newestFirst(rows: RolloutRow[]): readonly RolloutRow[] {
  return rows.sort((a, b) => b.startedAt - a.startedAt);
}

/** Fails when a user or a driver has changed or ended the rollout since it was read. */
export function isUnchanged({ row, revision }: StoredRollout): Comparison {
  return compare.modRevision(activeKey(row)).equals(revision);
}
