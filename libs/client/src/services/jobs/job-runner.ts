import { type Clock, dateAt } from '../../base/runtime.js';
import { type Lease } from '../../lease/lease.js';
import { type JobLog } from './job-context.js';
import { type EndRun, type JobLedger, type Occasion } from './job-ledger.js';
import { type MarkerStore, RunMarkers } from './run-markers.js';

/** What has become of a scheduled time in this process. */
export type RunOutcome =
  | 'ran'
  | 'failed'
  /** This process is not the leader. */
  | 'following'
  /** Another instance has claimed this run. */
  | 'taken'
  /** An earlier run is still in progress, and the job has `waitForCompletion`. */
  | 'busy'
  /** The store did not respond. */
  | 'unavailable'
  /** The process came too late to be sure that no other instance has run the job. */
  | 'missed'
  /** The application shuts down. */
  | 'stopping';

/** What a job's function receives. */
export interface JobRun {
  /** The scheduled time, also for a run that catches up. For a requested run, the time of the request. */
  readonly dueAt: Date;
  /** Aborts when the run should finish: at a shutdown, or when it may no longer be exclusive. */
  readonly signal: AbortSignal;
}

export interface RunnerParts {
  readonly name: string;
  readonly ttlMs: number;
  readonly catchUpMs: number | undefined;
  readonly clock: Clock;
  readonly ledger: Pick<JobLedger, 'claim'> & Partial<Pick<JobLedger, 'clock' | 'times'>>;
  /** Present for a job with `waitForCompletion`. */
  readonly markers: MarkerStore | undefined;
  readonly stopping: AbortSignal;
  readonly log: JobLog;
  readonly count: (outcome: RunOutcome) => void;
}

/** Claims the runs of one job, and calls its function for those that it wins. */
export class JobRunner {
  private isRunning = false;
  /** The newest time that an outage has prevented. */
  private unavailableAt: number | undefined;
  private readonly markers: RunMarkers | undefined;

  constructor(private readonly parts: RunnerParts) {
    this.markers = parts.markers && new RunMarkers(parts.markers, parts.clock, parts.ttlMs);
  }

  /** Settles like the function, or resolves to undefined if this instance does not call it. */
  async run(occasion: Occasion, work: (run: JobRun) => Promise<unknown>): Promise<unknown> {
    const { stopping, count } = this.parts;
    const { markers } = this;
    const end = await this.claim(occasion);
    if (end === undefined) return undefined;
    const call = (signal: AbortSignal): Promise<unknown> =>
      recorded(() => work({ dueAt: dateAt(occasion.at), signal }), end, count);
    if (markers === undefined) return call(stopping);
    // The marker follows the claim, so that a skipped time is also skipped by late instances.
    const marker = await this.mark(markers, occasion);
    if (typeof marker !== 'string') return this.runExclusively(markers, marker, call);
    if (marker === 'busy') count(marker);
    return end(marker === 'busy' ? 'skipped' : 'missed');
  }

  private async claim(occasion: Occasion): Promise<EndRun | undefined> {
    const { ledger, clock, ttlMs, stopping, log, count } = this.parts;
    const end = await ledger.claim(occasion).catch((error: unknown) => {
      this.reportOutage(occasion, 'it could not be claimed', error);
      return 'unavailable' as const;
    });
    if (end === 'unavailable') return undefined;
    if (end === undefined) return void count(stopping.aborted ? 'stopping' : 'taken');
    const lateMs = (ledger.clock ?? clock).wall() - occasion.at;
    if (occasion.trigger === 'catch-up')
      log('warn', `${this.title(occasion)} was missed, and is caught up now`);
    // An instance that does not use the record relies on the claim alone, which may have expired by then.
    if (occasion.trigger !== undefined || lateMs < ttlMs / 2) return end;
    log('error', `${this.title(occasion)} was claimed ${lateMs} ms after it was due, too late to be run`);
    count('missed');
    return void (await end('missed'));
  }

  private async runExclusively(
    markers: RunMarkers,
    marker: Lease,
    call: (stop: AbortSignal) => Promise<unknown>,
  ): Promise<unknown> {
    const loss = new AbortController();
    const onLoss = (): void => {
      this.parts.log(
        'error',
        `${this.title()} is still running, but its marker is no longer renewed (${marker.lossReason}), so runs are skipped until it expires, and may overlap this one afterwards; end the run when its signal aborts`,
      );
      loss.abort(marker.signal.reason);
    };
    marker.signal.addEventListener('abort', onLoss);
    this.isRunning = true;
    try {
      return await call(AbortSignal.any([this.parts.stopping, loss.signal]));
    } finally {
      this.isRunning = false;
      marker.signal.removeEventListener('abort', onLoss);
      await markers.remove(marker);
    }
  }

  private async mark(markers: RunMarkers, occasion: Occasion): Promise<Lease | 'busy' | 'missed'> {
    const { log, stopping } = this.parts;
    const skipped = `${this.title()} was skipped`;
    if (this.isRunning) {
      log(
        'warn',
        `${skipped}: its earlier run in this instance has not ended; if that run hangs, restart the instance`,
      );
      return 'busy';
    }
    try {
      const marker = await (this.isCatchingUp(occasion)
        ? markers.setAfterExpiry(() => this.isNewest(occasion), stopping)
        : markers.set());
      if (marker !== null) return marker ?? 'missed';
      log(
        'warn',
        `${skipped}: an earlier run is still marked as running; if its instance has stopped, the marker expires within ${markers.ttlMs / 1_000} s`,
      );
      return 'busy';
    } catch (error) {
      this.reportOutage(occasion, 'it could not be marked as running', error);
      return 'missed';
    }
  }

  /** A late run after an outage counts too, because a time that it skips is not caught up. */
  private isCatchingUp({ at, trigger }: Occasion): boolean {
    return this.parts.catchUpMs !== undefined && (trigger === 'catch-up' || at === this.unavailableAt);
  }

  private isNewest({ at }: Occasion): boolean {
    const { ledger, clock } = this.parts;
    return (ledger.times?.after(at) ?? Infinity) > (ledger.clock ?? clock).wall();
  }

  /** The ledger retries a time, and only its first failure is logged and counted. */
  private reportOutage(occasion: Occasion, problem: string, error: unknown): void {
    if (this.unavailableAt === occasion.at) return;
    this.unavailableAt = occasion.at;
    this.parts.log(
      'error',
      `${this.title(occasion)} has not run here yet, and may be missed: ${problem}`,
      error,
    );
    this.parts.count('unavailable');
  }

  private title(occasion?: Occasion): string {
    return `schedule '${this.parts.name}'${occasion === undefined ? '' : `, due ${dateAt(occasion.at).toISOString()},`}`;
  }
}

/** Settles like the work, after its result has been counted and passed to `end`. */
export async function recorded(
  work: () => Promise<unknown>,
  end: EndRun,
  count: (outcome: RunOutcome) => void,
): Promise<unknown> {
  let result: unknown;
  try {
    result = await work();
  } catch (error) {
    count('failed');
    await end({ error });
    throw error;
  }
  count('ran');
  await end('succeeded');
  return result;
}
