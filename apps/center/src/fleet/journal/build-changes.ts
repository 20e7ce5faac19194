import { type Report } from '../instance/taken-releases.js';
import { extendEvent, textMax, windowMs, withChange } from './event-series.js';
import { type BuildState } from './journal-state.js';

const buildsMax = 20;

const buildOf = ({ row }: Report): string | undefined => row.build?.slice(0, textMax);

/** The first builds that are seen are no event, because they may have been running for long. */
export function observeBuilds(before: BuildState, reports: readonly Report[], now: number): BuildState {
  const newestFirst = reports.toSorted((a, b) => (b.row.startedAt ?? 0) - (a.row.startedAt ?? 0));
  const seen = [...new Set(newestFirst.flatMap((report) => buildOf(report) ?? []))].slice(0, buildsMax);
  if (seen.length === 0) return before;
  const added = seen.filter((build) => !before.running.includes(build));
  const running = [...added, ...before.running.filter((build) => seen.includes(build))];
  const runningOf = (build?: string): readonly Report[] => reports.filter((each) => buildOf(each) === build);
  const { series } = before;
  const [previousBuild] = before.running;
  // A scheduled job with a build of its own is an event only at its first run.
  const build = added.find((each) => each !== series?.last.build || !seen.includes(previousBuild ?? ''));
  if (build !== undefined && previousBuild !== undefined) {
    const change = { kind: 'build', build, previousBuild, reports: runningOf(build) } as const;
    return { running, series: withChange(series, change, now) };
  }
  if (series === undefined || now - series.last.at >= windowMs) return { running, series };
  // A rolling deployment is one event, which counts the instances as they start.
  const grown = extendEvent(series, { kind: 'build', reports: runningOf(series.last.build) }, now);
  return { running, series: grown.last.count > series.last.count ? grown : series };
}
