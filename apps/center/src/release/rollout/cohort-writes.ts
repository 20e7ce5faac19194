import { compare, op, type Operation, type StateView } from '@conclave/client';
import {
  type DocumentHead,
  encodeShard,
  type Row,
  shardKey,
  type ShardSet,
  shardsPrefix,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { append } from '../../platform/namespace/link-graph.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { comparisonsMax } from '../../platform/store/transaction.js';
import { fitsTransaction, idsOf, rowsOf } from './gray-rows.js';
import { activeKey, type Canary, type RolloutRow } from './rollout-row.js';

/** What a transaction has in addition to a rollout's row and its gray rows. */
interface OtherParts {
  readonly rows: readonly Row[];
  readonly conditions: number;
  readonly operations: number;
}

/** Decides how a step names its canaries: in the gray rule, which every reader receives, or in shards. */
@Injectable()
export class CohortWrites {
  /** The ids per shard. A smaller cohort is listed, which saves each reader a request. */
  shardSize: number = 16;

  constructor(private readonly writer: StoreWriter) {}

  /** Writes the rollout's row first, then its gray rows, `others.rows` and the shards if they fit. */
  operations(row: RolloutRow, heads: readonly DocumentHead[], others: OtherParts): readonly Operation[] {
    return this.sharded(row, heads, others) ?? putsOf([...rowsOf(row, heads), ...others.rows]);
  }

  /** Deletes as many as fit into a transaction, unless one of their rollouts turns out to be active. */
  async remove(sets: readonly ShardSet[]): Promise<void> {
    const batch = sets.slice(0, comparisonsMax);
    await this.writer.commit(
      batch.map(({ env, rollout }) => compare.missing(activeKey({ env, id: rollout }))),
      batch.map((set) => op.delete(shardsPrefix(set), { prefix: true })),
    );
  }

  private sharded(
    row: RolloutRow,
    heads: readonly DocumentHead[],
    others: OtherParts,
  ): readonly Operation[] | undefined {
    const { cohort } = row.progress;
    const capable = cohort.filter(({ readsShards }) => readsShards);
    if (capable.length < this.shardSize) return undefined;
    const count = Math.ceil(largestApp(capable) / this.shardSize);
    const shards = shardRows(row, capable, count);
    const selection = {
      match: { instances: idsOf(cohort.filter(({ readsShards }) => !readsShards)) },
      cohort: { shards: count, size: cohort.length },
    };
    const rows = [...rowsOf(row, heads, selection), ...others.rows];
    // The store limits the sum of a transaction's length and that of any one nested in it.
    const side = Math.ceil(Math.sqrt(shards.length));
    const length = Math.max(others.conditions, others.operations + rows.length + side);
    if (length + side > comparisonsMax || !fitsTransaction([...rows, ...shards])) return undefined;
    const nested = Array.from({ length: Math.ceil(shards.length / side) }, (_, at) =>
      this.writer.nested(putsOf(shards.slice(at * side, (at + 1) * side))),
    );
    return [...putsOf(rows), ...nested];
  }
}

/** The shards whose rollout has ended. */
export function endedShards(config: StateView<LiveRow>, active: StateView<unknown>): readonly ShardSet[] {
  const sets = new Map<string, ShardSet>();
  for (const { value } of config.entries.values()) {
    const { key } = value;
    if (key.kind === 'shard' && !active.entries.has(activeKey({ env: key.env, id: key.rollout })))
      sets.set(shardsPrefix(key), key);
  }
  return [...sets.values()];
}

function largestApp(canaries: readonly Canary[]): number {
  const counts = new Map<string, number>();
  for (const { app } of canaries) counts.set(app, (counts.get(app) ?? 0) + 1);
  return Math.max(...counts.values());
}

function shardRows({ env, id }: RolloutRow, canaries: readonly Canary[], count: number): readonly Row[] {
  const shards = new Map<string, string[]>();
  for (const { app, instance } of canaries)
    append(shards, shardKey(id, count, { env, app, instance }), instance);
  return [...shards].map(([key, instances]) => ({ key, value: encodeShard(instances) }));
}

function putsOf(rows: readonly Row[]): readonly Operation[] {
  return rows.map(({ key, value }) => op.put(key, value));
}
