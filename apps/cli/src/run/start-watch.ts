import { failuresMax } from '@conclave/client/internal';
import { lateStartReasons } from '@conclave/config-model';
import { type RunHost } from './run-host.js';
import { type StartProgress, type StartSigns } from './start-signs.js';

type HealthCheck = () => Promise<{ readonly healthy: boolean; readonly reason: string }>;

export interface WatchContext extends Pick<RunHost, 'now' | 'wait'> {
  readonly signs: Pick<StartSigns, 'progress' | 'isStarting' | 'hasStarted'>;
  /** The time that a start may take: until then a failed check does not count, and silence is no success. */
  readonly presumedMs: number;
}

export interface WatchedStart {
  readonly startedAt: number;
  /** Runs `--health`. */
  readonly health: HealthCheck | undefined;
  /** Called once if the start becomes late. */
  readonly onLate?: (() => void) | undefined;
}

/** A command that is known to be starting gets far more time. */
const startingLimitMs = 5 * 60_000;
/** A start is late when it takes this much longer than the last one. */
const lateMarginMs = 10_000;
const signsIntervalMs = 200;
/** As for the SDK's health checks. */
const healthIntervalMs = 2_000;

const problems: Readonly<Partial<Record<StartProgress, string>>> = {
  unmarked:
    'the application had not started 5 minutes after --settle: its NestJS bootstrap had not ended, or it had not called markUp()',
  silent:
    'the command had not started 5 minutes after --settle: it neither listened nor reported its start, as it did before the restart; if that is intended, restart conclave run or pass --health',
};

/** Decides when a start is up, is late, or has failed. */
export class StartWatch {
  private lastStartMs: number;
  /** When the running command was started, if it was still starting at the last look. */
  private startingSince: number | undefined;

  constructor(private readonly context: WatchContext) {
    this.lastStartMs = context.presumedMs;
  }

  /** True while the command is known to be starting, and takes much longer than its last start. */
  get isLate(): boolean {
    const { now, signs } = this.context;
    if (this.startingSince === undefined || !signs.isStarting) return false;
    return now() - this.startingSince >= this.lastStartMs + lateMarginMs;
  }

  /** What a late start waits for. Undefined for any other. */
  get lateReason(): string | undefined {
    if (!this.isLate) return undefined;
    return this.context.signs.progress === 'unmarked' ? lateStartReasons.unmarked : lateStartReasons.silent;
  }

  /** Call it when the command starts. */
  reset(): void {
    this.startingSince = undefined;
  }

  /** Resolves to undefined when the application is up, and otherwise to the reason. Never rejects. */
  async untilUp(start: WatchedStart, signal: AbortSignal): Promise<string | undefined> {
    const { health, startedAt } = start;
    try {
      const problem = health && (await this.untilHealthy(health, startedAt, signal));
      // A health check can pass while an SDK's application is still starting.
      if (problem !== undefined || (health && !this.context.signs.isStarting)) return problem;
      return await this.untilStarted(start, signal);
    } catch {
      return 'the command was replaced before it was up';
    }
  }

  private async untilHealthy(
    health: HealthCheck,
    startedAt: number,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { now, wait, presumedMs } = this.context;
    for (let failures = 0; ; await wait(healthIntervalMs, signal)) {
      const counts = now() >= startedAt + presumedMs;
      const { healthy, reason } = await health();
      if (healthy) return undefined;
      if (counts && (failures += 1) === failuresMax)
        return `the command was not up after ${presumedMs} ms: ${reason}; if it needs longer to start, increase --settle`;
    }
  }

  private async untilStarted(
    { startedAt, onLate }: WatchedStart,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { now, wait, signs, presumedMs } = this.context;
    let [wasLate, isMeasured] = [false, false];
    for (; ; await wait(signsIntervalMs, signal)) {
      const { progress, isStarting, hasStarted } = signs;
      const elapsedMs = now() - startedAt;
      this.startingSince = isStarting ? startedAt : undefined;
      if (hasStarted && !isMeasured) this.lastStartMs = elapsedMs;
      isMeasured = hasStarted;
      if (progress === 'up' || (progress === 'unknown' && elapsedMs >= presumedMs)) return undefined;
      if (elapsedMs >= presumedMs + startingLimitMs) return problems[progress];
      if (this.isLate && !wasLate) {
        wasLate = true;
        onLate?.();
      }
    }
  }
}
