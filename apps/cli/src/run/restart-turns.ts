import { type DistributedMutex } from '@conclave/client';
import { type Subscription } from 'rxjs';
import { WaitingTime } from './waiting-time.js';

export interface TurnContext {
  readonly mutex: Pick<DistributedMutex, 'acquire'>;
  /** The instance that has the turn also holds this lock while it waits for traffic. */
  readonly trafficMutex: Pick<DistributedMutex, 'hold$' | 'queue$'>;
  readonly staggerMs: number;
  /** False with an explicit `--stagger`, which is the longest wait whatever the other instances do. */
  readonly isLimitPausable: boolean;
  readonly random: () => number;
  readonly now: () => number;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
}

export interface Turn {
  /** False for a turn that began without the lock, or has lost it. */
  readonly isExclusive: () => boolean;
  /** Pauses the default waiting limit of the other instances, until the result is called. */
  readonly pauseLimits: () => () => void;
  readonly end: () => void;
}

const ignore = (): undefined => undefined;
export const withoutLock: Turn = { isExclusive: () => false, pauseLimits: () => ignore, end: ignore };

/** A paused limit that has almost passed is checked this often. */
const pausedCheckMs = 1_000;

/**
 * Staggers restarts. Instances take turns through a lock. The wait has a random limit, so that a large fleet, or
 * one that cannot get the lock, still restarts within `staggerMs` of waiting time and not all at once.
 */
export class RestartTurns {
  /** Kept when a newer release interrupts the wait, so that frequent releases cannot postpone a restart forever. */
  private waited: WaitingTime | undefined;

  constructor(private readonly context: TurnContext) {}

  /**
   * Rejects only when the signal aborts.
   *
   * @param isStrict waits for a busy lock without a limit.
   */
  async take(signal: AbortSignal, isStrict = false): Promise<Turn> {
    const { mutex, staggerMs, random, now } = this.context;
    if (staggerMs === 0) return withoutLock;
    const waited = (this.waited ??= new WaitingTime(now));
    const done = new AbortController();
    const limit = new AbortController();
    const pauses = isStrict ? undefined : this.followPauses(waited);
    void this.until(waited, 0.5 + random() / 2, done.signal).then(() => isStrict || limit.abort(), ignore);
    try {
      const lock = await mutex.acquire({ signal: AbortSignal.any([signal, limit.signal]) });
      this.reset();
      return {
        isExclusive: () => lock.isHeld(),
        pauseLimits: () => this.pauseLimits(),
        end: () => void lock.release().catch(ignore),
      };
    } catch {
      signal.throwIfAborted();
      if (!limit.signal.aborted) await this.until(waited, random(), signal);
      this.reset();
      return withoutLock;
    } finally {
      pauses?.unsubscribe();
      done.abort();
    }
  }

  /** Call when no restart is due any more. */
  reset(): void {
    this.waited = undefined;
  }

  /** Resolves when the waiting time has reached this fraction of `staggerMs`. */
  private async until(waited: WaitingTime, fraction: number, signal: AbortSignal): Promise<void> {
    const { staggerMs, wait } = this.context;
    const remainingMs = (): number => fraction * staggerMs - waited.elapsedMs;
    do await wait(Math.max(remainingMs(), waited.isPaused ? pausedCheckMs : 0), signal);
    while (remainingMs() >= 1);
  }

  /** If the lock cannot be watched, the limit is not paused. */
  private followPauses(waited: WaitingTime): Subscription | undefined {
    const { trafficMutex, isLimitPausable } = this.context;
    if (!isLimitPausable) return undefined;
    const pauses = trafficMutex
      .queue$()
      .subscribe({ next: (queue) => waited.setPaused(queue.length > 0), error: ignore });
    pauses.add(() => waited.setPaused(false));
    return pauses;
  }

  private pauseLimits(): () => void {
    const held = this.context.trafficMutex.hold$().subscribe({ error: ignore });
    return () => held.unsubscribe();
  }
}
