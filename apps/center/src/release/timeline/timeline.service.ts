import { type AuditAction, type Timeline, type TimelineQuery, type TimelineRow } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { ActivityService } from '../../activity/audit/activity.service.js';
import { borrowedNamespaces } from '../../activity/history/borrowed-namespaces.js';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { FleetEvents } from '../../fleet/journal/fleet-events.js';
import { JobEvents } from '../../fleet/scheduled-jobs/job-events.js';
import { type Principal } from '../../platform/access/principal.js';
import { ApprovalService } from '../approval/approval.service.js';
import { ReleaseRows } from './release-rows.js';
import { type IdRange, idRangeOf, pageDefault, rowId, rowsIn, timeRangeOf } from './row-ids.js';
import { actionRows, requestRow } from './simple-rows.js';
import { TimelineRollouts } from './timeline-rollouts.js';

const listedActions: readonly AuditAction[] = [
  'trial-started',
  'trial-ended',
  'lock-force-released',
  'leader-stepped-down',
  'job-run-requested',
  'job-removed',
];

/** What has happened to an app: its effective changes, rollouts, trials, requests, builds, health and workers. */
@Injectable()
export class TimelineService {
  constructor(
    private readonly catalogue: Catalogue,
    private readonly activity: ActivityService,
    private readonly histories: ConfigHistories,
    private readonly releases: ReleaseRows,
    private readonly rollouts: TimelineRollouts,
    private readonly approvals: ApprovalService,
    private readonly instances: InstanceService,
    private readonly fleet: FleetEvents,
    private readonly jobs: JobEvents,
  ) {}

  async read(principal: Principal, { env, app }: AppId, query: TimelineQuery = {}): Promise<Timeline> {
    principal.check('viewer', [{ env, app }]);
    await this.catalogue.require({ kind: 'env', env }, principal);
    await this.catalogue.require({ kind: 'app', app }, principal);
    const { limit = pageDefault, since = 0 } = query;
    const range = idRangeOf(query);
    const own = (await this.histories.namespacesOf({ env, app })).filter((id) => principal.may('viewer', id));
    const borrowed = borrowedNamespaces(await this.instances.list(principal, env, app));
    const history = await this.histories.of(principal, env, [...own, ...borrowed]);
    const releases = await this.releases.list(principal, history, {
      range,
      limit: limit + 1,
      isOwn: (id) => id.app === app,
    });
    const parts = await Promise.all([
      this.rollouts.addTo(principal, { env, app }, history, releases),
      this.requests(principal, { env, app }),
      ...(query.only === 'releases'
        ? []
        : [
            this.events({ env, app }, range, limit),
            this.jobEvents({ env, app }),
            this.actions(principal, { env, app }, range, limit),
          ]),
    ]);
    const rows = rowsIn(parts.flat(), range);
    const retainedSince = completeSince(history);
    return {
      rows: rows.slice(0, limit),
      hasMore: rows.length > limit,
      ...(retainedSince > since && { retainedSince }),
    };
  }

  private async requests(principal: Principal, { env, app }: AppId): Promise<readonly TimelineRow[]> {
    return (await this.approvals.unused(principal, env, app)).map(requestRow);
  }

  private async actions(
    principal: Principal,
    { env, app }: AppId,
    range: IdRange,
    limit: number,
  ): Promise<readonly TimelineRow[]> {
    const { limit: wanted, ...times } = timeRangeOf(range, limit);
    return actionRows(
      await this.activity.find(principal, env, { ...times, app, actions: listedActions }, wanted),
    );
  }

  private async jobEvents({ env, app }: AppId): Promise<readonly TimelineRow[]> {
    return (await this.jobs.list({ kind: 'app', env, app })).map((event) => ({
      kind: 'jobs',
      id: rowId(event.at, `e-${event.kind}`),
      at: event.at,
      event,
    }));
  }

  private async events({ env, app }: AppId, range: IdRange, limit: number): Promise<readonly TimelineRow[]> {
    return (await this.fleet.list(env, app, timeRangeOf(range, limit))).map(({ id, ...event }) => ({
      kind: 'fleet',
      id: rowId(event.at, `d-${id}`),
      at: event.at,
      event,
    }));
  }
}

/** 0 when no release is missing. A base counts only if it was extended when its retained releases begin. */
function completeSince(history: ConfigHistory): number {
  const times = [...history.chains.values()].map(({ id, completeSince: at }) =>
    at !== undefined && history.isUsedAt(id, at) ? at : 0,
  );
  return Math.max(0, ...times);
}
