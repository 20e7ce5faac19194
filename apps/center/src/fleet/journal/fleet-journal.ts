import { compare, op, type Operation, type Revision } from '@conclave/client';
import { objectsAround, purgedKey } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { groupBy, map, merge, mergeAll, mergeMap, type Observable, take, takeLast } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { notDeleted } from '../../platform/namespace/deleted.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type AppId } from '../declared/declared-builds.js';
import { appPath, FleetRows, missingKey, stateKey } from '../instance/fleet-rows.js';
import { encodeMissing } from '../instance/missing-report.js';
import { ProcessHistory } from '../processes/process-history.js';
import { JobReader } from '../scheduled-jobs/job-reader.js';
import { type AppFleet, AppFleets } from './app-fleet.js';
import { type Departure, departures$ } from './departures.js';
import { FleetEvents } from './fleet-events.js';
import { decodeState, emptyState, encodeState, type JournalState } from './journal-state.js';
import { type Observation, observe } from './observation.js';
import { withStartResults } from './start-results.js';

/** An app's changes within this time are one write. */
const gatherMs = 1_000;
/** An app has a budget of ten writes, and regains one in this time. */
const refillMs = 30_000;
const budgetMs = 10 * refillMs;

/**
 * Records missing instances and fleet events. Every center does so without an election, because each write compares
 * the app's state row, which also holds its write budget.
 */
@Injectable()
export class FleetJournal implements OnModuleInit {
  private fleets = new AppFleets();

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly history: ProcessHistory,
    private readonly recorded: FleetRows,
    private readonly events: FleetEvents,
    private readonly schedules: JobReader,
    private readonly tombstones: Tombstones,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.recorded.unrecorded = () => this.fleets.unrecorded;
    this.jobs.add<AppId>({
      name: 'fleet-journal',
      trigger: () => this.changedApps$(),
      keyOf: appPath,
      run: (id) => this.check(id),
    });
  }

  private changedApps$(): Observable<readonly AppId[]> {
    const fleets = (this.fleets = new AppFleets());
    const apps$ = merge(
      this.history.transitions$.pipe(map((each) => fleets.updateStarts(each, this.clock.wall()))),
      this.history.views$.pipe(map((view) => fleets.updateReports(view))),
      this.recorded.views$.pipe(map((view) => fleets.updateRecorded(view))),
      departures$(this.client, () => this.clock.wall()).pipe(
        map((all) => all.map((each) => fleets.addDeparture(each))),
      ),
    ).pipe(
      mergeAll(),
      groupBy(appPath, { duration: () => after(this.clock, gatherMs) }),
      mergeMap((changes$) => changes$.pipe(takeLast(1))),
      map((id) => [id]),
    );
    // Ends an earlier failure of the trigger, also in a store without instances.
    const started$ = this.recorded.views$.pipe(
      take(1),
      map(() => []),
    );
    return merge(apps$, started$);
  }

  /** @returns the time until the next check, if one is needed without a change (resolves). */
  private async check(id: AppId): Promise<number | void> {
    const [deletions, catalogue] = await Promise.all([this.tombstones.read(), this.rows.view('catalogue')]);
    const fleet = this.fleets.of(id);
    // The history also has the instances of a name's previous owner.
    for (const object of objectsAround(id))
      dropDepartures(fleet, catalogue.entries.get(purgedKey(object))?.modRevision ?? 0n);
    if (deletions.hides(id)) fleet.departures.clear();
    const againMs = deletions.hides(id) ? Infinity : await this.record(fleet);
    this.fleets.forgetIfEmpty(this.fleets.of(id));
    return againMs === Infinity ? undefined : againMs;
  }

  private async record(fleet: AppFleet): Promise<number> {
    const { id, stored } = fleet;
    const key = stateKey(id);
    const state = stored === undefined ? emptyState : decodeState(key, stored.text, stored.modRevision);
    const job = state.observed.health.incident?.job;
    const isJobFailing = job !== undefined && (await this.schedules.isFailing(id, job));
    const [{ revision }, { changedAt }] = [this.fleets, fleet];
    // A center whose watch lags would undo what another one has recorded.
    if (revision === 0n || revision < state.reportsAt) return gatherMs;
    dropDepartures(fleet, state.departuresAt);
    const departures = [...fleet.departures.values()].filter((each) => each.revision <= revision);
    const now = Math.floor(this.clock.wall());
    const observation = observe(state.observed, fleet, departures, isJobFailing, now);
    fleet.starts.settle(now);
    const results = new Set(fleet.starts.results);
    const starts = withStartResults(state.starts, fleet.starts, now);
    if (observation.hasChanges || JSON.stringify(starts) !== JSON.stringify(state.starts)) {
      // New events have a limit of their own, so the start of an incident never waits for the budget.
      if (observation.newEvents === 0 && throttledMs(state, now) > 0) return throttledMs(state, now);
      const next = encodeState({
        observed: observation.observed,
        starts,
        reportsAt: changedAt > state.reportsAt ? changedAt : state.reportsAt,
        departuresAt: lastRevision(departures) ?? state.departuresAt,
        refilledAt: Math.min(Math.max(state.refilledAt, now) + refillMs, now + budgetMs),
      });
      const conditions = [compare.modRevision(key).equals(stored?.modRevision ?? 0n), ...notDeleted(id)];
      const writes = [op.put(key, next), ...(await this.writesOf(id, observation))];
      if ((await this.writer.commit(conditions, writes)) === undefined) return refillMs;
    }
    dropDepartures(fleet, lastRevision(departures) ?? 0n);
    fleet.starts.results = fleet.starts.results.filter((result) => !results.has(result));
    return fleet.departures.size > 0 ? gatherMs : Math.min(observation.dueAt, fleet.starts.dueAt) - now;
  }

  private async writesOf(id: AppId, observation: Observation): Promise<readonly Operation[]> {
    const { newlyMissing, noLongerMissing, events, newEvents } = observation;
    return [
      ...newlyMissing.map((report) => op.put(missingKey(report.id), encodeMissing(report))),
      ...noLongerMissing.map((report) => op.delete(missingKey(report.id))),
      ...(await this.events.writes(id, events, newEvents)),
    ];
  }
}

/** A wait beyond the whole budget means that a clock was set back, which must not stop the journal. */
function throttledMs({ refilledAt }: JournalState, now: number): number {
  const waitMs = refilledAt + refillMs - budgetMs - now;
  return waitMs > budgetMs ? 0 : waitMs;
}

function lastRevision(departures: readonly Departure[]): Revision | undefined {
  return departures.at(-1)?.revision;
}

function dropDepartures({ departures }: AppFleet, upTo: Revision): void {
  for (const [name, { revision }] of departures) if (revision <= upTo) departures.delete(name);
}
