import { type ConclaveClient, createClient } from '@conclave/client';
import { type JobEntry, jobEntriesMax, type JobRecord, jobRows } from '@conclave/config-model';
import { CronTime } from 'cron';

export const minuteMs = 60_000;
const names = ['4xk2p', 'b7wq9', 'zt5mn'].map((suffix) => `billing-worker-7d9f8c6b5d-${suffix}`);

/** The job with a number runs once a minute, in this second. */
const secondOf = (job: number): number => job % 60;
const nameOf = (job: number): string => `job-${String(job).padStart(4, '0')}`;
const scheduleOf = (job: number): { readonly expression: string; readonly timeZone: string } => ({
  expression: `${secondOf(job)} * * * * *`,
  timeZone: 'UTC',
});

/** Three instances in this process, which all have the same jobs. */
export class JobFleet implements AsyncDisposable {
  /** The scheduled time of each run so far. */
  readonly runs: number[] = [];
  /** Warnings of the SDK, and claims that failed. */
  readonly problems: string[] = [];
  private readonly clients: readonly ConclaveClient[];
  private readonly jobs: readonly number[];
  private timer: NodeJS.Timeout | undefined;

  constructor(url: string, jobs: number) {
    this.jobs = Array.from({ length: jobs }, (_, job) => job);
    this.clients = names.map((instanceId) =>
      createClient({
        endpoints: [url],
        scope: 'global',
        // The benchmark counts writes, so a busy machine should only delay them.
        requestTimeout: '30s',
        config: { app: 'billing', env: 'prod', instanceId, cache: false, report: false, environment: {} },
        onWarning: ({ message }) => void this.problems.push(message),
      }),
    );
  }

  /** Starts the jobs with `schedules.job`. Their records are full from the start. */
  async record(): Promise<void> {
    const [{ kv }] = this.clients;
    const { clusterId } = await kv.txn().commit();
    const keyOf = (job: number): string => jobRows.record.key(`schedules/${nameOf(job)}/`);
    // One at a time: parsing the schedules of three instances at once would block this process for seconds.
    for (const job of this.jobs) {
      await kv.put(keyOf(job), jobRows.record.encode(fullRecord(job, clusterId)));
      for (const { schedules } of this.clients)
        schedules.job(nameOf(job), ({ dueAt }) => this.runs.push(dueAt.getTime()), {
          parser: CronTime,
          schedule: scheduleOf(job),
        });
    }
  }

  /** Starts the jobs with `schedules.claim`, which leaves no record. */
  claim(dueMs = Math.ceil(Date.now() / 1_000) * 1_000): void {
    const tick = (): void => {
      const dueAt = new Date(dueMs);
      for (const job of this.jobs.filter((each) => secondOf(each) === dueAt.getUTCSeconds()))
        for (const { schedules } of this.clients)
          schedules.claim(nameOf(job), dueAt).then(
            (isClaimed) => isClaimed && this.runs.push(dueMs),
            (error: unknown) => this.problems.push(String(error)),
          );
      this.claim(dueMs + 1_000);
    };
    this.timer = setTimeout(tick, dueMs - Date.now());
  }

  /** The bytes of all current keys and values, and those of the average record. */
  async sizes(): Promise<{ readonly live: number; readonly record: number }> {
    const { entries } = await this.clients[0].kv.range('schedules/', { prefix: true });
    const bytesOf = (suffix: string): number =>
      entries.reduce((sum, { key, text }) => sum + (key.endsWith(suffix) ? key.length + text.length : 0), 0);
    return { live: bytesOf(''), record: bytesOf('/record') / this.jobs.length };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.timer);
    await Promise.all(this.clients.map((client) => client.close()));
  }
}

/** The record after 20 successful runs. */
function fullRecord(job: number, clusterId: bigint): JobRecord {
  const now = Date.now();
  const through = now - ((now - secondOf(job) * 1_000) % minuteMs);
  const entries = Array.from({ length: jobEntriesMax }, (_, run): JobEntry => {
    const at = through - (jobEntriesMax - 1 - run) * minuteMs;
    const id = String(run).padStart(12, '0');
    const instance = names[run % names.length];
    return { state: 'succeeded', at, id, startedAt: at + 10, durationMs: 0, instance, releases: [] };
  });
  return {
    ...{ kind: 'once', app: 'billing', env: 'prod', schedule: { ...scheduleOf(job), isEnabled: true } },
    ...{ since: entries[0].at - 1, through, nextAt: through + minuteMs, graceMs: minuteMs / 2, seenAt: now },
    ...{ clusterId, entries, lastSuccess: entries.at(-1) },
  };
}
