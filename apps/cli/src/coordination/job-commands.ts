import {
  type JobProblem,
  type RecordedRun,
  requestedRun,
  type ScheduledJob,
  type ScheduledJobDetail,
} from '@conclave/center-api';
import { formatDuration } from '@conclave/config-model';
import { errorLines } from '../config/base/failures.js';
import { type ConfigSession } from '../config/base/session.js';
import { utcTime } from '../config/base/times.js';
import { timeOf } from '../config/base/words.js';
import { exitCodes } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { type ListFlags, readPages } from './name-lists.js';
import { findId, idOf, type NameFlags } from './name-scopes.js';
import { scopeText } from './queue-commands.js';

const pollMs = 500;

export async function listJobs(
  session: ConfigSession,
  text: string | undefined,
  flags: ListFlags & { readonly problems?: boolean },
): Promise<void> {
  const problems = flags.problems === true;
  const page = await readPages(session, text, flags, (query, isFiltered) =>
    session.center.scheduledJobs.list({ ...query, problems: problems && isFiltered }),
  );
  const rows = page.items.map((job) => [
    job.name,
    scopeText(job.scope),
    scheduleText(job),
    nextText(job),
    outcomeText(job.lastRun),
    job.problem === undefined ? '-' : problemText(job.problem),
  ]);
  session.show(page, () =>
    tableLines(['NAME', 'SCOPE', 'SCHEDULE', 'NEXT (UTC)', 'LAST OUTCOME (UTC)', 'PROBLEM'], rows),
  );
}

export async function showJob(session: ConfigSession, name: string, flags: NameFlags): Promise<void> {
  const { scheduledJobs } = session.center;
  const id = await findId(session, 'schedules', name, flags, (query) => scheduledJobs.list(query));
  const job = await scheduledJobs.job(id);
  session.show(job, () => detailLines(job));
}

export async function removeJob(session: ConfigSession, name: string, flags: NameFlags): Promise<void> {
  const id = idOf(session, 'schedules', name, flags);
  await session.center.scheduledJobs.remove(id);
  session.show({ id }, () => [
    `removed the record of '${name}'; an instance that still has the job creates it again`,
  ]);
}

export async function runJob(
  session: ConfigSession,
  name: string,
  flags: NameFlags & { readonly timeout: string },
): Promise<number> {
  const timeoutMs = timeOf(flags.timeout);
  const id = idOf(session, 'schedules', name, flags);
  const request = await session.center.scheduledJobs.run(id);
  session.terminal.tell(`requested a run of '${name}'; waiting for an instance`);
  const { state, run } = await follow(session, id, request.id, timeoutMs);
  session.show({ id, request, state, run }, () => [`'${name}' ${resultText(state, run)}`]);
  if (state === 'succeeded') return exitCodes.done;
  return state === 'pending' || state === 'running' ? exitCodes.notApplied : exitCodes.failed;
}

interface Progress {
  readonly state: RecordedRun['state'] | 'pending' | 'expired';
  readonly run?: RecordedRun;
}

/** A failed read must not look like a failed request, which a user would send again. */
async function follow(
  session: ConfigSession,
  id: string,
  runId: string,
  timeoutMs: number,
): Promise<Progress> {
  const { terminal, center } = session;
  const deadline = terminal.now() + timeoutMs;
  let last: Progress = { state: 'pending' };
  let hasGap = false;
  for (;;) {
    const job = await center.scheduledJobs.job(id).catch((error: unknown) => {
      if (!hasGap) terminal.tell(`cannot read the run, and will retry: ${errorLines(error).join('; ')}`);
      hasGap = true;
    });
    const run = job ? requestedRun(job, runId) : 'pending';
    if (run === 'absent') return { state: last.run === undefined && !hasGap ? 'expired' : 'unknown' };
    if (run !== 'pending') {
      if (run.state !== 'running') return { state: run.state, run };
      if (last.run === undefined) terminal.tell(`running on ${run.instance ?? 'an instance'}`);
      last = { state: 'running', run };
    }
    if (terminal.now() >= deadline) return last;
    await terminal.wait(pollMs);
  }
}

