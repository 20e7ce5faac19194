import { type InstanceRow, isFailing } from '@conclave/config-model';
import { judgeAsReported, reportedDocuments } from '../instance/reported-releases.js';
import { type Report } from '../instance/taken-releases.js';
import { beginEvent, type Change, continues, extendEvent, isFull, textMax } from './event-series.js';
import { digestOf, type HealthState, type Series, trackedMax } from './journal-state.js';

/** Flapping has ended after this time without a change. */
const calmMs = 5 * 60_000;
/** Longer flapping begins another event, so that a recent time range shows it. */
const flappingMsMax = 60 * 60_000;
/** A healthy instance that starts this soon after the last unhealthy one has ended counts as a recovery. */
const replacementMs = 60 * 60_000;

/** Without health checks, a handler or a start that has succeeded shows the recovery. */
export function showsHealth(row: InstanceRow): boolean {
  if (row.health !== undefined) return row.health.state === 'healthy';
  return reportedDocuments(row).some((document) => judgeAsReported(row, document).state === 'working');
}

const isHealthy = ({ row }: Report): boolean => showsHealth(row);

/**
 * An instance whose health is unknown, as after a restart, keeps its previous health. A new process knows nothing of
 * a job's earlier failures, so its health is unknown while that job still fails.
 */
export function observeHealth(
  before: HealthState,
  all: readonly Report[],
  isJobFailing: boolean,
  now: number,
): HealthState {
  const unprovenSince = isJobFailing ? (before.incident?.since ?? now) : Infinity;
  // The start time is compared first, because checking the health of a whole fleet is expensive.
  const reports = all.map((report) =>
    (report.row.startedAt ?? 0) >= unprovenSince && isHealthy(report) ? withUnknownHealth(report) : report,
  );
  const known = new Set(before.unhealthy);
  const wasUnhealthy = ({ id }: Report): boolean => known.size > 0 && known.has(digestOf(id.instance));
  const affected = reports.filter(wasUnhealthy);
  const remaining = affected.filter((report) => !isHealthy(report));
  const failed = reports
    .filter((report) => isFailing(report.row.health) && !wasUnhealthy(report))
    .slice(0, Math.max(0, trackedMax - remaining.length));
  const unhealthy = [...remaining, ...failed].map(({ id }) => digestOf(id.instance)).sort();
  const recovered = affected.filter(isHealthy);
  if (unhealthy.length + recovered.length === 0) recovered.push(...replacements(before, reports, now));
  // If some fail while others recover, the failure is the news.
  const change: Change = failed.length > 0 ? failureOf(failed) : { kind: 'recovered', reports: recovered };
  const series =
    change.reports.length > 0 ? withHealthChange(before.series, change, now) : settled(before, reports, now);
  if (unhealthy.length === 0) {
    const isOpen = before.incident !== undefined && recovered.length === 0;
    return { unhealthy, incident: isOpen ? { vacatedAt: now, ...before.incident } : undefined, series };
  }
  const since = known.size > 0 ? (before.incident?.since ?? now) : now;
  const job =
    failed.length > 0 ? failed.find(({ row }) => row.health?.job)?.row.health?.job : before.incident?.job;
  return { unhealthy, incident: { since, ...(job !== undefined && { job }) }, series };
}

/** When the current flapping ends, unless the health changes again. */
export function calmAt({ series }: HealthState): number {
  return series?.last.kind === 'flapping' ? series.last.lastAt + calmMs : Infinity;
}

function withUnknownHealth({ id, row }: Report): Report {
  return { id, row: { ...row, health: { state: 'unknown' } } };
}

function replacements({ incident }: HealthState, reports: readonly Report[], now: number): readonly Report[] {
  if (incident === undefined || now - (incident.vacatedAt ?? now) > replacementMs) return [];
  return reports.filter((report) => isHealthy(report) && (report.row.startedAt ?? 0) >= incident.since);
}

function failureOf(reports: readonly Report[]): Change {
  const reason = reports.find(({ row }) => row.health?.reason)?.row.health?.reason?.slice(0, textMax);
  return { kind: 'unhealthy', reports, ...(reason === undefined ? {} : { reason }) };
}

function withHealthChange(series: Series | undefined, change: Change, now: number): Series {
  if (series === undefined) return beginEvent(series, change, now);
  const { kind, at, lastAt } = series.last;
  const isFlapping = kind === 'flapping' && now - lastAt < calmMs;
  if (isFlapping ? now - at < flappingMsMax : continues(series, change, now))
    return extendEvent(series, change, now);
  return beginEvent(
    series,
    isFlapping || isFull(series, now) ? { ...change, kind: 'flapping' } : change,
    now,
  );
}

/** Records how flapping has ended, at the time of its last change. */
function settled(state: HealthState, reports: readonly Report[], now: number): Series | undefined {
  const { series } = state;
  if (series === undefined || now < calmAt(state)) return series;
  const counted = new Set(series.counted);
  const recovered = reports.filter(
    (report) => isHealthy(report) && counted.has(digestOf(report.id.instance)),
  );
  const failing = reports.filter(({ row }) => isFailing(row.health));
  const change: Change = failing.length > 0 ? failureOf(failing) : { kind: 'recovered', reports: recovered };
  return change.reports.length === 0 ? series : beginEvent(series, change, series.last.lastAt);
}
