import { blamedDocuments, CenterError, isFailedVerdict, type NoRollbackReason } from '@conclave/center-api';
import { compare, type Comparison, op } from '@conclave/client';
import {
  ConfigModelError,
  formatRef,
  type NamespaceId,
  parseRef,
  type ReleaseRow,
} from '@conclave/config-model';
import { Inject, Injectable } from '@nestjs/common';
import { readRestores } from '../../activity/history/restores.js';
import { observedFailureWrites } from '../../fleet/journal/release-failures.js';
import {
  decodeVerdictRow,
  encodeFollowUp,
  encodeRestartWatch,
  encodeVerdictRow,
  numbersOf,
  openVerdictRoot,
  type StoredDocument,
  type StoredVerdict,
  verdictPath,
  verdictRoot,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { type NamedRelease, VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { isReturn } from '../../pipeline/changes/undone-releases.js';
import { defaultHistory, firstKeptRelease } from '../../pipeline/publishing/kept-history.js';
import {
  type CommitPart,
  ReleaseConflictError,
  ReleaseRefusedError,
} from '../../pipeline/publishing/release-request.js';
import { Principal } from '../../platform/access/principal.js';
import { audited, centerActor } from '../../platform/audit-log/audit-entry.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { ContentionError, isStoreError } from '../../platform/store/store-errors.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { RollbackService } from '../direct/rollback.service.js';
import { withFindings } from '../evidence/stored-evidence.js';
import { type Decision } from './decision.js';
import { type Addition } from './follow-up.js';
import { failedWork } from './release-work.js';

type Fence = readonly Comparison[];

interface EarlierVerdicts {
  readonly previous: readonly VerdictRow[];
  /** Those of `previous` that are not of a rollback or a restore. */
  readonly previousChanges: readonly VerdictRow[];
  readonly undone: readonly VerdictRow[];
}

/**
 * Writes verdicts.
 *
 * Invariant: a verdict, its audit entry and its rollback are one transaction, which deletes the open row or turns it
 * into a follow-up. So each happens once.
 */
@Injectable()
export class VerdictWrites {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly verdicts: VerdictRows,
    private readonly rollbacks: RollbackService,
    private readonly clock: CenterClock,
    @Inject(centerOptionsToken) private readonly options: CenterOptions,
  ) {}

  async checkpoint(stored: StoredVerdict, row: VerdictRow, fence: Fence): Promise<void> {
    const text = encodeVerdictRow({ ...row, revision: String(stored.createRevision) });
    await this.writer.commit([...fence, isUnchanged(stored)], [op.put(openKey(row), text)]);
  }

  /** The reports in a backup say nothing about today's instances. @returns true (resolves) after a restore. */
  async endIfRestored(stored: StoredVerdict, fence: Fence): Promise<boolean> {
    if (!(await readRestores(this.client)).some(({ revision }) => revision > stored.createRevision))
      return false;
    await this.end(stored, { ...stored.row, state: 'superseded', notRolledBack: 'history-lost' }, fence);
    return true;
  }

  /** @returns false (resolves) when another write came first. */
  async conclude(
    stored: StoredVerdict,
    { row, toRollBack, needsFollowUp }: Decision,
    fence: Fence,
  ): Promise<boolean> {
    if (toRollBack.length === 0) return this.end(stored, row, fence, needsFollowUp);
    if (await this.endIfRestored(stored, fence)) return false;
    const earlier = await this.earlierVerdicts(row);
    const hasFailed = hasPreviousFailed(row, earlier);
    if (row.policy.rollBack === 'default' && hasFailed)
      return this.end(stored, { ...row, notRolledBack: 'previous-failed' }, fence);
    const isUnproven = hasFailed || earlier.previous.some(isInDoubt) || undefined;
    // Any failed namespace that is still current rolls back the whole group.
    for (const document of toRollBack) {
      const result = await this.rollBack(stored, row, document, fence, isUnproven).catch(obstacleOf);
      if (typeof result === 'boolean') return result;
      if (result !== 'superseded') return this.end(stored, { ...row, notRolledBack: result }, fence);
    }
    return this.end(stored, { ...row, notRolledBack: 'superseded' }, fence);
  }

  /**
   * Adds to a concluded verdict what has been seen since. Without a failure, its restart watch begins or continues.
   *
   * @returns false (resolves) when another write came first.
   */
  async endFollowUp(stored: StoredVerdict, addition: Addition, fence: Fence): Promise<boolean> {
    const { env } = stored.row;
    const { laterFailure, recovery, warnings = [], restartWatch = stored.row.restartWatch } = addition;
    const next = { ...stored.row, restartWatch: laterFailure === undefined ? restartWatch : undefined };
    const key = verdictRoot + verdictPath(env, numbersOf(stored.row));
    const parts: CommitPart[] = [
      { conditions: [...fence, isUnchanged(stored)], operations: [afterFollowUp(next)] },
    ];
    const entry = (laterFailure ?? recovery ?? warnings[0]) && (await this.client.kv.get(key));
    const concluded = entry && decodeVerdictRow(entry.text);
    if (entry && concluded) {
      parts.push({
        conditions: [compare.modRevision(key).equals(entry.modRevision)],
        operations: [op.put(key, encodeVerdictRow(withAddition(concluded, addition)))],
      });
      const harmful = stored.row.documents.filter((each) =>
        laterFailure?.namespaces.includes(formatRef(each)),
      );
      parts.push(await this.failureMarks(env, harmful));
    }
    return this.commit(parts);
  }

  private failureMarks(env: string, blamed: readonly StoredDocument[]): Promise<CommitPart> {
    return observedFailureWrites(this.client, env, blamed, Math.floor(this.clock.wall()));
  }

  private async commit(parts: readonly CommitPart[]): Promise<boolean> {
    const conditions = parts.flatMap((part) => part.conditions);
    const operations = parts.flatMap((part) => part.operations);
    return (await this.writer.commit(conditions, operations)) !== undefined;
  }

  private async rollBack(
    stored: StoredVerdict,
    row: VerdictRow,
    failed: StoredDocument,
    fence: Fence,
    isUnproven: true | undefined,
  ): Promise<true | NoRollbackReason> {
    const { env, by } = row;
    const { app, namespace, release: seenRelease } = failed;
    // The releaser was authorized for these namespaces, and the approval gate treats this as their first undo.
    const caller = new Principal(by.name, Principal.anybody.grants, true, by);
    const comment = `automatic rollback: ${causeOf(failed)} the release`;
    const request = { env, app, namespace, seenRelease, comment, skipFirstReleases: true };
    const { revision } = await this.rollbacks.rollback(caller, request, (numbers, left) => {
      const documents = [...numbers].map(([name, number]) => ({
        ...parseRef(name),
        release: String(number),
      }));
      const recovery = failedWork(row).length > 0 ? 'pending' : undefined;
      const rollback = { documents, ...left, isUnproven };
      return this.closing(stored, { ...row, rollback, recovery }, fence, recovery !== undefined);
    });
    return revision === undefined ? 'first-release' : true;
  }

  /**
   * @returns (resolves) the verdicts of the releases that this one has replaced, and those of the releases that they
   * have rolled back.
   */
  private async earlierVerdicts({ env, documents }: VerdictRow): Promise<EarlierVerdicts> {
    const previous = await this.releasesOf(
      documents.map(({ app, namespace, previous: number }) => [{ env, app, namespace }, BigInt(number)]),
    );
    const undone = await this.releasesOf(
      previous.flatMap(({ id, head }) => (head.restores === undefined ? [] : [[id, head.basedOn] as const])),
    );
    const rowsOf = async (releases: readonly NamedRelease[]): Promise<readonly VerdictRow[]> =>
      (await this.verdicts.of(releases)).flatMap((each) => each?.row ?? []);
    return {
      previous: await rowsOf(previous),
      previousChanges: await rowsOf(previous.filter(({ head }) => !isReturn(head))),
      undone: await rowsOf(undone),
    };
  }

  private async releasesOf(
    numbers: readonly (readonly [NamespaceId, bigint])[],
  ): Promise<readonly { readonly id: NamespaceId; readonly head: ReleaseRow }[]> {
    const releases = numbers.map(async ([id, number]) => {
      const head = await readRelease(this.client, id, number);
      return head === undefined ? [] : { id, head };
    });
    return (await Promise.all(releases)).flat();
  }

  private async end(
    stored: StoredVerdict,
    row: VerdictRow,
    fence: Fence,
    isFollowed = false,
  ): Promise<boolean> {
    const marks = await this.failureMarks(row.env, isFailedVerdict(row.state) ? blamedDocuments(row) : []);
    return this.commit([this.closing(stored, row, fence, isFollowed), marks]);
  }

  private closing(stored: StoredVerdict, row: VerdictRow, fence: Fence, isFollowed: boolean): CommitPart {
    const concluded = { ...row, concludedAt: Math.floor(this.clock.wall()) };
    const followed = { ...concluded, revision: String(stored.createRevision) };
    const { env, state: detail } = row;
    const reason = row.mayBeIntended === true ? 'may-be-intended' : row.notRolledBack;
    const releases = numbersOf(row);
    const keyAt = (change: (number: bigint) => bigint): string =>
      verdictRoot + verdictPath(env, new Map([...releases].map(([name, number]) => [name, change(number)])));
    return {
      conditions: [...fence, isUnchanged(stored)],
      operations: [
        isFollowed ? op.put(openKey(row), encodeFollowUp(followed)) : afterFollowUp(followed),
        op.delete(
          keyAt(() => 0n),
          {
            rangeEnd: keyAt(
              (number) => firstKeptRelease(number, [], this.options.history ?? defaultHistory) || 1n,
            ),
          },
        ),
        op.put(verdictRoot + verdictPath(env, releases), encodeVerdictRow(withoutBaseline(concluded))),
        audited(centerActor, {
          action: 'release-concluded',
          env,
          releases,
          detail,
          ...(reason && { reason }),
        }),
      ],
    };
  }
}

/** Turns the open row into a restart watch, or deletes it if no group is left to watch. */
function afterFollowUp(row: VerdictRow): Write {
  const { restartWatch } = row;
  if (restartWatch === undefined || restartWatch.groups.length === 0) return op.delete(openKey(row));
  return op.put(
    openKey(row),
    encodeRestartWatch({ ...withoutBaseline(row), requests: undefined }, restartWatch),
  );
}

function withAddition(
  concluded: VerdictRow,
  { warnings = [], restartWatch: _, ...added }: Addition,
): VerdictRow {
  const row = { ...concluded, ...added };
  if (warnings.length === 0) return row;
  const { apps = [], findings = [] } = row.requests ?? {};
  return { ...row, requests: { ...row.requests, apps, findings: withFindings(findings, warnings) } };
}

function withoutBaseline({ requests, ...row }: VerdictRow): VerdictRow {
  return {
    ...row,
    earlierDeaths: undefined,
    taskBuilds: undefined,
    silent: undefined,
    restartWatch: undefined,
    requests: requests?.apps && { ...requests, pasts: undefined, changedCalls: undefined },
  };
}

/**
 * An instance that was failing before the previous release too does not count against that. An automatic rollback has no
 * verdict, so that of the release which it has undone has the count. The failed verdict of a manual rollback or a
 * restore does not count either, because the release that it has undone can still crash instances.
 */
function hasPreviousFailed(
  { failedBefore = 0 }: VerdictRow,
  { previous, previousChanges, undone }: EarlierVerdicts,
): boolean {
  const baselines = [
    ...previous,
    ...undone.filter(({ rollback }) => rollback && rollback.isUnproven !== true),
  ];
  return (
    previousChanges.some(isKnownToBeBad) ||
    failedBefore > Math.max(0, ...baselines.map((each) => each.failingBefore ?? 0))
  );
}

/** A failure that may be intended, or that a user has cleared, leaves a release as a target for rollbacks. */
function isKnownToBeBad({ state, notRolledBack, mayBeIntended, cleared }: VerdictRow): boolean {
  return isFailedVerdict(state) && notRolledBack !== 'not-caused' && (mayBeIntended ?? cleared) === undefined;
}

function isInDoubt(row: VerdictRow): boolean {
  return row.state === 'pending' || row.state === 'superseded' || isKnownToBeBad(row);
}

/** False calls for another attempt. A check's message is not kept, because it can name what viewers cannot view. */
function obstacleOf(error: unknown): false | NoRollbackReason {
  if (error instanceof ReleaseConflictError || error instanceof ContentionError) return false;
  const isRejected = [CenterError, ReleaseRefusedError, ConfigModelError].some(
    (kind) => error instanceof kind,
  );
  if (!isRejected || isStoreError(error)) throw error;
  return error instanceof CenterError && error.code === 'conflict' ? 'superseded' : 'rejected';
}

function causeOf({ evidence }: StoredDocument): string {
  const failed = evidence.filter(({ state, cause }) => state === 'failed' && cause !== 'rejected');
  const count = failed.reduce((sum, each) => sum + each.count, 0);
  if (count === 0) return 'too few instances applied';
  const verb = failed.every(({ ageMs }) => ageMs !== undefined) ? 'went missing after' : 'failed with';
  return `${count} ${count === 1 ? 'instance' : 'instances'} ${verb}`;
}

function openKey(row: VerdictRow): string {
  return openVerdictRoot + verdictPath(row.env, numbersOf(row));
}

function isUnchanged({ row, modRevision }: StoredVerdict): Comparison {
  return compare.modRevision(openKey(row)).equals(modRevision);
}
