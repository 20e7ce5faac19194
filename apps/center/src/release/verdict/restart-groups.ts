// A restart-only value is first run by the processes that replace today's, usually in a later deployment. These pure
// functions find both kinds of processes, and the ends that count against the value.
import { type NumberedRelease } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import {
  type ReportedDocument,
  reportedDocuments,
  runsGray,
} from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { nameOf } from '../../fleet/processes/identity.js';
import { isRunning, mayReturn, type Process } from '../../fleet/processes/lifecycle.js';
import { lifetimeMsOf } from '../../fleet/processes/recent-processes.js';
import { timeouts } from '../../fleet/processes/timeouts.js';
import {
  type RestartGroup,
  type StoredRestartWatch,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { type Finding, hasStartupValues } from './process-result.js';

/** Bounds what a watch adds to a row. */
const groupsMax = 20;
/** One crash can be a coincidence. */
const crashesMin = 2;
/** Fewer exits can be the steps of a deployment, such as a migration with the server's script. */
const exitsMin = 3;

type Release = Pick<VerdictRow, 'documents' | 'releasedAt' | 'requests' | 'restartWatch'>;

/** The processes of one group, as a center sees them at one moment. */
export interface Generations {
  readonly group: RestartGroup;
  /** Those that keep the earlier value. Some may have ended. */
  readonly predecessors: readonly Process[];
  /** Those that have started with the new value. */
  readonly successors: readonly Process[];
  /** True if processes with the earlier value were crashing before the first successor started. */
  readonly wasCrashing: boolean;
}

/**
 * Undefined if no reader keeps an earlier value until its restart. Those that a deployment has stopped during the bake
 * count too, because the bake compares no process with another build.
 *
 * @param tasks the short-lived processes that have finished lately.
 */
export function restartWatchOf(
  release: Release,
  readers: readonly Process[],
  tasks: readonly Process[],
): StoredRestartWatch | undefined {
  const names = release.documents.map(formatRef);
  const waiting = readers
    .filter(({ state }) => isRunning(state) || state === 'stopped')
    .map(({ active }) => active)
    .filter((report) => awaitedOf(report, names).length > 0);
  if (waiting.length === 0) return undefined;
  const scriptOf = ({ id, row }: Report): string => JSON.stringify([id.app, row.script]);
  const byScript = Map.groupBy(waiting, scriptOf);
  const earlierTasks = tasks.filter((each) => startOf(each) <= release.releasedAt);
  const taskScripts = new Set(earlierTasks.map(({ last }) => scriptOf(last)));
  const scripts = new Map(waiting.map(({ id, row }) => [nameOf(id), row.script]));
  return {
    groups: [...byScript.values()].slice(0, groupsMax).map((reports) => ({
      app: reports[0]!.id.app,
      script: reports[0]!.row.script,
      runsTasks: taskScripts.has(scriptOf(reports[0]!)) || undefined,
      namespaces: [...new Set(reports.flatMap((each) => awaitedOf(each, names).map(({ name }) => name)))],
    })),
    changedCalls: release.requests?.changedCalls,
    pasts: (release.requests?.pasts ?? [])
      .filter((past) => scripts.has(nameOf(past)))
      .map((past) => ({ ...past, build: scripts.get(nameOf(past)) })),
    startedWith: startupReleases(release, waiting),
  };
}

function awaitedOf({ row }: Report, names: readonly string[]): readonly ReportedDocument[] {
  return reportedDocuments(row).filter(
    ({ name, running }) => names.includes(name) && (running.awaitsRestart ?? running.changedSinceStartup),
  );
}

/** Lists a namespace if its instances have started before the previous release, so that a plain rollback may not be enough. */
function startupReleases({ documents }: Release, waiting: readonly Report[]): readonly NumberedRelease[] {
  return documents.flatMap(({ app, namespace, previous }) => {
    const numbers = waiting
      .flatMap(({ row }) => row.namespaces.get(formatRef({ app, namespace }))?.held ?? [])
      .filter(({ isStartup, release }) => isStartup === true && release > 0n)
      .map(({ release }) => release);
    const newest = numbers.reduce((max, number) => (number > max ? number : max), 0n);
    return newest > 0n && newest < BigInt(previous) ? { app, namespace, release: String(newest) } : [];
  });
}

/** @param processes those of the release's environment. */
export function generationsOf(
  release: Release,
  group: RestartGroup,
  processes: readonly Process[],
): Generations {
  const { documents, releasedAt } = release;
  const numbers = new Map(documents.map((each) => [formatRef(each), BigInt(each.release)]));
  const own = processes.filter(
    ({ active: { id, row } }) =>
      id.app === group.app && (group.script === undefined || row.script === group.script) && !runsGray(row),
  );
  const isWaiting = ({ active }: Process): boolean => awaitedOf(active, group.namespaces).length > 0;
  const hasValue = ({ active }: Process): boolean =>
    reportedDocuments(active.row).some(
      ({ name, running, applied }) =>
        group.namespaces.includes(name) &&
        running.release === numbers.get(name) &&
        applied.state === 'applied',
    );
  const successors = own.filter((each) => startOf(each) > releasedAt && hasValue(each) && !isWaiting(each));
  // A deployment may kill the predecessors once their successors have started.
  const firstStart = successors.reduce((first, each) => Math.min(first, startOf(each)), Infinity);
  const earlierCrashes = own
    .filter(({ state, since }) => state === 'crashed' && since < firstStart)
    .filter((each) => isWaiting(each) || ranEarlierValue(release, group, each));
  return {
    group,
    predecessors: own.filter(isWaiting),
    successors,
    wasCrashing: earlierCrashes.length >= crashesMin,
  };
}

/** For a process that has not received the release. The crashes of a value that the predecessors never ran excuse nothing. */
function ranEarlierValue(
  { documents, restartWatch }: Release,
  group: RestartGroup,
  { active }: Process,
): boolean {
  const earlier = new Map([
    ...documents.map((each) => [formatRef(each), each.previous] as const),
    ...(restartWatch?.startedWith ?? []).map((each) => [formatRef(each), each.release] as const),
  ]);
  const reported = reportedDocuments(active.row).filter(({ name }) => group.namespaces.includes(name));
  return (
    reported.length > 0 &&
    reported.every(({ name, running }) => String(running.release) === earlier.get(name))
  );
}

/**
 * The ends of successors that count against the value. Starts that crash are left to the fleet's journal.
 *
 * @param servedRequests true if the predecessors were servers, which never exit by themselves.
 */
export function failedEnds(
  generations: Generations,
  servedRequests: boolean,
  now: number,
): readonly Finding[] {
  const crashes = crashesOf(generations, now);
  if (crashes.length >= crashesMin) return crashes.map((each) => findingOf(each, 'crashed', now));
  const exits = servedRequests ? earlyExitsOf(generations, now) : [];
  return exits.length >= exitsMin ? exits.map((each) => findingOf(each, 'exited', now)) : [];
}

function crashesOf({ successors, wasCrashing }: Generations, now: number): readonly Process[] {
  if (wasCrashing) return [];
  const hasCrashed = (process: Process): boolean =>
    process.state === 'crashed' || (process.state === 'silent' && !mayReturn(process, now));
  return successors.filter((each) => hasCrashed(each) && each.active.row.starting !== true);
}

/** Exits with 0 before being up, one after another as a supervisor repeats them. Only the script shows that they are not short-lived processes. */
function earlyExitsOf({ group, successors }: Generations, now: number): readonly Process[] {
  const wasUp = (process: Process): boolean => {
    const { row } = process.active;
    const lifetimeMs = isRunning(process.state) ? now - startOf(process) : lifetimeMsOf(process);
    return !hasStartupValues(row) || (row.starting !== true && lifetimeMs >= timeouts.presumedStartMs);
  };
  if (group.script === undefined || group.runsTasks === true || successors.some(wasUp)) return [];
  const exits = successors
    .filter(({ state }) => state === 'finished')
    .sort((a, b) => startOf(a) - startOf(b));
  const series: Process[] = [];
  for (const exit of exits) if (exit.appearedAt >= (series.at(-1)?.since ?? -Infinity)) series.push(exit);
  return series;
}

export function startOf({ identity }: Process): number {
  return identity.startedAt ?? 0;
}

function findingOf({ last: { id }, since }: Process, cause: Finding['cause'], now: number): Finding {
  return { app: id.app, instance: id.instance, state: 'failed', cause, ageMs: Math.floor(now - since) };
}
