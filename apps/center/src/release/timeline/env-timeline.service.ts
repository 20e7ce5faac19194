import { createHash } from 'node:crypto';
import {
  type ActivityEntry,
  auditActions,
  type FleetEvent,
  type Timeline,
  type TimelineQuery,
  type TimelineRelease,
  type TimelineRow,
} from '@conclave/center-api';
import { currentKey, type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ActivityService } from '../../activity/audit/activity.service.js';
import { borrowedNamespaces } from '../../activity/history/borrowed-namespaces.js';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { type EventRange, FleetEvents } from '../../fleet/journal/fleet-events.js';
import { type Principal } from '../../platform/access/principal.js';
import { timeMax } from '../../platform/dto/query-fields.js';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ApprovalService } from '../approval/approval.service.js';
import { ReleaseRows } from './release-rows.js';
import { type IdRange, idRangeOf, pageDefault, rowId, rowsIn, timeRangeOf } from './row-ids.js';
import { actionRows, requestRow } from './simple-rows.js';
import { TimelineRollouts } from './timeline-rollouts.js';

const inheritingMax = 50;
const inheritedMax = 10;
const releaseActions = ['released', 'rolled-back'];
/** Requests, rollouts, emergency restores and verdicts are part of other rows. */
const listedActions = auditActions.filter(
  (action) => !/^(approval-|rollout-|emergency-restored|release-concluded)/.test(action),
);
const actionsOf = {
  all: listedActions,
  notable: listedActions.filter((action) => !action.startsWith('token-')),
  releases: releaseActions,
} as const;

/**
 * What has happened in all apps of an environment that the caller can view. The audit log selects the namespaces
 * whose releases a page needs, so the cost of reading histories does not grow with the environment.
 */
@Injectable()
export class EnvTimelineService {
  constructor(
    private readonly catalogue: Catalogue,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly activity: ActivityService,
    private readonly histories: ConfigHistories,
    private readonly releases: ReleaseRows,
    private readonly rollouts: TimelineRollouts,
    private readonly approvals: ApprovalService,
    private readonly instances: InstanceService,
    private readonly fleet: FleetEvents,
  ) {}

  async read(principal: Principal, env: string, query: TimelineQuery = {}): Promise<Timeline> {
    principal.checkAnyRole();
    if (!principal.may('viewer', { env })) return { rows: [], hasMore: false };
    await this.catalogue.require({ kind: 'env', env }, principal);
    const { limit = pageDefault, only = 'all' } = query;
    const range = idRangeOf(query);
    const { limit: wanted, since, until } = timeRangeOf(range, limit);
    // With both bounds, the index sorts all entries between them instead of reading the newest.
    const times = { ...(since > 0 && { since }), ...(until <= timeMax && { until }) };
    const [entries, { requests }] = await Promise.all([
      this.activity.find(principal, env, { ...times, actions: actionsOf[only] }, wanted),
      this.approvals.list(principal, env),
    ]);
    // An event that is older than a full page of entries cannot be on the page.
    const eventRange = { since: entries[wanted - 1]?.at ?? since, until, limit: wanted };
    const [changes, events] = await Promise.all([
      this.changes(principal, env, entries, { range, limit: limit + 1 }),
      only === 'releases'
        ? []
        : this.events(principal, env, eventRange, only === 'notable' ? 'build' : undefined),
    ]);
    const unused = requests.filter(({ state }) => state !== 'used').map(requestRow);
    const rows = rowsIn([...changes, ...unused, ...events], range);
    return { rows: rows.slice(0, limit), hasMore: rows.length > limit };
  }

  /** The audit log shows a release only to the viewers of its namespace. These are the others that concern the caller. */
  async inherited(principal: Principal, env: string): Promise<readonly TimelineRelease[]> {
    principal.checkAnyRole();
    const history = await this.histories.of(principal, env, await this.inheriting(principal, env));
    return this.releases.list(principal, history, {
      range: idRangeOf({}),
      limit: inheritedMax,
      isOwn: (id) => principal.may('viewer', id),
      onlyInherited: true,
    });
  }

  /** An entry whose releases are no longer retained becomes an action, so every entry has a row. */
  private async changes(
    principal: Principal,
    env: string,
    entries: readonly ActivityEntry[],
    page: { readonly range: IdRange; readonly limit: number },
  ): Promise<readonly TimelineRow[]> {
    const released = entries.flatMap(({ releases = [] }) => releases);
    const inheriting = await this.inheriting(principal, env);
    const subjects = distinctRefs([...released, ...inheriting]).map(({ app, namespace }) => ({
      env,
      app,
      namespace,
    }));
    const history = await this.histories.of(principal, env, subjects);
    const isOwn = (id: NamespaceId): boolean => principal.may('viewer', id);
    const releases = await this.releases.list(principal, history, {
      ...page,
      isOwn,
      // Otherwise, a row would depend on which other namespaces its page has.
      shows: (id, ids) => includesRef(ids.some(isOwn) ? ids : inheriting, id),
    });
    return [
      ...(await this.rollouts.addTo(principal, { env }, history, releases)),
      ...actionRows(entries.filter((entry) => (entry.releases ?? []).length === 0)),
    ];
  }

  /** The namespaces through which the caller's apps use other teams' values, the most recently changed first. */
  private async inheriting(principal: Principal, env: string): Promise<readonly NamespaceId[]> {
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
    return [...inheriting, ...borrowed.map((id) => ({ id, last: lastRelease([id]) }))]
      .filter(({ last }) => last > 0)
      .sort((a, b) => b.last - a.last)
      .slice(0, inheritingMax)
      .map(({ id }) => id);
  }

  private async events(
    principal: Principal,
    env: string,
    range: EventRange,
    omitted: FleetEvent['kind'] | undefined,
  ): Promise<readonly TimelineRow[]> {
    const apps = (await this.catalogue.apps(principal))
      .map(({ name }) => name)
      .filter((app) => principal.may('viewer', { env, app }));
    return (await this.fleet.listAll(env, apps, range, omitted)).map(({ id, app, ...event }) => {
      // An app's name can have characters that a row ID cannot.
      const suffix = createHash('sha256').update(app).digest('hex').slice(0, 8);
      return { kind: 'fleet', id: rowId(event.at, `d-${id}-${suffix}`), at: event.at, app, event };
    });
  }
}
