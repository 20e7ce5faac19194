import { hasRemainingBake, type Rollout } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { problemOf } from '../../editing/draft/shown-namespace.js';
import { Instances } from '../../fleet/instance/instances.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { ApprovalGate } from '../../pipeline/protection/approval-gate.js';
import { Principal } from '../../platform/access/principal.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { KeptChanges } from './kept-changes.js';
import { Readers } from './readers.js';
import { type RolloutRow } from './rollout-row.js';
import { remainingView, requestsView, rolloutView } from './rollout-view.js';

type ShownDocument = Rollout['documents'][number];

/** Reads what a response shows of a rollout, in addition to its row. */
@Injectable()
export class RolloutViews {
  constructor(
    private readonly client: StoreClient,
    private readonly instances: Instances,
    private readonly frozen: FrozenDrafts,
    private readonly changes: Changes,
    private readonly kept: KeptChanges,
    private readonly publics: PublicNamespaces,
    private readonly gate: ApprovalGate,
  ) {}

  /** For lists, which leave out the values. */
  async summary(principal: Principal, row: RolloutRow): Promise<Rollout> {
    const reports = row.end === undefined ? await this.instances.readers(row.env, row.documents) : [];
    const publics = await this.publics.read();
    return rolloutView(principal, row, publics, new Readers(row).of(reports), await this.frozen.shown(row));
  }

  /** An active rollout also shows its values, because no draft and no release has them. */
  async detail(principal: Principal, row: RolloutRow): Promise<Rollout> {
    const requests = requestsView(principal, row);
    const summary = { ...(await this.summary(principal, row)), ...(requests && { requests }) };
    if (summary.state === 'aborted') {
      const remaining = remainingView(principal, row, await this.instances.readers(row.env, row.documents));
      const documents = summary.documents.map((each) => this.afterAbort(row, each));
      return { ...summary, documents: await Promise.all(documents), ...(remaining && { remaining }) };
    }
    const content = row.end === undefined ? await this.frozen.documents(row) : undefined;
    if (content === undefined) return summary;
    const documents = summary.documents.map(async (shown) => {
      const document = content.find(({ id }) => includesRef([id], shown))!;
      const stored = await readNamespace(this.client, document.id, { includesDeleted: true });
      return { ...shown, ...(await this.changes.ofDocument(currentVersion(stored), document)) };
    });
    const isReserved =
      hasRemainingBake(summary) && !(await this.gate.mayExceedPlan(principal, row.env, row.approval));
    return {
      ...summary,
      ...(isReserved && { cannotPromote: 'not-approver' }),
      documents: await Promise.all(documents),
      effective: await this.changes.ofProposal(principal, row.env, content),
    };
  }

  /** The draft takes precedence over the kept changes, because it also has those that were too large to keep. */
  private async afterAbort(row: RolloutRow, shown: ShownDocument): Promise<ShownDocument> {
    const { app, namespace, paths, frozen } = shown;
    if (frozen !== undefined) return shown;
    const stored = await readNamespace(
      this.client,
      { env: row.env, app, namespace },
      { includesDeleted: true },
    );
    const { changes: returned = [], notInDraft = [] } = await this.inDraft(row, paths, stored);
    const known = [...returned, ...(await this.kept.shown(row, stored))];
    const changes = paths.flatMap((path) => known.find((change) => change.path === path) ?? []);
    return { ...shown, ...(changes.length > 0 && { changes }), ...(notInDraft.length > 0 && { notInDraft }) };
  }

  /** The release or rollback that aborts a rollout takes precedence at its own paths, so nothing may have returned. */
  private async inDraft(
    { startedAt }: RolloutRow,
    paths: readonly string[],
    stored: StoredNamespace,
  ): Promise<Pick<ShownDocument, 'changes' | 'notInDraft'>> {
    const { id } = stored;
    const draft = stored.draft?.row;
    // A draft with a syntax error has no values to compare.
    if (draft !== undefined && problemOf(draft) !== undefined) return {};
    const drafted =
      draft && (await this.changes.ofDocument(currentVersion(stored), { ...draft, id })).changes;
    const notInDraft = paths.filter((path) => drafted?.some((change) => change.path === path) !== true);
    // A value that was set after the start is not the rollout's.
    const changes =
      drafted?.filter(({ path, at = Infinity }) => paths.includes(path) && at <= startedAt) ?? [];
    return { changes, notInDraft };
  }
}
