import { type JobStatus } from '@conclave/center-api';
import { compare, type LeaseId } from '@conclave/client';
import { Injectable, type OnModuleDestroy } from '@nestjs/common';
import {
  defer,
  distinctUntilChanged,
  EMPTY,
  finalize,
  fromEvent,
  lastValueFrom,
  merge,
  type MonoTypeOperatorFunction,
  NEVER,
  Observable,
  repeat,
  retry,
  Subject,
  Subscription,
  switchMap,
  takeUntil,
  tap,
} from 'rxjs';
import { CenterClock, DefectLog, StoreClient } from '../runtime/runtime.js';
import { after } from '../runtime/timing.js';
import { isClosed } from '../store/store-errors.js';
import { JobRecord } from './job-record.js';
import { electionOf, type Job, type Term } from './job.js';
import { TaskQueue } from './task-queue.js';

/** Another center takes over this long after the elected one has crashed. */
const electionTtl = '10s';
const campaignPauseMs = 1_000;

const triggerPart = Symbol('trigger');
const needPart = Symbol('need');

/** Adds tasks that no trigger announces. */
export type JobQueue<Task> = Pick<TaskQueue<Task>, 'push' | 'pushAfter'>;

/**
 * Runs all background work of the center. To start idle members' centers for a job, add its keys to the
 * server's `supervisor/center-wake-up.ts`.
 */
@Injectable()
export class Jobs implements OnModuleDestroy {
  private readonly records: JobRecord[] = [];
  private readonly running = new Subscription();
  /** The leases of all terms and campaigns. */
  private readonly leases = new Set<LeaseId>();
  private readonly resignations = new Subject<void>();

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly log: DefectLog,
  ) {}

  onModuleDestroy(): void {
    this.running.unsubscribe();
  }

  statuses(): readonly JobStatus[] {
    return this.records.map((record) => record.status()).sort((a, b) => a.name.localeCompare(b.name));
  }

  /**
   * Ends all terms and campaigns, without waiting for the store. The jobs campaign again after a pause.
   *
   * @returns their leases, which are now safe to revoke.
   */
  resign(): readonly LeaseId[] {
    const leases = [...this.leases];
    this.resignations.next();
    return leases;
  }

  /** Runs the job until the center stops. */
  add<Task>(job: Job<Task> & { readonly electedWhile$: Observable<boolean> }): void;
  add<Task>(job: Job<Task>): JobQueue<Task>;
  add<Task>(job: Job<Task>): JobQueue<Task> | void {
    const record = new JobRecord(job.name, this.clock, this.log);
    this.records.push(record);
    if (job.electedWhile$ !== undefined)
      return this.running.add(this.elected(job, job.electedWhile$, record).subscribe());
    const stopping = new AbortController();
    this.running.add(() => stopping.abort());
    const term = { signal: stopping.signal, fence: [], isHeld: () => true };
    const queue = new TaskQueue(job, term, record, this.clock);
    this.running.add(triggered(job, term, queue, record).pipe(this.retried(record, triggerPart)).subscribe());
    return queue;
  }

  private elected<Task>(
    job: Job<Task>,
    isNeeded$: Observable<boolean>,
    record: JobRecord,
  ): Observable<unknown> {
    const term$ = abortable((signal) => this.serveTerm(job, record, signal)).pipe(
      this.retried(record, triggerPart),
    );
    const terms$ = term$.pipe(
      takeUntil(this.resignations),
      repeat({ delay: () => after(this.clock, campaignPauseMs) }),
      finalize(() => record.clear(triggerPart)),
    );
    record.phase = 'idle';
    return isNeeded$.pipe(
      tap(() => record.clear(needPart)),
      distinctUntilChanged(),
      switchMap((isNeeded) => (isNeeded ? terms$ : EMPTY)),
      this.retried(record, needPart),
    );
  }

  /**
   * Each term has its own session, because the client's shared one would be renewed after the work is done. An
   * error of the trigger ends the term, so that a center without that problem can take over.
   */
  private async serveTerm<Task>(job: Job<Task>, record: JobRecord, needed: AbortSignal): Promise<void> {
    const session = await this.client.locks.session({ ttl: electionTtl, signal: needed });
    const ended = new AbortController();
    this.leases.add(session.leaseId);
    try {
      record.phase = 'standby';
      const election = this.client.elections.election(electionOf(job.name), { raw: true, session });
      const leadership = await election.campaign({ signal: needed });
      const { key, token, signal: leading } = leadership;
      const signal = AbortSignal.any([leading, needed, ended.signal]);
      if (signal.aborted) return;
      record.phase = 'active';
      const term = {
        signal,
        fence: [compare.createRevision(key).equals(token)],
        isHeld: () => leadership.isHeld(),
      };
      const work$ = triggered(job, term, new TaskQueue(job, term, record, this.clock), record);
      await lastValueFrom(merge(work$, NEVER).pipe(takeUntil(fromEvent(signal, 'abort'))), {
        defaultValue: [],
      });
    } finally {
      ended.abort();
      record.phase = 'idle';
      await session.close().finally(() => this.leases.delete(session.leaseId));
    }
  }

  private retried<T>(record: JobRecord, part: symbol): MonoTypeOperatorFunction<T> {
    return retry({
      delay: (error) => (isClosed(error) ? NEVER : after(this.clock, record.failed(part, error))),
    });
  }
}

function triggered<Task>(
  job: Job<Task>,
  term: Term,
  queue: TaskQueue<Task>,
  record: JobRecord,
): Observable<unknown> {
  return defer(() => job.trigger(term)).pipe(
    tap((tasks) => {
      record.clear(triggerPart);
      if (job.run === undefined) record.succeeded();
      else for (const task of tasks) void queue.push(task);
    }),
  );
}

/** The signal aborts when the subscriber leaves. What the work throws after that is only its cancellation. */
function abortable(work: (signal: AbortSignal) => Promise<void>): Observable<never> {
  return new Observable((subscriber) => {
    const stopping = new AbortController();
    work(stopping.signal).then(
      () => subscriber.complete(),
      (error: unknown) => subscriber.error(error),
    );
    return () => stopping.abort();
  });
}
