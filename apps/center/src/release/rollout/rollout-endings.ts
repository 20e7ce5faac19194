import { hasRemainingBake, overridesOf, type PromoteRollout } from '@conclave/center-api';
import { type Comparison, op, type Operation } from '@conclave/client';
import { formatRef, type Actor } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { type Promotion, type Releaser } from '../../pipeline/publishing/candidate.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { ReleaseConflictError, type ReleaseRequest } from '../../pipeline/publishing/release-request.js';
import { centerActor } from '../../platform/audit-log/audit-entry.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { Readers } from './readers.js';
import { auditOfRollout } from './rollout-audit.js';
import {
  activeKey,
  encodeRollout,
  endedKey,
  frozenPrefix,
  grayKeysOf,
  idPrefixAt,
  type RolloutRow,
  type StoredReason,
  type StoredRollout,
} from './rollout-row.js';
import { isUnchanged, resultRetentionMs } from './rollout-rows.js';
import { untestedJobs } from './untested-jobs.js';

interface PromotionOptions extends Pick<Promotion, 'bakedWith'> {
  readonly fence?: readonly Comparison[];
  /** A user's overrides, in addition to those of the start. */
  readonly overrides?: PromoteRollout;
}

/** Ends rollouts. The methods resolve to false when the rollout has changed meanwhile. */
@Injectable()
export class RolloutEndings {
  constructor(
    private readonly frozen: FrozenDrafts,
    private readonly writer: StoreWriter,
    private readonly pipeline: ReleasePipeline,
    private readonly instances: Instances,
    private readonly clock: CenterClock,
  ) {}

  /** The first step of an abort. Its size does not depend on any document, so no draft can prevent it. */
  async abort(
    stored: StoredRollout,
    reason: StoredReason,
    by: Actor,
    fence: readonly Comparison[] = [],
  ): Promise<boolean> {
    const { row } = stored;
    const revision = await this.writer.commit(
      [...fence, isUnchanged(stored)],
      [
        ...grayKeysOf(row).map((key) => op.delete(key)),
        ...this.closing(row, { state: 'aborted', reason }, (await this.frozen.ids(row.env))[0]),
        auditOfRollout(row, { action: 'rollout-aborted', reason: reason.code }, by),
      ],
    );
    return revision !== undefined;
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
    { fence = [], bakedWith, overrides = {} }: PromotionOptions = {},
  ): Promise<boolean> {
    const { row } = stored;
    const { env, plan, comment } = row;
    const documents = await this.frozen.documents(row);
    if (documents === undefined) return false;
    const [oldestFrozen] = await this.frozen.ids(env);
    const reports = await this.instances.readers(env, row.documents);
    const jobs = untestedJobs(row.progress.cohort, new Readers(row).of(reports));
    const isAutomatic = by === centerActor;
    // The driver promotes without storing the end of the last bake.
    const progress = isAutomatic ? { ...row.progress, bakedMs: plan.bakeMs } : row.progress;
    const also: ReleaseRequest['also'] = (numbers) => {
      const released = row.documents.map((each) => ({
        ...each,
        release: String(numbers.get(formatRef(each))),
        // The release has them now.
        changes: undefined,
      }));
      return {
        conditions: [...fence, isUnchanged(stored)],
        operations: [
          ...this.closing(
            { ...row, documents: released, progress },
            { state: 'promoted', ...(!isAutomatic && { by: by.name }), ...(jobs.length > 0 && { jobs }) },
            oldestFrozen,
          ),
          op.delete(frozenPrefix(row), { prefix: true }),
          auditOfRollout(row, { action: 'rollout-promoted' }, by),
        ],
      };
    };
    try {
      const exceedsPlan = hasRemainingBake({ plan, ...progress }) || overridesOf(overrides) !== undefined;
      const promotion = { approval: row.approval, exceedsPlan, bakedWith };
      const checks = combined(row.overrides ?? {}, overrides);
      const proposal = { kind: 'promotion', caller, env, documents, plan, promotion, ...checks } as const;
      await this.pipeline.release(proposal, { comment, instances: reports.length, also });
      return true;
    } catch (error) {
      if (error instanceof ReleaseConflictError) return false;
      throw error;
    }
  }

  /**
   * Replaces the active row with the result, and deletes expired results.
   *
   * @param oldestFrozen results from this ID on are kept, because frozen content is found through its result.
   */
  private closing(
    row: RolloutRow,
    end: Pick<NonNullable<RolloutRow['end']>, 'state' | 'by' | 'reason' | 'jobs'>,
    oldestFrozen: string | undefined,
  ): readonly Operation[] {
    const { env, progress, startedAt } = row;
    const at = this.clock.wall();
    const requests = progress.requests && { ...progress.requests, pasts: undefined };
    const result = {
      ...row,
      progress: { ...progress, cohort: [], pause: undefined, hold: undefined, requests },
      end: { ...end, at, selected: progress.cohort.length },
    };
    // A transaction must not delete a key that it writes.
    const tooOld = idPrefixAt(Math.min(at - resultRetentionMs, startedAt));
    const expired = oldestFrozen !== undefined && oldestFrozen < tooOld ? oldestFrozen : tooOld;
    return [
      op.delete(activeKey(row)),
      op.delete(endedKey({ env, id: '' }), { rangeEnd: endedKey({ env, id: expired }) }),
      op.put(endedKey(row), encodeRollout(result)),
    ];
  }
}

/** Like the start, a promotion is blocked by any rejection that no user has accepted. */
function combined(start: PromoteRollout, now: PromoteRollout): PromoteRollout {
  return {
    allowMissingKeys: now.allowMissingKeys ?? start.allowMissingKeys,
    preflight: {
      block: true,
      override: now.preflight?.override ?? start.preflight?.override,
      acknowledge: [start, now].flatMap(({ preflight }) => preflight?.acknowledge ?? []),
    },
  };
}