function resultText(
  state: Progress['state'],
  { instance, durationMs, error }: Partial<RecordedRun> = {},
): string {
  const where = `on ${instance ?? 'an instance'}`;
  const later = 'check it with `conclave jobs show`';
  const texts: Partial<Record<Progress['state'], string>> = {
    succeeded: `succeeded ${where} in ${durationText(durationMs)}`,
    failed: `failed ${where} after ${durationText(durationMs)}: ${error ?? 'error'}; the instance's log has the message`,
    lost: `was lost ${where}, which exited or was disconnected; check what the run has done before you retry`,
    skipped: `was skipped, because an earlier run is in progress; ${later}`,
    expired:
      'did not run: no instance started it before the request expired; start an instance that has the job',
    pending: `has not started yet, and may still start; ${later}`,
    running: `is still running ${where}; ${later}`,
  };
  return texts[state] ?? `has no recorded result; the instances' logs show whether it ran`;
}

function detailLines(job: ScheduledJobDetail): readonly string[] {
  const { problem, request, lastSuccess, lastFailure, runs } = job;
  if (job.isUnreadable === true)
    return [
      `the record of '${job.name}' is malformed or has a newer format; upgrade the center, or remove it`,
    ];
  const header = ['TIME (UTC)', 'STATE', 'DURATION', 'INSTANCE', 'RELEASES', 'NOTE'];
  return [
    `schedule:      ${scheduleText(job)}`,
    `next (UTC):    ${nextText(job)}`,
    `last success:  ${lastSuccess === undefined ? '-' : utcTime(lastSuccess.at)}`,
    `last failure:  ${lastFailure === undefined ? '-' : `${utcTime(lastFailure.at)} ${lastFailure.error ?? ''}`.trim()}`,
    ...(problem === undefined ? [] : [`problem:       ${problemText(problem)}, ${utcTime(problem.at)}`]),
    ...(request === undefined ? [] : [`requested:     by ${request.by}, waiting for an instance`]),
    '',
    ...(runs.length === 0 ? ['no runs yet'] : tableLines(header, runs.map(runCells))),
  ];
}

function runCells(run: RecordedRun): readonly string[] {
  const { at, until, count, state, durationMs, instance = '-', releases = [], error, trigger, by } = run;
  const notes = [
    error,
    until !== undefined && `${count ?? 'many'} times, until ${utcTime(until)}`,
    trigger === 'request' ? `requested by ${by ?? 'a user'}` : trigger,
  ];
  const used = releases.map(({ name, release, isGray }) => `${name} ${release}${isGray ? ' (gray)' : ''}`);
  const note = notes.filter(Boolean).join('; ');
  return [utcTime(at), state, durationText(durationMs), instance, used.join(', ') || '-', note];
}

function scheduleText({ schedule }: ScheduledJob): string {
  return schedule === undefined ? 'unreadable record' : `${schedule.expression} (${schedule.timeZone})`;
}

function nextText({ schedule, nextAt, problem }: ScheduledJob): string {
  if (schedule?.isEnabled === false) return 'disabled';
  return nextAt === undefined ? '-' : `${problem?.kind === 'overdue' ? 'was due ' : ''}${utcTime(nextAt)}`;
}

function outcomeText(run: RecordedRun | undefined): string {
  return run === undefined ? '-' : `${run.state} ${utcTime(run.until ?? run.at)}`;
}

function problemText({ kind, isBlocking }: JobProblem): string {
  return isBlocking === true ? `${kind}, blocks later runs` : kind;
}

function durationText(ms: number | undefined): string {
  if (ms === undefined) return '-';
  return formatDuration(ms < 1_000 ? ms : Math.round(ms / 100) * 100);
}
