import { CenterError, type JobFailure, type JobName, type JobStatus } from '@conclave/center-api';
import { LRUCache } from 'lru-cache';
import { type CenterClock, type DefectLog } from '../runtime/runtime.js';
import { classify, storeFailure } from '../store/store-errors.js';

const firstRetryMs = 1_000;
const lastRetryMs = 30_000;
/** A permanent error is logged again after this time. */
const logEveryMs = 10 * 60_000;
const messageLengthMax = 500;

/** The successes and failures of one job. A part is the key of a task, or a symbol for what the runner does. */
export class JobRecord {
  /** Only a job with an election leaves `active`. */
  phase: 'idle' | 'standby' | 'active' = 'active';
  /** The number of consecutive failures of each failing part. */
  private readonly failures = new Map<string | symbol, number>();
  private readonly loggedAt = new LRUCache<string, number>({ max: 100 });
  private lastSuccessAt: number | undefined;
  private lastFailure: JobFailure | undefined;

  constructor(
    private readonly name: JobName,
    private readonly clock: CenterClock,
    private readonly log: DefectLog,
  ) {}

  status(): JobStatus {
    const { name, phase, lastSuccessAt, lastFailure } = this;
    const working = phase === 'active' && lastSuccessAt !== undefined ? 'ok' : 'idle';
    return {
      name,
      state: phase === 'standby' ? phase : this.failures.size > 0 ? 'failing' : working,
      ...(lastSuccessAt === undefined ? {} : { lastSuccessAt }),
      ...(lastFailure === undefined ? {} : { lastFailure }),
    };
  }

  succeeded(): void {
    this.lastSuccessAt = this.clock.wall();
  }

  /** The part works again, or no longer exists. */
  clear(part: string | symbol): void {
    this.failures.delete(part);
  }

  /** @returns the milliseconds until the next attempt. Only permanent errors back off, so work resumes soon after an outage. */
  failed(part: string | symbol, error: unknown): number {
    const count = this.failures.get(part) ?? 0;
    this.failures.set(part, count + 1);
    const [at, kind] = [this.clock.wall(), classify(error)];
    const explained = storeFailure(error) ?? error;
    const message = (explained instanceof Error ? explained.message : String(explained)).slice(
      0,
      messageLengthMax,
    );
    this.lastFailure = { at, kind, message };
    if (kind !== 'permanent') return firstRetryMs;
    if (Math.abs(at - (this.loggedAt.get(message) ?? Infinity)) >= logEveryMs) {
      this.loggedAt.set(message, at);
      const isExpected = explained instanceof CenterError || !(explained instanceof Error);
      this.log.report(
        `the background job ${this.name} failed and will be retried: ${isExpected ? message : explained.stack}`,
      );
    }
    return Math.min(lastRetryMs, firstRetryMs * 2 ** count);
  }
}
