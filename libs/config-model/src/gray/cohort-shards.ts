import { centerPrefix } from '../keyspace/check-keys.js';
import { type InstanceId } from '../keyspace/keys.js';
import { decodeSegment, encodeSegment } from '../keyspace/names.js';
import { RowReader, rowVersion } from '../rows/row-reader.js';
import { bucketOf } from './bucket.js';

/** Reported by an instance that looks itself up in the shards of a cohort. */
export const shardsCapability = 'cohort-shards';

/**
 * Marks a gray rule that also selects the instances in a rollout's shards. Every reader of a namespace receives the
 * rule, but each reads only one shard.
 *
 * Invariant: the shards are written in the rule's transaction. An older one belongs to an earlier step.
 */
export interface ShardedCohort {
  /** The number of shards per app. Empty ones are not written. */
  readonly shards: number;
  /** The number of canaries, including those that the rule lists. */
  readonly size: number;
}

/** The shards of one app in one rollout. */
export interface ShardSet {
  readonly env: string;
  readonly app: string;
  readonly rollout: string;
}

/** Every token of the app can read this prefix. */
export function shardsPrefix({ env, app, rollout }: ShardSet): string {
  return `${centerPrefix(env, app)}cohorts/${encodeSegment(rollout)}/`;
}

/** The key of the shard that lists this instance if it is a canary. */
export function shardKey(rollout: string, shards: number, { env, app, instance }: InstanceId): string {
  return `${shardsPrefix({ env, app, rollout })}${bucketOf('cohort', instance) % shards}`;
}

/** Undefined for any other key. */
export function parseShardKey(key: string): ({ readonly kind: 'shard' } & ShardSet) | undefined {
  const found = /^\/conclave\/config\/([^/]+)\/([^/]+)\/_center\/cohorts\/([^/]+)\/\d+$/.exec(key);
  if (found === null) return undefined;
  const [env = '', app = '', rollout = ''] = found.slice(1).map((segment) => decodeSegment(segment));
  return { kind: 'shard', env, app, rollout };
}

export function encodeShard(instances: readonly string[]): string {
  return JSON.stringify({ version: rowVersion, instances });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeShard(text: string): readonly string[] {
  return RowReader.open(text, "a shard of a rollout's cohort").strings('instances');
}
