import { type WorkRecorder } from '../base/request-source.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { type Doubt } from '../config/resources/live-resource.js';
import { type LoginComparison } from './login-comparison.js';
import { type LoginPool } from './login-pool.js';

export interface CurrentLoginContext<Connection> {
  readonly name: string;
  readonly clock: Clock;
  readonly comparison: LoginComparison<Connection>;
  readonly work: WorkRecorder | undefined;
  /** Called when the result of {@link doubtOf} has changed. */
  readonly changed: () => void;
}

const firstRecheckMs = 5_000;
const recheckMaxMs = 60_000;

/** Observes the pool that gets new queries: it counts them as work, and notices when missing permissions are granted. */
export class CurrentLogin<Connection> {
  pool: LoginPool<Connection> | undefined;
  private timer: Timer | undefined;
  private recheck: AbortController | undefined;

  constructor(private readonly context: CurrentLoginContext<Connection>) {}

  switchTo(next: LoginPool<Connection>): void {
    const { name, work, changed } = this.context;
    if (this.pool !== undefined) {
      next.results.compareWith(this.pool.results);
      work?.noteRebuild(name);
    }
    this.stop();
    this.pool = next;
    next.onResult = (error) => {
      const result = error === undefined ? 'succeeded' : error.cause === 'data' ? 'rejected' : 'failed';
      work?.record('query', name, result, error?.code);
      if (next.results.record(error)) changed();
    };
    this.scheduleRecheck(next, firstRecheckMs);
  }

  stop(): void {
    if (this.pool !== undefined) this.pool.onResult = undefined;
    this.timer?.cancel();
    this.recheck?.abort();
  }

  private scheduleRecheck(pool: LoginPool<Connection>, waitMs: number): void {
    if (pool.needsRecheck)
      this.timer = this.context.clock.setTimer(waitMs, () => void this.runRecheck(pool, waitMs));
  }

  private async runRecheck(pool: LoginPool<Connection>, waitedMs: number): Promise<void> {
    const { signal } = (this.recheck = new AbortController());
    const before = pool.missing?.join();
    await this.context.comparison.recheck(pool, signal);
    if (signal.aborted) return;
    const isGranted = before !== '' && !pool.needsRecheck;
    if (isGranted) pool.results.reset();
    if (pool.missing?.join() !== before) this.context.changed();
    this.scheduleRecheck(pool, Math.min(2 * waitedMs, recheckMaxMs));
  }
}

export function doubtOf<Connection>({ missing, results }: LoginPool<Connection>): Doubt | undefined {
  const errorCodes = results.failingCodes;
  return missing === undefined && errorCodes.length === 0
    ? undefined
    : { missing: missing ?? [], errorCodes };
}
