import { type Comparison, compare, type StateView } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { StoreClient } from '../runtime/runtime.js';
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
const resultsMax = 1_000;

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

  /** The active rollouts of an environment, then the ended ones; each newest first. */
  async list(env: string): Promise<readonly RolloutRow[]> {
    const { kv } = this.client;
    const options = { prefix: true, sort: { by: 'key', order: 'descend' } } as const;
    const active = await kv.range(activeKey({ env, id: '' }), options);
    const ended = await kv.range(endedKey({ env, id: '' }), {
      ...options,
      limit: resultsMax,
      revision: active.revision,
    });
    return [...active.entries, ...ended.entries].flatMap(({ text }) => decodeRollout(text) ?? []);
  }
}

/** Fails when a user or a driver has changed or ended the rollout since it was read. */
export function isUnchanged({ row, revision }: StoredRollout): Comparison {
  return compare.modRevision(activeKey(row)).equals(revision);
}
