import {
  CenterError,
  type FailureReason,
  type RolloutReason,
  type RolloutReasonCode,
} from '@conclave/center-api';
import { compare, type Comparison, type Entry, op } from '@conclave/client';
import { currentKey, decodeGray } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Promotion } from '../../pipeline/publishing/candidate.js';
import { ReleaseRefusedError } from '../../pipeline/publishing/release-request.js';
import { Principal } from '../../platform/access/principal.js';
import { centerActor } from '../../platform/audit-log/audit-entry.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { CohortWrites } from './cohort-writes.js';
import { type Decision } from './decision.js';
import { addressesOf, fitsTransaction, rowsOf } from './gray-rows.js';
import { auditOfRollout } from './rollout-audit.js';
import { RolloutEndings } from './rollout-endings.js';
import {
  activeKey,
  encodeRollout,
  grayKeysOf,
  namespacesOf,
  type RolloutProgress,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';
import { isUnchanged } from './rollout-rows.js';

const pauseCodes: Readonly<Partial<Record<FailureReason, RolloutReasonCode>>> = {
  'preflight-rejected': 'preflight-failed',
  'preflight-unacknowledged': 'preflight-failed',
  'missing-keys': 'missing-keys',
};

/** Writes a driver's decisions. Every transaction is fenced, and resolves to false when it was based on old rows. */
@Injectable()
export class RolloutSteps {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly endings: RolloutEndings,
    private readonly cohorts: CohortWrites,
  ) {}

  apply(
    stored: StoredRollout,
    decision: Decision,
    fence: readonly Comparison[],
    bakedWith: Promotion['bakedWith'],
  ): Promise<boolean> {
    switch (decision.kind) {
      case 'abort':
        return this.endings.abort(stored, decision.reason, centerActor, fence);
      case 'promote':
        return this.promote(stored, fence, bakedWith);
      case 'continue':
        return this.save(stored, decision.progress, fence);
    }
  }

  /** The gray rows, or undefined when a release has deleted one or replaced its base. Any center may have done so. */
  async intactGray(row: RolloutRow): Promise<readonly Entry[] | undefined> {
    const { results } = await this.client.kv
      .txn()
      .if(...sameCurrent(row))
      .do(...grayKeysOf(row).map((key) => op.get(key)))
      .commit();
    const entries = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
    return entries.length === row.documents.length ? entries : undefined;
  }

  private async promote(
    stored: StoredRollout,
    fence: readonly Comparison[],
    bakedWith: Promotion['bakedWith'],
  ): Promise<boolean> {
    // The author was authorized at the start, and the history names them.
    const { grants } = Principal.anybody;
    const caller = new Principal(stored.row.by.name, grants, true, stored.row.by);
    try {
      return await this.endings.promote(stored, caller, centerActor, { fence, bakedWith });
    } catch (error) {
      const isRejected = error instanceof CenterError || error instanceof ReleaseRefusedError;
      if (!isRejected || isStoreError(error)) throw error;
      // The message is not stored, because it can name namespaces that the rollout's viewers cannot view.
      const code =
        error instanceof CenterError && error.reason !== undefined ? pauseCodes[error.reason] : undefined;
      return this.pause(stored, { code: code ?? 'promotion-failed' }, fence);
    }
  }

  private pause(stored: StoredRollout, pause: RolloutReason, fence: readonly Comparison[]): Promise<boolean> {
    return this.save(stored, { ...stored.row.progress, pause, isConfirming: undefined }, fence);
  }

  private async save(
    stored: StoredRollout,
    progress: RolloutProgress,
    fence: readonly Comparison[],
  ): Promise<boolean> {
    const before = stored.row.progress;
    const row = { ...stored.row, progress };
    const conditions = [...fence, isUnchanged(stored)];
    let operations: Write[] = [op.put(activeKey(row), encodeRollout(row))];
    if (addressesOf(before.cohort) !== addressesOf(progress.cohort)) {
      const gray = await this.intactGray(row);
      if (gray === undefined) return false;
      const heads = gray.map(({ text, key }) => decodeGray(text, key));
      if (!fitsTransaction(rowsOf(row, heads))) return this.pause(stored, { code: 'too-large' }, fence);
      // A step must not bring back the rows that a hotfix has just deleted.
      conditions.push(
        ...sameCurrent(row),
        ...gray.map(({ key, modRevision }) => compare.modRevision(key).equals(modRevision)),
      );
      operations = [
        ...this.cohorts.operations(row, heads, { rows: [], conditions: conditions.length, operations: 1 }),
      ];
    }
    if (progress.pause !== undefined && progress.pause.code !== before.pause?.code) {
      const change = { action: 'rollout-paused', reason: progress.pause.code } as const;
      operations.push(auditOfRollout(row, change, centerActor));
    }
    return (await this.writer.commit(conditions, operations)) !== undefined;
  }
}

function sameCurrent(row: RolloutRow): readonly Comparison[] {
  return namespacesOf(row).map((id, at) =>
    compare.modRevision(currentKey(id)).equals(BigInt(row.documents[at]!.seenCurrent)),
  );
}
