import { createHash } from 'node:crypto';
import {
  CenterError,
  type PreflightGroup,
  type PromoteRollout,
  type RolloutPlan,
} from '@conclave/center-api';
import { compare, type Comparison, op } from '@conclave/client';
import {
  type Actor,
  bytesOf,
  currentKey,
  type DocumentHead,
  draftKey,
  encodeDraft,
  grayKey,
  type NamespaceId,
  refText,
  rolloutRulePrefix,
  type Row,
  formatRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { envPolicyOf, readStoredPolicy } from '../../catalogue/env-policy-row.js';
import { DeclaredUse } from '../../fleet/declared/declared-use.js';
import { Instances } from '../../fleet/instance/instances.js';
import { readInForce } from '../../pipeline/publishing/in-force.js';
import { type Admission, type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { type AuditWrite } from '../../platform/audit-log/audit-entry.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { EvidenceSources } from '../evidence/evidence-sources.js';
import { withBaselines, withRecentWork } from './canary-work.js';
import { CohortWrites } from './cohort-writes.js';
import { ableToTest, additions, candidatesToProbe, withRestartNeeded } from './cohort.js';
import { fitsTransaction, rowsOf, transactionBytesMax } from './gray-rows.js';
import { KeptChanges } from './kept-changes.js';
import { type Reader, Readers } from './readers.js';
import { auditOfRollout } from './rollout-audit.js';
import {
  frozenPrefix,
  idPrefixAt,
  type RolloutDocument,
  type RolloutProgress,
  type RolloutRow,
} from './rollout-row.js';
import { tasksOf } from './task-history.js';
import { serversFirst } from './tasks.js';
import { unaffectedBuilds } from './unaffected-builds.js';

const pathsMax = 50;

export interface ChangedDraft {
  readonly stored: StoredNamespace;
  readonly document: DocumentToRelease;
}

export interface RolloutRequest {
  readonly env: string;
  readonly drafts: readonly ChangedDraft[];
  readonly plan: Required<RolloutPlan>;
  readonly comment: string;
  readonly by: Actor;
  readonly overrides: PromoteRollout;
  readonly expectErrors: string | undefined;
}

/** Starts rollouts. One transaction moves the drafts out, so that a hotfix does not release them. */
@Injectable()
export class RolloutStarts {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly instances: Instances,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
    private readonly cohorts: CohortWrites,
    private readonly use: DeclaredUse,
    private readonly sources: EvidenceSources,
    private readonly kept: KeptChanges,
  ) {}

  /** @throws CenterError `conflict` (rejects) when one of the namespaces is in a rollout. */
  async checkNoRollout(ids: readonly NamespaceId[]): Promise<void> {
    for (const id of ids) {
      const prefix = grayKey(id, rolloutRulePrefix);
      const [entry] = (await this.client.kv.range(prefix, { prefix: true, keysOnly: true })).entries;
      if (entry === undefined) continue;
      const message = `${refText(id)} is already in rollout ${entry.key.slice(prefix.length)}; nothing was changed; promote or abort that rollout first`;
      throw new CenterError({ code: 'conflict', message });
    }
  }

  /**
   * @param admit runs the release pipeline.
   * @returns undefined (resolves) when something has changed in the meantime.
   * @throws CenterError `invalid` (rejects) when a step would not fit into one transaction.
   */
  async start(
    request: RolloutRequest,
    admit: () => Promise<Admission & { readonly groups: readonly PreflightGroup[] }>,
  ): Promise<RolloutRow | undefined> {
    const documents = request.drafts.map(({ document }) => document);
    const heads = await this.headsOf(documents);
    const planned = await this.kept.addTo(this.rowOf(request, heads), request.drafts);
    const frozen = frozenRows(planned, request.drafts);
    const reports = await this.instances.readers(request.env, planned.documents);
    checkSize(planned, heads, frozen, new Readers(planned).of(reports));
    const { conditions, operations, approval, groups, acknowledged } = await admit();
    // The driver views every app, so `:hidden` would mean nothing to it.
    const preflight = request.overrides.preflight && {
      ...request.overrides.preflight,
      acknowledge: acknowledged,
    };
    const empty = { ...planned, overrides: { ...request.overrides, preflight } };
    const readers = new Readers(empty);
    const progress = {
      ...withRestartNeeded(empty.progress, needingRestart(groups, readers.of(reports))),
      unaffectedBuilds: await this.unaffected(request, empty, readers),
    };
    const policy = envPolicyOf(await readStoredPolicy(this.client, request.env));
    const row: RolloutRow = {
      ...empty,
      approval,
      pausesOnRequests: policy.pauseOnWorseRequests || undefined,
      progress: await this.withFirstCohort({ ...empty, progress }, readers),
      startedAt: this.clock.wall(),
    };
    const compared = [...conditions, ...documents.flatMap(conditionsOf)];
    const writes = [
      ...documents.map(({ id }) => op.delete(draftKey(id))),
      ...operations,
      ...auditsOfStart(row),
    ];
    const others = { rows: frozen, conditions: compared.length, operations: writes.length };
    const revision = await this.writer.commit(compared, [
      ...this.cohorts.operations(row, heads, others),
      ...writes,
    ]);
    return revision === undefined ? undefined : row;
  }

  private async unaffected(
    { env, drafts }: RolloutRequest,
    { documents }: RolloutRow,
    readers: Readers,
  ): Promise<readonly string[] | undefined> {
    const all = await this.instances.readers(env, documents);
    const reports = all.filter((report) => readers.of([report]).some(({ isTargeted }) => isTargeted));
    const changed = drafts.map(({ stored: { current }, document }, at) => {
      const { paths } = documents[at]!;
      const hasSameBases =
        current?.row.extends.map(formatRef).join() === document.extends.map(formatRef).join();
      return [formatRef(document.id), hasSameBases && paths.length < pathsMax ? paths : undefined] as const;
    });
    const uses = await this.use.among(
      env,
      reports.map(({ id }) => id.app),
    );
    return unaffectedBuilds(reports, new Map(changed), uses);
  }

  /** A crashed process would abort the rollout, so its report has to expire before the selection. */
  private async withFirstCohort(row: RolloutRow, readers: Readers): Promise<RolloutProgress> {
    const { env, documents, plan, progress } = row;
    const { history, signs } = this.sources;
    const current = async (): Promise<readonly Reader[]> => {
      const able = ableToTest(readers.of(await this.instances.readers(env, documents)), progress);
      return serversFirst(able, tasksOf(history, row, readers), progress, this.clock.wall());
    };
    const [step, withLeaders] = [plan.steps[0]!, plan.steps.length === 1];
    await signs.outwaitCrashed(env, candidatesToProbe(step, [], await current(), withLeaders));
    const select = (among: readonly Reader[]): Promise<RolloutProgress> => {
      const cohort = additions(step, [], among, { withLeaders });
      return withBaselines(this.sources, row, { ...progress, cohort }, among);
    };
    const alive = await current();
    const selected = await select(alive);
    const ranked = await withRecentWork(this.sources, env, selected, alive);
    return ranked === undefined ? selected : select(ranked);
  }

  private async headsOf(documents: readonly DocumentToRelease[]): Promise<readonly DocumentHead[]> {
    const ids = documents.map(({ id }) => id);
    const inForce = await readInForce(this.client, ids);
    return documents.map(({ format, content, extends: bases }, at) => {
      const { current, lastNumber } = inForce[at]!;
      const release =
        (current !== undefined && current.release > lastNumber ? current.release : lastNumber) + 1n;
      const sha256 = createHash('sha256').update(content).digest('hex');
      return {
        release,
        sha256,
        format,
        extends: bases,
        group: ids.length > 1 ? ids : [],
        content,
        spreadMs: 0,
      };
    });
  }

  private rowOf({ drafts, ...about }: RolloutRequest, heads: readonly DocumentHead[]): RolloutRow {
    const startedAt = this.clock.wall();
    return {
      ...about,
      id: idPrefixAt(startedAt) + this.random.bytes(3).toString('hex'),
      documents: drafts.map((draft, at) => documentOf(draft, heads[at]!)),
      startedAt,
      progress: { step: 0, cohort: [], bakedMs: 0, replacements: 0 },
    };
  }
}

function auditsOfStart(row: RolloutRow): readonly AuditWrite[] {
  const { by, startedAt, expectErrors: comment } = row;
  const started = auditOfRollout(row, { action: 'rollout-started' }, by, startedAt);
  if (comment === undefined) return [started];
  return [started, auditOfRollout(row, { action: 'errors-expected', comment }, by, startedAt)];
}

function needingRestart(groups: readonly PreflightGroup[], readers: readonly Reader[]): readonly Reader[] {
  return groups
    .filter(({ restartKeys }) => restartKeys !== undefined)
    .flatMap(({ app, checkedBy }) =>
      readers.filter((each) => each.app === app && checkedBy.includes(each.instance)),
    );
}

function documentOf(
  { stored: { current }, document }: ChangedDraft,
  { release, sha256 }: DocumentHead,
): RolloutDocument {
  const before = current && { format: current.row.format, content: current.content };
  const paths = changedValues(before, document).map(({ path }) => path);
  const { app, namespace } = document.id;
  const seenCurrent = String(document.seenCurrent);
  return { app, namespace, seenCurrent, release: String(release), sha256, paths: paths.slice(0, pathsMax) };
}

function frozenRows(row: RolloutRow, drafts: readonly ChangedDraft[]): readonly Row[] {
  return drafts.map(({ stored: { current, draft }, document }, at) => {
    const { format, content, extends: bases, changes = new Map() } = document;
    const basedOn = current?.row.release ?? 0n;
    const value = encodeDraft({
      ...draft!.row,
      basedOn,
      format,
      content,
      extends: bases,
      changes,
      aborted: undefined,
    });
    return { key: frozenPrefix(row) + at, value };
  });
}

function conditionsOf({ id, seenCurrent, draft }: DocumentToRelease): readonly Comparison[] {
  return [
    compare.modRevision(currentKey(id)).equals(seenCurrent),
    compare.modRevision(draftKey(id)).equals(draft?.seen ?? 0n),
    compare.modRevision(grayKey(id, rolloutRulePrefix), { prefix: true }).lessThan(1n),
  ];
}

/** The frozen drafts are written only at the start, so counting them for the largest step leaves room for growth. */
function checkSize(
  row: RolloutRow,
  heads: readonly DocumentHead[],
  frozen: readonly Row[],
  readers: readonly Reader[],
): void {
  const cohort = row.plan.steps
    .map((step) => additions(step, [], readers))
    .sort((a, b) => b.length - a.length)[0]!;
  const rows = [...rowsOf({ ...row, progress: { ...row.progress, cohort } }, heads), ...frozen];
  if (fitsTransaction(rows)) return;
  const message =
    `this rollout needs ${bytesOf(rows)} bytes in one transaction for ${cohort.length} instances, and the limit is ${transactionBytesMax}; ` +
    'nothing was changed; roll out fewer namespaces, end with a smaller step, or release without a rollout';
  throw new CenterError({ code: 'invalid', message });
}
