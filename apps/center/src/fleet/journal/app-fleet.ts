import { type Revision, type StateEntry, type StateView } from '@conclave/client';
import { type InstanceRow } from '@conclave/config-model';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type AppId } from '../declared/declared-builds.js';
import { appPath, type FleetRow } from '../instance/fleet-rows.js';
import { type MissingReport } from '../instance/missing-report.js';
import { type Report } from '../instance/taken-releases.js';
import { type Transition } from '../processes/process-log.js';
import { hasSettledBuild, interimBuilds } from './build-changes.js';
import { type Departure } from './departures.js';
import { showsHealth } from './health-changes.js';
import { trackedMax } from './journal-state.js';
import { rejectedReleases } from './rejections.js';
import { StartWatch } from './start-watch.js';

/** What this center has seen of one app. The maps are keyed by instance name. */
export interface AppFleet {
  readonly id: AppId;
  readonly running: Map<string, Report>;
  /** The default builds that each running process has reported before its current one. */
  readonly interimBuilds: Map<string, readonly string[]>;
  /** The revision of the last change of `running`. */
  changedAt: Revision;
  /** The latest departure of each name, until it is recorded. */
  readonly departures: Map<string, Departure>;
  readonly missing: Map<string, MissingReport>;
  readonly starts: StartWatch;
  stored?: { readonly text: string; readonly modRevision: Revision } | undefined;
}

/** Groups the watched rows by app, so that a change costs nothing for other apps. Each update returns the apps to check. */
export class AppFleets {
  private readonly apps = new Map<string, AppFleet>();
  private reports: StateView<LiveRow> | undefined;
  private recorded: StateView<FleetRow> | undefined;

  /** The revision up to which all reports are known; 0n until both watches have delivered their rows. */
  get revision(): Revision {
    return (this.recorded && this.reports?.revision) ?? 0n;
  }

  /** The last reports of unannounced departures that are not recorded yet. */
  get unrecorded(): readonly MissingReport[] {
    return [...this.apps.values()].flatMap(({ departures }) =>
      [...departures.values()].flatMap(({ id, lastReport: row, seenAt }) =>
        row === undefined ? [] : { id, row, since: seenAt },
      ),
    );
  }

  of({ env, app }: AppId): AppFleet {
    const id = { env, app };
    const path = appPath(id);
    if (!this.apps.has(path))
      this.apps.set(path, {
        id,
        running: new Map(),
        interimBuilds: new Map(),
        changedAt: 0n,
        departures: new Map(),
        missing: new Map(),
        starts: new StartWatch(),
      });
    return this.apps.get(path)!;
  }

  forgetIfEmpty({ id, running, departures, missing, stored }: AppFleet): void {
    if (running.size + departures.size + missing.size === 0 && !stored) this.apps.delete(appPath(id));
  }

  updateReports(view: StateView<LiveRow>): readonly AppId[] {
    const changes = changesOf(this.reports, view);
    this.reports = view;
    return changes.flatMap(({ value, modRevision, isDeleted }) => {
      if (value.key.kind !== 'instance') return [];
      const [{ id }, row] = [value.key, value.row as InstanceRow];
      const fleet = this.of(id);
      const before = fleet.running.get(id.instance)?.row;
      if (isDeleted) fleet.running.delete(id.instance);
      else fleet.running.set(id.instance, { id, row });
      const interim = isDeleted ? [] : interimBuilds(fleet.interimBuilds.get(id.instance), before, row);
      if (interim.length === 0) fleet.interimBuilds.delete(id.instance);
      else fleet.interimBuilds.set(id.instance, interim);
      const revision = isDeleted ? view.revision : modRevision;
      if (revision > fleet.changedAt || fleet.changedAt > view.revision) fleet.changedAt = revision;
      return before && looksSame(before, row) && !isDeleted ? [] : fleet.id;
    });
  }

  updateStarts(transition: Transition, now: number): readonly AppId[] {
    const { id, starts } = this.of(transition.after.last.id);
    return starts.take(transition, now) ? [id] : [];
  }

  updateRecorded(view: StateView<FleetRow>): readonly AppId[] {
    const changes = changesOf(this.recorded, view);
    this.recorded = view;
    return changes.map(({ value, modRevision, isDeleted }) => {
      const fleet = this.of(value.id);
      if (value.kind === 'observed-failure') return fleet.id;
      if (value.kind === 'state') fleet.stored = isDeleted ? undefined : { text: value.text, modRevision };
      else if (isDeleted) fleet.missing.delete(value.id.instance);
      else fleet.missing.set(value.id.instance, value);
      return fleet.id;
    });
  }

  addDeparture(departure: Departure): AppId {
    const { id, departures } = this.of(departure.id);
    departures.delete(departure.id.instance);
    departures.set(departure.id.instance, departure);
    if (departures.size > trackedMax) departures.delete(departures.keys().next().value!);
    return id;
  }
}

function looksSame(a: InstanceRow, b: InstanceRow): boolean {
  return (
    a.build === b.build &&
    hasSettledBuild(a) === hasSettledBuild(b) &&
    a.health?.state === b.health?.state &&
    showsHealth(a) === showsHealth(b) &&
    rejectedReleases(a) === rejectedReleases(b)
  );
}

function changesOf<Row>(
  before: StateView<Row> | undefined,
  { entries, changed }: StateView<Row>,
): readonly (StateEntry<Row> & { readonly isDeleted: boolean })[] {
  return [...(before === undefined ? entries.keys() : changed)].flatMap((key) => {
    const entry = entries.get(key) ?? before?.entries.get(key);
    return entry === undefined ? [] : { ...entry, isDeleted: !entries.has(key) };
  });
}
