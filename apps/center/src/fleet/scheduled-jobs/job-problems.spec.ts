import { type JobEntry, type JobRecord, jobRows } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { jobRecord, jobRun } from '../../testing/job-records.js';
import { problemsOf } from './job-problems.js';

const minute = 60_000;
const now = 1_000 * minute;
const ago = (minutes: number): number => now - minutes * minute;
const success = (minutes: number): JobEntry =>
  jobRun('succeeded', ago(500), { durationMs: minutes * minute });
const running = (minutes: number): JobEntry => jobRun('running', ago(minutes));
const skipped: JobEntry = { state: 'skipped', at: ago(0.2) };
const disabled = { expression: '* * * * *', timeZone: 'UTC', isEnabled: false };

it.each<[string, Partial<JobRecord>, string]>([
  ['a time within its grace and the margin', { nextAt: ago(1.4) }, ''],
  ['a time after them', { nextAt: ago(1.6) }, 'overdue'],
  ['a disabled job', { nextAt: ago(9), schedule: disabled }, ''],
  ['a fast job below the floor', { entries: [success(0.1), running(4)] }, ''],
  ['a fast job above it', { entries: [success(0.1), running(6)] }, 'long-running'],
  ['a slow job at its usual pace', { lastSuccess: success(40), entries: [running(100)] }, ''],
  ['a slow job far beyond it', { lastSuccess: success(40), entries: [running(121)] }, 'long-running'],
  ['a first run within an hour', { entries: [running(59)] }, ''],
  ['a hung first run', { entries: [running(61)] }, 'long-running'],
  ['a first run that blocks', { entries: [running(2), skipped] }, 'blocking'],
  ['a job that always outlasts its interval', { entries: [success(1.5), running(2), skipped] }, ''],
  ['a run that blocks without a record of it', { nextAt: ago(2), entries: [running(3)] }, 'blocking'],
  ['such a run at its usual pace', { nextAt: ago(2), entries: [success(4), running(3)] }, ''],
  ['a skipped request', { entries: [running(2), { ...skipped, trigger: 'request' }] }, ''],
  ['a failure before a run in progress', { entries: [jobRun('failed', ago(9)), running(1)] }, 'failed'],
  ['a displaced failure', { lastFailure: jobRun('failed', ago(9)), entries: [skipped] }, 'failed'],
  ['a failure before a success', { entries: [jobRun('failed', ago(9)), jobRun('succeeded', ago(8))] }, ''],
  ['a failure before disabling', { schedule: disabled, entries: [jobRun('failed', ago(9))] }, ''],
  [
    'a failed request after it',
    { schedule: disabled, since: 0, entries: [jobRun('failed', ago(9))] },
    'failed',
  ],
  ['a miss', { entries: [success(1), { state: 'missed', at: ago(9) }] }, 'missed'],
  ['unknown times', { entries: [{ state: 'unknown', at: ago(9) }] }, ''],
])('classifies %s', (_, fields, expected) => {
  const problems = problemsOf(jobRows.record.decode(jobRecord(now, fields)), now);
  expect(problems.map(({ kind, isBlocking }) => (isBlocking ? 'blocking' : kind)).join()).toBe(expected);
});
