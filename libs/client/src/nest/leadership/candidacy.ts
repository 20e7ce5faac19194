import { type FailedElection, outcomeReasonMax } from '@conclave/config-model';
import { BehaviorSubject, combineLatest, distinctUntilChanged, map, type Observable } from 'rxjs';
import { isConclaveError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type ConclaveClient } from '../../client.js';
import { coordinationLogOf } from '../../concurrency/claims/coordination-log.js';
import { type LeaderInfo } from '../../concurrency/elections/election.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { jobSupportOf } from '../../services/schedules.js';
import { logger } from '../module/logger.js';

export interface CandidacyContext {
  readonly client: ConclaveClient;
  readonly election: string;
  readonly clock: Clock;
  readonly candidates: () => Promise<readonly LeaderInfo[]>;
}

const pollMs = 2_000;
const backoff = { firstMs: 2_000, maxMs: 60_000 } as const;
/** Only its next election shows whether a standby has recovered, and that may never come. */
const reportedMs = 3_600_000;

/**
 * Decides whether an application is a candidate in one election. A leader whose `@OnElected` has failed yields as soon
 * as another candidate waits. Alone, it keeps leading, because its other work may still be useful.
 */
export class Candidacy {
  private readonly eligible = new BehaviorSubject(true);
  private readonly pauses = new BehaviorSubject(0);
  readonly eligible$: Observable<boolean> = combineLatest([this.eligible, this.pauses]).pipe(
    map(([isEligible, pauses]) => isEligible && pauses === 0),
    distinctUntilChanged(),
  );
  private leadership: Leadership | undefined;
  /** Set while the current leadership has a failure. */
  private reason: string | undefined;
  /** The leaderships in a row that have failed. */
  private failures = 0;
  private isWithdrawn = false;
  private timer: Timer | undefined;

  constructor(private readonly context: CandidacyContext) {}

  withdraw(): void {
    this.isWithdrawn = true;
    this.timer?.cancel();
    if (this.leadership === undefined) this.eligible.next(false);
  }

  /** Stays out of the queue until the handlers of a term have settled, because the next term could not begin its work. */
  pauseUntil(settled: Promise<unknown>): void {
    this.pauses.next(this.pauses.value + 1);
    void settled.then(() => this.pauses.next(this.pauses.value - 1));
  }

  /** Call it when a leadership begins or ends. */
  follow(leadership: Leadership | undefined): void {
    const { reason, leadership: previous } = this;
    if (leadership === previous) return;
    [this.leadership, this.reason] = [leadership, undefined];
    this.timer?.cancel();
    if (leadership !== undefined) return this.report(undefined);
    if (this.isWithdrawn) return this.eligible.next(false);
    if (reason === undefined) this.failures = 0;
    else this.rest(reason);
  }

  /** @param title the `@OnElected` method of the current leadership that has thrown. */
  fail(title: string, error: unknown): void {
    if (this.leadership === undefined || this.reason !== undefined || this.isWithdrawn || isAbort(error))
      return;
    const kind = jobSupportOf(this.context.client.schedules)?.configuration.errorKind(error) ?? 'an error';
    this.reason = `${title} threw ${kind}`.slice(0, outcomeReasonMax);
    this.report({ state: 'leading', reason: this.reason });
    void this.yieldToCandidate(this.leadership);
  }

  private async yieldToCandidate(leadership: Leadership): Promise<void> {
    const { candidates, clock, election } = this.context;
    // The client reports an outage by itself, and the next poll repeats the read.
    const waiting = await candidates().catch(() => []);
    if (this.leadership !== leadership || this.isWithdrawn) return;
    if (waiting.every(({ term }) => term === leadership.term))
      return void (this.timer = clock.setTimer(pollMs, () => void this.yieldToCandidate(leadership)));
    logger.warn(`yields the leadership of '${election}' to another candidate, because ${this.reason}`);
    this.eligible.next(false);
  }

  private rest(reason: string): void {
    const { clock } = this.context;
    this.report({ state: 'yielded', reason });
    this.timer = clock.setTimer(Math.min(backoff.maxMs, backoff.firstMs * 2 ** this.failures), () => {
      this.timer = clock.setTimer(reportedMs, () => this.report(undefined));
      this.eligible.next(true);
    });
    this.failures += 1;
  }

  private report(failure: Omit<FailedElection, 'name'> | undefined): void {
    coordinationLogOf(this.context.client)?.setFailure(this.context.election, failure);
  }
}

function isAbort(error: unknown): boolean {
  return isConclaveError(error)
    ? error.code === 'cancelled'
    : (error as Partial<Error> | undefined)?.name === 'AbortError';
}
