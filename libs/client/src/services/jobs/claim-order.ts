import { type JobEntry, type JobRecord } from '@conclave/config-model';
import { type ServiceContext } from '../context.js';
import { isSameRun, isScheduled } from './entries.js';
import { type JobAccess } from './job-context.js';
import { type Timetable } from './timetable.js';

/**
 * When an instance claims a scheduled time, relative to the others.
 *
 * - `first`: it ran the job last, and claims at once.
 * - `open`: no instance is known to be first, so all wait briefly.
 * - `standby`: another instance is first, and this one claims only if that does not.
 */
type ClaimTurn = 'first' | 'open' | 'standby';

/** What an instance knows about a job. */
export interface JobKnowledge {
  /** The newest record that this instance has read. */
  readonly record: JobRecord | undefined;
  readonly ownRuns: readonly JobEntry[];
  /** When the timer of this instance began. */
  readonly createdAt: number;
  readonly times: Timetable;
  readonly graceMs: number;
}

/** How much earlier a rollout's canaries claim a run, so that they test the job. */
const headStartMs = 250;
/** An instance that is alone cannot know that after its start, so this must be too short to notice. */
const openMaxMs = 150;
const standbyMaxMs = 1_000;
/** The part of the standby time that is left to the first instance. */
const reservedFraction = 0.4;
/** The delays of an open turn become this much denser towards its end, so that few instances are early. */
const openSkew = 30;

/** @param isGray true on an instance that may be a canary, which must not wait for the others. */
function turnOf({ record, ownRuns, createdAt }: JobKnowledge, isGray: boolean): ClaimTurn {
  const runs = [...(record?.entries ?? []), ...ownRuns]
    .filter((entry) => isScheduled(entry) && entry.id !== undefined && entry.state !== 'missed')
    .sort((a, b) => a.at - b.at);
  const newest = runs.at(-1);
  // An instance on which the job fails must not keep it.
  const hasFailed =
    runs.findLast(({ state }) => state === 'failed' || state === 'succeeded')?.state === 'failed';
  if (newest === undefined || hasFailed) return 'open';
  if (ownRuns.some((run) => isSameRun(run, newest))) return 'first';
  // An earlier run may be that of the process which this one has replaced.
  return newest.at < createdAt || isGray ? 'open' : 'standby';
}

/**
 * How long an instance waits before it reads the record and claims. A claim that loses costs three Raft entries,
 * whereas a read that finds the winner's claim costs none.
 *
 * Invariant: every instance still claims every time, well before that is missed or the next one is due. The delay
 * only saves writes, and the transaction decides who runs.
 */
export function claimDelayMs(
  { context: { clock, random }, access }: { readonly context: ServiceContext; readonly access: JobAccess },
  { at, trigger }: Pick<JobEntry, 'at' | 'trigger'>,
  job: JobKnowledge,
): number {
  const { graceMs, times } = job;
  const hasCanaries = access.configuration.hasCanaries();
  const canariesMs = hasCanaries ? Math.min(headStartMs, graceMs / 4) : 0;
  const lateMs = clock.wall() - at;
  // Only a test fires a time before it is due.
  if (!access.staggersClaims || trigger !== undefined || lateMs < 0) return canariesMs;
  const turn = turnOf(
    job,
    access.configuration.releases().some(({ isGray }) => isGray === true),
  );
  const periodMs = (times.after(at) ?? Infinity) - at;
  const standbyMs = Math.min(standbyMaxMs, graceMs / 4, periodMs / 2);
  const openMs = Math.min(openMaxMs, reservedFraction * standbyMs);
  let delayMs = hasCanaries ? openMs : 0;
  if (turn === 'open') delayMs += (openMs * Math.log1p(random() * (openSkew - 1))) / Math.log(openSkew);
  if (turn === 'standby') delayMs += standbyMs * (reservedFraction + (1 - reservedFraction) * random());
  const leftMs = Math.min(graceMs / 2, 0.75 * periodMs) - lateMs - canariesMs;
  return canariesMs + Math.max(0, Math.min(delayMs, leftMs));
}
