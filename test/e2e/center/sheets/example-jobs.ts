import { type JobEntry, type JobRecord, jobRows } from '@conclave/config-model';
import { type CenterFixture } from '../center-fixture.js';
import { exampleScope } from './example-locks.js';

const hourMs = 3_600_000;

function runAt(state: JobEntry['state'], at: number): JobEntry {
  const releases = [{ name: 'shop/billing', release: '12', hash: '' }];
  const end = state === 'running' ? {} : { durationMs: 4_200 };
  return { state, at, id: String(at), startedAt: at, instance: 'worker-7c9d4-1', releases, ...end };
}

function recordAt(now: number): JobRecord {
  const schedule = { expression: '0 * * * *', timeZone: 'Europe/Berlin', isEnabled: true };
  const times = { since: now, through: now, seenAt: now, nextAt: now + hourMs, graceMs: 60_000 };
  return { kind: 'once', schedule, ...times, clusterId: 1n, entries: [] };
}

/** Adds a scheduled job in each state to the example store. */
export async function fillJobs(fixture: CenterFixture): Promise<void> {
  const { kv } = fixture.client();
  const now = Math.floor(Date.now() / hourMs) * hourMs;
  const run = (state: JobEntry['state'], hoursAgo: number, fields: Partial<JobEntry> = {}): JobEntry => ({
    ...runAt(state, now - hoursAgo * hourMs),
    ...fields,
  });
  const [lastSuccess, lastFailure] = [
    run('succeeded', 2, { trigger: 'request', by: 'ann' }),
    run('failed', 0, { error: 'Error ECONNRESET' }),
  ];
  const missed = { state: 'missed', at: now - 6 * hourMs, until: now - 4 * hourMs, count: 3 } as const;
  const entries = [missed, run('succeeded', 3, { trigger: 'catch-up' }), lastSuccess, lastFailure];
  const hung = run('running', 3);
  const jobs: Record<string, Partial<JobRecord>> = {
    invoices: { entries, lastSuccess, lastFailure },
    'price-import': { entries: [hung, { state: 'skipped', at: now - 2 * hourMs, until: now, count: 3 }] },
    'ReportService.sendWeeklySummary': { nextAt: now - hourMs, entries: [run('succeeded', 2)] },
    'session-cleanup': { entries: [run('succeeded', 0)] },
    'stock-sync': { schedule: { expression: '*/5 * * * *', timeZone: 'UTC', isEnabled: false } },
  };
  await kv.put(jobRows.active.key(`${exampleScope}/schedules/price-import/`, hung.id), 'worker-7c9d4-1');
  for (const [name, fields] of Object.entries(jobs))
    await kv.put(
      jobRows.record.key(`${exampleScope}/schedules/${name}/`),
      jobRows.record.encode({ ...recordAt(now), ...fields }),
    );
}
