import { type InstanceRow } from '@conclave/config-model';
import { type Report } from '../instance/taken-releases.js';
import { extendEvent, textMax, windowMs, withChange } from './event-series.js';
import { type BuildState, type Series } from './journal-state.js';

const buildsMax = 20;
/** The SDK's default is a hash of the config classes in use, so it changes when a process loads another one. */
const defaultBuild = /^[0-9a-f]{12}$/;

/** By instance name. */
type InterimBuilds = ReadonlyMap<string, readonly string[]>;

const buildOf = ({ row }: Report): string | undefined => row.build?.slice(0, textMax);

/** A process that is not up may not have loaded all its config classes, and can end before it has. */
export function hasSettledBuild({ build = '', starting, stopping }: InstanceRow): boolean {
  return !defaultBuild.test(build) || (starting !== true && stopping !== true);
}

/** The default builds that a process has reported before its current one, updated with its next report. */
export function interimBuilds(
  known: readonly string[] = [],
  before: InstanceRow | undefined,
  { startedAt, build }: InstanceRow,
): readonly string[] {
  if (startedAt === undefined || before?.startedAt !== startedAt) return [];
  const { build: earlier = '' } = before;
  if (earlier === build || !defaultBuild.test(earlier)) return known;
  return [...known, earlier].filter((each) => each !== build).slice(-buildsMax);
}

/** The first builds that are seen are no event, because they may have been running for long. */
export function observeBuilds(
  stored: BuildState,
  reports: readonly Report[],
  interim: InterimBuilds,
  now: number,
): BuildState {
  const before = reports.reduce(
    (state, report) => withFinalBuild(state, buildOf(report), interim.get(report.id.instance)),
    stored,
  );
  const settled = reports.filter(
    ({ row }) => hasSettledBuild(row) || before.running.includes(row.build ?? ''),
  );
  const seen = [...new Set(settled.toSorted(newestFirst).flatMap((report) => buildOf(report) ?? []))]
    .filter((build) => before.interim?.includes(build) !== true)
    .slice(0, buildsMax);
  if (seen.length === 0) return before;
  const added = seen.filter((build) => !before.running.includes(build));
  const running = [...added, ...before.running.filter((build) => seen.includes(build))];
  const [newest] = before.running;
  // A scheduled job with a build of its own is an event only at its first run.
  const build = added.find((each) => each !== before.series?.last.build || !seen.includes(newest ?? ''));
  // An app can consist of several executables, so a build has replaced another only once that one has ended.
  const ended = before.running.find((each) => !seen.includes(each));
  if (build === undefined || newest === undefined)
    return { ...before, running, series: continued(before.series, reports, ended, now) };
  const change = {
    kind: 'build',
    build,
    reports: reports.filter((each) => buildOf(each) === build),
  } as const;
  const series = withChange(before.series, { ...change, ...(ended && { previousBuild: ended }) }, now);
  return { ...before, running, series };
}

function newestFirst(a: Report, b: Report): number {
  return (b.row.startedAt ?? 0) - (a.row.startedAt ?? 0);
}

/** The code of a process does not change, so its build takes the place of the recorded ones that it reported earlier. */
function withFinalBuild(
  state: BuildState,
  build: string | undefined,
  earlier: readonly string[] = [],
): BuildState {
  const { running, interim = [], series } = state;
  if (build === undefined || !earlier.some((each) => running.includes(each))) return state;
  const isRenamed = series !== undefined && earlier.includes(series.last.build ?? '');
  return {
    running: [...new Set(running.map((each) => (earlier.includes(each) ? build : each)))],
    interim: [...new Set([...interim, ...earlier])].filter((each) => each !== build).slice(-buildsMax),
    series: isRenamed ? renamed(series, build) : series,
  };
}

function renamed(series: Series, build: string): Series {
  const { previousBuild, ...last } = series.last;
  return { ...series, last: { ...(previousBuild === build ? last : series.last), build } };
}

/** A rolling deployment is one event, which counts the instances as they start. */
function continued(
  series: Series | undefined,
  reports: readonly Report[],
  ended: string | undefined,
  now: number,
): Series | undefined {
  if (series === undefined || now - series.last.at >= windowMs) return series;
  const { build, previousBuild, count } = series.last;
  const own = reports.filter((each) => buildOf(each) === build);
  const replaced = own.length > 0 && ended !== undefined && { previousBuild: ended };
  const grown = extendEvent(series, { kind: 'build', reports: own, ...replaced }, now);
  return grown.last.count > count || grown.last.previousBuild !== previousBuild ? grown : series;
}
