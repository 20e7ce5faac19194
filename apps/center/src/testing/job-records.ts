import { type JobEntry, type JobRecord, jobRows } from '@conclave/config-model';

/** The stored record of an hourly job that an instance has registered at `now`. */
export function jobRecord(now: number, fields: Partial<JobRecord> = {}): string {
  const at = Math.floor(now);
  return jobRows.record.encode({
    kind: 'once',
    schedule: { expression: '0 * * * *', timeZone: 'Europe/Berlin', isEnabled: true },
    since: at,
    through: at,
    nextAt: at + 3_600_000,
    graceMs: 60_000,
    seenAt: at,
    clusterId: 1n,
    entries: [],
    ...fields,
  });
}

/** A run that began at `time`, and took a second unless it is still running. */
export function jobRun(state: JobEntry['state'], time: number, fields: Partial<JobEntry> = {}): JobEntry {
  const at = Math.floor(time);
  return {
    state,
    at,
    id: `run-${at}`,
    startedAt: at,
    instance: 'pod-1',
    ...(state !== 'running' && { durationMs: 1_000 }),
    ...(state === 'failed' && { error: 'Error ECONNRESET' }),
    ...fields,
  };
}
