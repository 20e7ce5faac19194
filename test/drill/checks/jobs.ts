import { jobPeriodMs } from '../app/timing.js';
import { type History, type Row } from '../history.js';
import { type Finding, timeOf } from './finding.js';
import { lifetimesOf } from './lifetimes.js';

/** The time that a process gets to open its job after its start, and to get from a scheduled time to its row. */
const claimMs = 5_000;

/** A run happens once, ends, and is claimed between its process's start and stop. */
export function* checkRuns(history: History): Iterable<Finding> {
  const { started, stopping, killed } = lifetimesOf(history);
  const ended = new Set(
    history.rows.flatMap((row) => (row.kind === 'run-ended' ? `${row.process} ${row.subject}` : [])),
  );
  const runners = new Map<string, string>();
  for (const { at, process, subject } of runsOf(history)) {
    const evidence = `${process} began the run of ${timeOf(Number(subject))}`;
    if (runners.has(subject))
      yield {
        problem: 'a scheduled time ran twice',
        at,
        evidence: `${evidence}, as did ${runners.get(subject)}`,
      };
    runners.set(subject, process);
    if (at < started(process)) yield { problem: 'a starting process claimed a run', at, evidence };
    if (Number(subject) > stopping(process))
      yield {
        problem: 'a stopping process claimed a run',
        at,
        evidence: `${evidence}, after its stop began at ${timeOf(stopping(process))}`,
      };
    if (!ended.has(`${process} ${subject}`) && killed(process) === Infinity)
      yield { problem: 'a run did not end', at, evidence };
  }
}

/** A scheduled time runs if a worker was up and its timer fired on time, unless a killed worker may have claimed it. */
export function* checkMissedRuns(history: History): Iterable<Finding> {
  const { started, stopping, killed } = lifetimesOf(history);
  const accounted = new Set(runsOf(history).map(({ subject }) => Number(subject)));
  for (const { at, kind, role, process } of history.rows) {
    const due = at - (at % jobPeriodMs);
    if (kind !== 'tick' || role !== 'worker' || at - due > jobPeriodMs / 2 || accounted.has(due)) continue;
    const isUp =
      started(process) + claimMs <= due && due + claimMs <= Math.min(stopping(process), killed(process));
    if (!isUp || mayBeLost(history, due)) continue;
    accounted.add(due);
    yield {
      problem: 'a scheduled time did not run',
      at: due,
      evidence: `${process} was up, and its timer fired at ${timeOf(at)}`,
    };
  }
}

export function* checkRoles({ rows }: History): Iterable<Finding> {
  for (const { at, kind, role, process } of rows)
    if (role === 'web' && (kind === 'run-began' || kind === 'elected'))
      yield {
        problem: 'an HTTP-only process took background work',
        at,
        evidence: `${process} wrote the row ${kind}`,
      };
}

function mayBeLost({ kills, rows }: History, due: number): boolean {
  return kills.some(({ process, at }) => {
    const own = rows.filter((row) => row.process === process);
    const hasRunLater = own.some(({ kind, subject }) => kind === 'run-began' && Number(subject) > due);
    return own.at(0)?.role === 'worker' && due <= at && at <= due + claimMs && !hasRunLater;
  });
}

function runsOf({ rows }: History): Row[] {
  return rows.filter(({ kind }) => kind === 'run-began');
}
