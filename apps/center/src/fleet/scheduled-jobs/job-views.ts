import { type RecordedRun, type ScheduledJob, type ScheduledJobDetail } from '@conclave/center-api';
import { type JobEntry } from '@conclave/config-model';
import { problemsOf } from './job-problems.js';
import { type StoredJob } from './job-reader.js';

/** The scope comes from the key. The record's own `app` and `env` are untrusted, so nothing uses them. */
export function jobView({ prefix, name, scope, record }: StoredJob, now: number): ScheduledJob {
  const place = { id: prefix.slice(0, -1), name, scope };
  if (record === undefined) return { ...place, isUnreadable: true };
  const { kind, schedule, nextAt, entries, lastSuccess, lastFailure } = record;
  const lastRun = entries.find(({ state }) => state === 'running') ?? entries.at(-1);
  const [problem] = problemsOf(record, now);
  return {
    ...place,
    kind,
    schedule,
    ...(nextAt !== undefined && { nextAt }),
    ...(lastRun && { lastRun: runView(lastRun) }),
    ...(lastSuccess && { lastSuccess: runView(lastSuccess) }),
    ...(lastFailure && { lastFailure: runView(lastFailure) }),
    ...(problem && { problem }),
  };
}

export function jobDetail(job: StoredJob, now: number): ScheduledJobDetail {
  const { record, request } = job;
  const runs = (record?.entries ?? []).map(runView).reverse();
  return { ...jobView(job, now), runs, ...(request && { request }) };
}

/** Leaves out the hashes, which would let a viewer of one namespace guess the values of another. */
function runView({ releases, ...run }: JobEntry): RecordedRun {
  return { ...run, ...(releases && { releases: releases.map(({ hash: _, ...release }) => release) }) };
}
