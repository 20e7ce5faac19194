import { type DistributedMutex } from '@conclave/client';

export interface TurnContext {
  readonly mutex: Pick<DistributedMutex, 'acquire'>;
  readonly staggerMs: number;
  readonly random: () => number;
  readonly now: () => number;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
}

export interface Turn {
  /** False for a turn that began without the lock, or has lost it. */
  readonly isExclusive: () => boolean;
  readonly end: () => void;
}

const withoutLock: Turn = { isExclusive: () => false, end: () => undefined };

/**
 * Staggers restarts. Instances take turns through a lock. The wait has a random limit, so that a large fleet, or
 * one that cannot get the lock, still restarts within `staggerMs` and not all at once.
 */
export class RestartTurns {
  /** Kept when a newer release interrupts the wait, so that frequent releases cannot postpone a restart forever. */
  private waitingSince: number | undefined;

  constructor(private readonly context: TurnContext) {}

  /**
   * Rejects only when the signal aborts.
   *
   * @param isStrict waits for a busy lock without a limit.
   */
  async take(signal: AbortSignal, isStrict = false): Promise<Turn> {
    const { mutex, staggerMs, random, now, wait } = this.context;
    if (staggerMs === 0) return withoutLock;
    const since = (this.waitingSince ??= now());
    const remaining = (fraction: number): number => Math.max(0, since + fraction * staggerMs - now());
    const done = new AbortController();
    const limit = new AbortController();
    void wait(remaining(0.5 + random() / 2), done.signal).then(
      () => isStrict || limit.abort(),
      () => undefined,
    );
    try {
      const lock = await mutex.acquire({ signal: AbortSignal.any([signal, limit.signal]) });
      this.reset();
      return { isExclusive: () => lock.isHeld(), end: () => void lock.release().catch(() => undefined) };
    } catch {
      signal.throwIfAborted();
      if (!limit.signal.aborted) await wait(remaining(random()), signal);
      this.reset();
      return withoutLock;
    } finally {
      done.abort();
    }
  }

  /** Call when no restart is due any more. */
  reset(): void {
    this.waitingSince = undefined;
  }
}
