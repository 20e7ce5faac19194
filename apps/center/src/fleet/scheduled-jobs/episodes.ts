import { type JobEvent, type JobProblemKind } from '@conclave/center-api';
import { type JobRecord } from '@conclave/config-model';
import { type JobMark } from './episode-rows.js';
import { endOf, isBad, lastOutcome, problemsOf, startOf } from './job-problems.js';

/** An episode ends after this long without a problem, so a job that fails every other run has only one. */
const quietMs = 10 * 60_000;

const noMark: JobMark = { kinds: [], at: 0, covered: [] };

export interface EpisodeStep {
  readonly mark: JobMark;
  /** Absent when an episode ends without a success, because the job was disabled. */
  readonly event?: JobEvent['kind'];
}

/**
 * The next thing to store about a job, if there is one. An episode reports each kind of problem once, including
 * one that a success has followed since the last check.
 */
export function nextStep(record: JobRecord, now: number, mark = noMark): EpisodeStep | undefined {
  const bad = [...record.entries, record.lastFailure ?? []].flat().filter(isBad);
  const current = problemsOf(record, now).map(({ kind }) => kind);
  const uncovered = bad.filter((entry) => !mark.covered.includes(startOf(entry)));
  const event = [...current, ...uncovered.map(({ state }) => state)].find((kind) => !isReported(kind, mark));
  if (event !== undefined) return { event, mark: { ...mark, kinds: [...mark.kinds, event], at: now } };
  if (mark.kinds.length === 0 || current.length > 0) return undefined;
  if (now < Math.max(mark.at, ...uncovered.map(endOf)) + quietMs) return undefined;
  const ended = { kinds: [], at: now, covered: [...new Set(bad.map(startOf))] };
  return { mark: ended, ...(lastOutcome(record)?.state === 'succeeded' && { event: 'recovered' }) };
}

/** The first instance after an outage records the overdue times as missed, which is no news. */
function isReported(kind: JobProblemKind, { kinds }: JobMark): boolean {
  return kinds.includes(kind) || (kind === 'missed' && kinds.includes('overdue'));
}
