import {
  type Timeline,
  type TimelineQuery,
  type TimelineRelease,
  type TimelineRow,
} from '@conclave/center-api';
import { currentKey, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { borrowedNamespaces } from '../../activity/history/borrowed-namespaces.js';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { FleetEvents } from '../../fleet/journal/fleet-events.js';
import { JobEvents } from '../../fleet/scheduled-jobs/job-events.js';
import { type Principal } from '../../platform/access/principal.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ApprovalService } from '../approval/approval.service.js';
import { ReleaseRows } from './release-rows.js';
import { type IdRange, idRangeOf, rowId, rowsIn } from './row-ids.js';
import { TimelineRollouts } from './timeline-rollouts.js';

const pageDefault = 20;
/** Limits for the Overview's inherited changes. */
const inheritingMax = 50;
const inheritedMax = 10;

/** What has happened to an app: its effective changes, rollouts, requests, builds and health. */
@Injectable()
export class TimelineService {
  constructor(
    private readonly catalogue: Catalogue,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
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
      this.events({ env, app }, range, limit),
      this.jobEvents({ env, app }),
    ]);
    const rows = rowsIn(parts.flat(), range);
    const retainedSince = completeSince(history);
    return {
      rows: rows.slice(0, limit),
      hasMore: rows.length > limit,
      ...(retainedSince > since && { retainedSince }),
    };
  }

  /** The audit log shows a release only to the viewers of its namespace. These are the others that concern the caller. */
  async inherited(principal: Principal, env: string): Promise<readonly TimelineRelease[]> {
    principal.checkAnyRole();
    if (principal.may('viewer', { env, app: '*', namespace: '*' })) return [];
    const isOwn = (id: NamespaceRef): boolean => principal.may('viewer', { ...id, env });
    const [{ entries }, deletions] = await Promise.all([this.rows.view('config'), this.tombstones.read()]);
    const lastRelease = (refs: readonly NamespaceRef[]): number =>
      Math.max(
        0,
        ...refs.map((ref) =>
          isOwn(ref) ? 0 : Number(entries.get(currentKey({ ...ref, env }))?.modRevision ?? 0n),
        ),
      );
    const inheriting = ofKind(await this.rows.read('config'), 'current')
      .filter(({ key: { id } }) => id.env === env && isOwn(id) && !deletions.hides(id))
      .map(({ key, row }) => ({ id: key.id, last: lastRelease(row.extends) }));
    const borrowed = borrowedNamespaces(await this.instances.list(principal, env));
    const subjects = [...inheriting, ...borrowed.map((id) => ({ id, last: lastRelease([id]) }))]
      .filter(({ last }) => last > 0)
      .sort((a, b) => b.last - a.last)
      .slice(0, inheritingMax)
      .map(({ id }) => id);
    const history = await this.histories.of(principal, env, subjects);
    return this.releases.list(principal, history, {
      range: idRangeOf({}),
      limit: inheritedMax,
      isOwn,
      onlyInherited: true,
    });
  }

  private async requests(principal: Principal, { env, app }: AppId): Promise<readonly TimelineRow[]> {
    return (await this.approvals.unused(principal, env, app)).map((request) => {
      const { at } = request.requested;
      return { kind: 'request', id: rowId(at, `a-${request.id}`), at, request };
    });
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
    // The events of the cursor's own millisecond can be on either page, so they need extra room.
    const query = {
      since: parseInt(range.from, 10),
      until: parseInt(range.before, 10) + 1,
      limit: limit + pageDefault,
    };
    return (await this.fleet.list(env, app, query)).map(({ id, ...event }) => ({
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
