// Between two crashes or two runs, the report of a crash loop or a task looks healthy or is absent. These queries
// find them, and their limits bound a center's memory. Each lists a group's processes in the order of their ends.
import { appPath } from '../instance/fleet-rows.js';
import { runsGray } from '../instance/reported-releases.js';
import { type Report } from '../instance/taken-releases.js';
import { buildOf, identityOf } from './identity.js';
import { type Process } from './lifecycle.js';
import { timeouts } from './timeouts.js';

const crashesPerApp = 50;
const tasksPerBuild = 20;

/** A silent process counts until it reports again. One that shares its ID does not, because it moves between names. */
export function recentCrashes(all: readonly Process[], now: number): readonly Process[] {
  const crashes = all
    .filter(({ state, last }) => state === 'crashed' || (state === 'silent' && !last.row.sharedId))
    .filter(({ since }) => now - since < timeouts.recentMs);
  return grouped(crashes, ({ id }) => appPath(id)).flatMap((ofApp) => ofApp.slice(-crashesPerApp));
}

export function recentTasks(all: readonly Process[], now: number): readonly Process[] {
  const tasks = all.filter(({ state, since }) => state === 'finished' && now - since < timeouts.recentMs);
  return grouped(tasks, buildKeyOf).flatMap((ofBuild) => ofBuild.slice(-tasksPerBuild));
}

/** The short-lived processes that have finished without a gray release. */
export function taskRuns(all: readonly Process[], now: number): readonly Process[] {
  const runs = all
    .filter((process) => process.state === 'finished' && lifetimeMsOf(process) <= timeouts.taskMaxMs)
    .filter(({ last }) => !runsGray(last.row));
  return grouped(runs, buildKeyOf)
    .filter((ofBuild) => now - ofBuild.at(-1)!.since <= timeouts.taskMemoryMs)
    .flatMap((ofBuild) => ofBuild.slice(-tasksPerBuild));
}

/** Of a process that has ended. */
export function lifetimeMsOf({ since, last }: Process): number {
  return Math.round(since - (last.row.startedAt ?? 0));
}

function buildKeyOf(report: Report): string {
  return report.id.env + buildOf(identityOf(report));
}

/** The group with the latest end comes last. */
function grouped(ended: readonly Process[], keyOf: (last: Report) => string): readonly Process[][] {
  const oldestFirst = ended.toSorted((a, b) => a.since - b.since);
  const groups = Map.groupBy(oldestFirst, ({ last }) => keyOf(last));
  return [...groups.values()].sort((a, b) => a.at(-1)!.since - b.at(-1)!.since);
}
