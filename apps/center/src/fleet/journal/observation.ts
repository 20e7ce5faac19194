import { type FleetEvent } from '@conclave/center-api';
import { missingForMs, missingMax, type MissingReport, namesOf } from '../instance/missing-report.js';
import { type AppFleet } from './app-fleet.js';
import { observeBuilds } from './build-changes.js';
import { type Departure } from './departures.js';
import { withChange } from './event-series.js';
import { calmAt, observeHealth } from './health-changes.js';
import { lastEvents, type Observed } from './journal-state.js';
import { observeRejections } from './rejections.js';

/** A job's success changes no report of an instance that has restarted. */
const jobPollMs = 15_000;

/** The difference between an app's instances and what is recorded about them. */
export interface Observation {
  readonly observed: Observed;
  readonly hasChanges: boolean;
  /** The events to store, and how many of them are new. */
  readonly events: readonly FleetEvent[];
  readonly newEvents: number;
  readonly newlyMissing: readonly MissingReport[];
  readonly noLongerMissing: readonly MissingReport[];
  /** When time alone changes the result; Infinity if it never does. */
  readonly dueAt: number;
}

/**
 * @param departures those that are not recorded yet, the oldest first.
 * @param isJobFailing true while the job that began the open incident has not succeeded again.
 */
export function observe(
  before: Observed,
  fleet: AppFleet,
  departures: readonly Departure[],
  isJobFailing: boolean,
  now: number,
): Observation {
  // Every center must reach the same result, in whatever order it has learned of the instances.
  const reports = [...fleet.running.keys()].sort().map((name) => fleet.running.get(name)!);
  const running = new Set(reports.flatMap(namesOf));
  const departed = new Set(departures.map(({ id }) => id.instance));
  const lost = departures.flatMap(({ id, lastReport: row, seenAt }) =>
    row === undefined || running.has(id.instance) ? [] : { id, row, since: seenAt },
  );
  const stored = [...fleet.missing.values()].sort((a, b) => a.since - b.since);
  const remaining = stored.filter(
    ({ id, since }) => now - since < missingForMs && !running.has(id.instance) && !departed.has(id.instance),
  );
  const missing = [...remaining, ...lost].slice(-missingMax);
  const names = new Set(missing.map(({ id }) => id.instance));
  const noLongerMissing = stored.filter(({ id }) => !names.has(id.instance)).slice(0, missingMax);
  const observed = {
    health: observeHealth(before.health, reports, isJobFailing, now),
    builds: observeBuilds(before.builds, reports, fleet.interimBuilds, now),
    rejections: observeRejections(before.rejections, reports, now),
    missing:
      lost.length === 0
        ? before.missing
        : withChange(before.missing, { kind: 'missing', reports: lost }, now),
  };
  const [earlier, later] = [lastEvents(before), lastEvents(observed)];
  const deadlines = [
    calmAt(observed.health),
    isJobFailing ? now + jobPollMs : Infinity,
    ...missing.map(({ since }) => since + missingForMs),
  ];
  return {
    observed,
    hasChanges:
      lost.length + noLongerMissing.length > 0 || JSON.stringify(observed) !== JSON.stringify(before),
    events: later.flatMap((event, index) => (event === earlier[index] ? [] : (event ?? []))),
    newEvents: later.filter((event, index) => event?.at !== earlier[index]?.at).length,
    newlyMissing: lost.slice(-missingMax),
    noLongerMissing,
    dueAt: Math.min(...deadlines.filter((at) => at > now)),
  };
}
