import { type RolloutReason } from '@conclave/center-api';
import { type Comparison, op, type Operation } from '@conclave/client';
import { decodeDraft, type DraftRow, formatRef, type Actor } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { type Releaser } from '../../pipeline/publishing/candidate.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { ReleaseConflictError, type ReleaseRequest } from '../../pipeline/publishing/release-request.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { restoreDraft } from './restored-draft.js';
import { auditOfRollout, driverActor } from './rollout-audit.js';
import {
  activeKey,
  encodeRollout,
  endedKey,
  frozenPrefix,
  grayKeysOf,
  idPrefixAt,
  namespacesOf,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';
import { isUnchanged, resultRetentionMs } from './rollout-rows.js';

/** Ends rollouts, each in one transaction. The methods resolve to false when the rollout has changed meanwhile. */
@Injectable()
export class RolloutEndings {
  constructor(
    private readonly client: StoreClient,
    private readonly pipeline: ReleasePipeline,
    private readonly instances: Instances,
    private readonly clock: CenterClock,
  ) {}

  /** Deletes the gray releases and restores the drafts. */
  async abort(
    stored: StoredRollout,
    reason: RolloutReason,
    by: Actor,
    fence: readonly Comparison[] = [],
  ): Promise<boolean> {
    const { row } = stored;
    const frozen = await this.frozenDrafts(row);
    const drafts = await Promise.all(
      namespacesOf(row).flatMap((id, at) => (frozen[at] ? [restoreDraft(this.client, id, frozen[at])] : [])),
    );
    const { succeeded } = await this.client.kv
      .txn()
      .if(...fence, isUnchanged(stored), ...drafts.map(({ condition }) => condition))
      .do(
        ...grayKeysOf(row).map((key) => op.delete(key)),
        ...drafts.map(({ operation }) => operation),
        ...this.closing(row, { state: 'aborted', reason }),
        auditOfRollout(row, { action: 'rollout-aborted', reason: reason.code }, by, this.clock.wall()),
      )
      .commit();
    return succeeded;
  }

  /**
   * Releases the frozen content as `caller`. The release also deletes the gray rows.
   *
   * @param by who decided on the promotion.
   * @throws the errors of the pipeline's checks (rejects).
   */
  async promote(
    stored: StoredRollout,
    caller: Releaser,
    by: Actor,
    fence: readonly Comparison[] = [],
  ): Promise<boolean> {
    const { row } = stored;
    const { env, plan, comment } = row;
    const frozen = await this.frozenDrafts(row);
    if (frozen.includes(undefined)) return false;
    const ids = namespacesOf(row);
    const documents = ids.map((id, at) => {
      const { format, content, extends: bases, changes } = frozen[at]!;
      return {
        id,
        format,
        content,
        extends: bases,
        changes,
        seenCurrent: BigInt(row.documents[at]!.seenCurrent),
      };
    });
    const also: ReleaseRequest['also'] = (numbers) => {
      const released = row.documents.map((each) => ({
        ...each,
        release: String(numbers.get(formatRef(each))),
      }));
      return {
        conditions: [...fence, isUnchanged(stored)],
        operations: [
          ...this.closing({ ...row, documents: released }, { state: 'promoted' }),
          auditOfRollout(row, { action: 'rollout-promoted' }, by, this.clock.wall()),
        ],
      };
    };
    const instances = (await this.instances.takers(env, ids)).length;
    try {
      // The driver promotes without storing the end of the last bake.
      const isBaked = by === driverActor || row.progress.bakedMs >= plan.bakeMs;
      const skipsSteps = row.progress.step < plan.steps.length - 1 || !isBaked;
      const promotion = { approval: row.approval, skipsSteps };
      const proposal = {
        kind: 'promotion',
        caller,
        env,
        documents,
        plan,
        promotion,
        preflight: 'skip',
      } as const;
      await this.pipeline.release(proposal, { comment, instances, also });
      return true;
    } catch (error) {
      if (error instanceof ReleaseConflictError) return false;
      throw error;
    }
  }

  /** One entry per document; undefined after the rollout has ended. */
  private async frozenDrafts(row: RolloutRow): Promise<readonly (DraftRow | undefined)[]> {
    const prefix = frozenPrefix(row);
    const { entries } = await this.client.kv.range(prefix, { prefix: true });
    const texts = row.documents.map((_, at) => entries.find(({ key }) => key === prefix + at)?.text);
    return texts.map((text) => (text === undefined ? undefined : decodeDraft(text)));
  }

  /** Replaces the active row with the result, and deletes expired results. */
  private closing(
    row: RolloutRow,
    end: Pick<NonNullable<RolloutRow['end']>, 'state' | 'reason'>,
  ): readonly Operation[] {
    const { env, progress, startedAt } = row;
    const at = this.clock.wall();
    const result = {
      ...row,
      progress: { ...progress, cohort: [], pause: undefined, hold: undefined },
      end: { ...end, at, selected: progress.cohort.length },
    };
    // A transaction must not delete a key that it writes.
    const expired = idPrefixAt(Math.min(at - resultRetentionMs, startedAt));
    return [
      op.delete(activeKey(row)),
      op.delete(frozenPrefix(row), { prefix: true }),
      op.delete(endedKey({ env, id: '' }), { rangeEnd: endedKey({ env, id: expired }) }),
      op.put(endedKey(row), encodeRollout(result)),
    ];
  }
}
