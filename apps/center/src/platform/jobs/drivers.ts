import { compare, type Comparison, type ConclaveError, type Leadership } from '@conclave/client';
import { Injectable, type OnModuleDestroy } from '@nestjs/common';
import { distinctUntilChanged, type Observable, Subscription } from 'rxjs';
import { CenterClock, DefectLog, StoreClient } from '../runtime/runtime.js';
import { isOutage } from '../store/store-away.js';

/** One period in which this center drives a job. */
export interface DriverTerm {
  /** Aborts when the term ends: the leadership is lost, the work is done, or the center stops. */
  readonly signal: AbortSignal;
  /** Add it to every transaction. The store then rejects the writes of a former driver. */
  readonly fence: Comparison;
}

/** Background work that one center at a time performs. */
export interface DrivenJob {
  readonly name: string;
  /** Emits whether the store contains work. Without work, the center holds no lease and writes nothing. */
  readonly isNeeded$: Observable<boolean>;
  /** Runs until `term.signal` aborts. After an error, the center resigns and campaigns again. */
  drive(term: DriverTerm): Promise<void>;
}

/** Another center takes over this long after the driver has crashed. */
const driverTtl = '10s';
const retryMs = 1_000;

/** The name of a job's election, as `conclave elect` and `etcdctl elect` take it. */
export function driverElection(job: string): string {
  return `/conclave/drivers/${job}`;
}

/** Elects one center per job. To start idle members' centers, add the job's keys to `process/center-wake-up.ts`. */
@Injectable()
export class Drivers implements OnModuleDestroy {
  private readonly jobs = new Subscription();

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly defects: DefectLog,
  ) {}

  onModuleDestroy(): void {
    this.jobs.unsubscribe();
  }

  /** Campaigns whenever the job is needed, until the center stops. */
  add(job: DrivenJob): void {
    let campaign: AbortController | undefined;
    const onNeed = (isNeeded: boolean): void => {
      campaign?.abort();
      campaign = isNeeded ? new AbortController() : undefined;
      if (campaign !== undefined) void this.campaign(job, campaign.signal);
    };
    // Requests to the center report a watch that the store denies.
    this.jobs.add(
      job.isNeeded$.pipe(distinctUntilChanged()).subscribe({ next: onNeed, error: () => undefined }),
    );
    this.jobs.add(() => campaign?.abort());
  }

  private async campaign(job: DrivenJob, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.serveTerm(job, signal);
      } catch (error) {
        if ((error as Partial<ConclaveError> | undefined)?.code === 'closed') return;
        if (!isOutage(error) && !signal.aborted) this.defects.report(error);
      }
      if (!signal.aborted) await new Promise<void>((resolve) => void this.clock.setTimer(retryMs, resolve));
    }
  }

  /** Each term has its own session, because the client's shared one would be renewed after the work is done. */
  private async serveTerm(job: DrivenJob, signal: AbortSignal): Promise<void> {
    const session = await this.client.locks.session({ ttl: driverTtl, signal });
    try {
      const election = this.client.elections.election(driverElection(job.name), { raw: true, session });
      await job.drive(termOf(await election.campaign({ signal }), signal));
    } finally {
      await session.close();
    }
  }
}

function termOf({ key, token, signal }: Leadership, needed: AbortSignal): DriverTerm {
  return { signal: AbortSignal.any([signal, needed]), fence: compare.createRevision(key).equals(token) };
}
