import { ConfigModelError, decodeShard, type InstanceId, shardKey } from '@conclave/config-model';
import { type Entry, type Revision } from '../../base/entry.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type Kv } from '../../kv/kv.js';
import { type ShardedRule } from './release-choice.js';

/** More than the steps that one instance can have in progress at a time. */
const resultsMax = 64;

/**
 * Finds out whether a step of a rollout selects this instance. All namespaces of the step share one result, so that
 * the instance runs all of them or none.
 */
export class CohortLookup {
  private readonly results = new Map<string, Promise<boolean>>();

  constructor(
    private readonly kv: Kv,
    private readonly instance: InstanceId,
  ) {}

  /**
   * @param revision one at which the rule existed.
   * @throws ConclaveError (rejects) when the store is not reached. The next call reads again.
   */
  isSelected(rule: ShardedRule, revision: Revision): Promise<boolean> {
    const { results } = this;
    const step = `${rule.rollout} ${rule.row.modRevision}`;
    const known = results.get(step);
    if (known !== undefined) return known;
    const result = this.lookUp(rule, revision);
    result.catch(() => results.delete(step));
    results.set(step, result);
    for (const oldest of [...results.keys()].slice(0, -resultsMax)) results.delete(oldest);
    return result;
  }

  private async lookUp({ rollout, shards, row }: ShardedRule, revision: Revision): Promise<boolean> {
    try {
      const shard = await this.read(shardKey(rollout, shards, this.instance), revision);
      if (shard === null || shard.modRevision < row.modRevision) return false;
      return decodeShard(shard.text).includes(this.instance.instance);
    } catch (error) {
      // A retry would block later releases. If this instance is a canary, the rollout aborts at its deadline.
      if (error instanceof ConfigModelError || asConclaveError(error).reason === 'PermissionDenied')
        return false;
      throw error;
    }
  }

  /** A later step or a promotion may have replaced the shard, and the instance has not received that yet. */
  private async read(key: string, revision: Revision): Promise<Entry | null> {
    try {
      return await this.kv.get(key, { revision });
    } catch (error) {
      const { code } = asConclaveError(error);
      if (code !== 'compacted' && code !== 'future-revision') throw error;
      return this.kv.get(key);
    }
  }
}
