import { type TimelineRelease, type TimelineRollout, type TimelineRow } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { type Principal } from '../../platform/access/principal.js';
import { timeMax } from '../../platform/dto/query-fields.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { type RolloutDocument, type RolloutRow } from '../rollout/rollout-row.js';
import { RolloutRows } from '../rollout/rollout-rows.js';
import { canView } from '../rollout/rollout-view.js';
import { RolloutViews } from '../rollout/rollout-views.js';
import { rowId } from './row-ids.js';

/** The rollouts of a timeline. */
@Injectable()
export class TimelineRollouts {
  constructor(
    private readonly rows: RolloutRows,
    private readonly views: RolloutViews,
    private readonly publics: PublicNamespaces,
  ) {}

  /** A completed rollout joins the row of its release. An active or aborted one gets a row of its own. */
  async addTo(
    principal: Principal,
    { env, app }: { readonly env: string; readonly app?: string },
    history: ConfigHistory,
    releases: readonly TimelineRelease[],
  ): Promise<readonly TimelineRow[]> {
    const publics = await this.publics.read();
    const isOwn = (ref: RolloutDocument): boolean =>
      app === undefined ? principal.may('viewer', { ...ref, env }) : ref.app === app;
    const documentsOf = ({ documents, end }: RolloutRow): readonly RolloutDocument[] =>
      documents.filter(
        (ref) =>
          (isOwn(ref) || history.isUsedAt(ref, end?.at ?? timeMax)) &&
          canViewReleased(principal, { ...ref, env }, publics.has(formatRef(ref))),
      );
    const found = await this.rows.list(env, (row) => documentsOf(row).length > 0);
    const completed = found.filter((row) => row.end?.state === 'promoted' && canView(principal, row));
    const others = found.filter(({ end }) => end?.state !== 'promoted');
    return [
      ...releases.map((release) => withRollout(release, completed)),
      ...(await Promise.all(others.map((row) => this.rowOf(principal, row, documentsOf(row))))),
    ];
  }

  private async rowOf(
    principal: Principal,
    row: RolloutRow,
    documents: readonly RolloutDocument[],
  ): Promise<TimelineRollout> {
    const { id, env, startedAt, end } = row;
    const at = end?.at ?? startedAt;
    return {
      kind: 'rollout',
      id: rowId(at, `b-${id}`),
      at,
      documents: documents.map(({ app, namespace, paths }) => ({
        app,
        namespace,
        paths: principal.may('viewer', { env, app, namespace }) ? paths : [],
      })),
      startedAt,
      ...(end && { endedAt: end.at }),
      ...(canView(principal, row) && { rollout: await this.views.summary(principal, row) }),
    };
  }
}

function withRollout(row: TimelineRelease, completed: readonly RolloutRow[]): TimelineRelease {
  const isReleased = (document: RolloutDocument): boolean =>
    row.releases.some((each) => each.release === document.release && includesRef([each], document));
  const rollout = completed.find(({ documents }) => documents.some(isReleased));
  return rollout === undefined ? row : { ...row, rollout: { id: rollout.id, startedAt: rollout.startedAt } };
}
