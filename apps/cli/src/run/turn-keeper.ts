import { defaultVerdictBakeMs } from '@conclave/center-api';
import { type AwaitUp } from './installation.js';
import { type Turn } from './restart-turns.js';
import { type RunHost } from './run-host.js';
import { type Traffic } from './traffic.js';

export interface KeeperContext {
  readonly traffic: Pick<Traffic, 'isRecent' | 'untilRequest' | 'isWorse'>;
  readonly wait: RunHost['wait'];
  readonly log: (message: string) => void;
}

/** By default, nginx avoids a server for 10 s after a failed connection. */
const trafficLimitMs = 15_000;
/** The time that the config center gets to roll back a release whose requests fail. It is the default bake. */
const failingLimitMs = defaultVerdictBakeMs;
const failingIntervalMs = 1_000;

/**
 * Holds this instance's restart turn. A load balancer avoids a restarted instance for a while, so an instance that had
 * traffic keeps the turn until traffic returns. It keeps it longer if that traffic fails, so that a rollback comes first.
 */
export class TurnKeeper {
  private turn: Turn | undefined;
  /** It lasts for the whole turn, because the commands between two restarts may never get a request. */
  private hadTraffic = false;
  /** Set during the wait for traffic. */
  private waiting: AbortController | undefined;

  constructor(private readonly context: KeeperContext) {}

  /** Cancels the end of the turn, because another restart is due. Returns the turn, if this instance has it. */
  retain(): Turn | undefined {
    this.waiting?.abort();
    this.waiting = undefined;
    return this.turn;
  }

  /** Call it before the command stops. */
  async begin(turn: Turn): Promise<void> {
    this.turn = turn;
    this.hadTraffic ||= turn.isExclusive() && (await this.context.traffic.isRecent());
  }

  /**
   * Ends the turn, now or when traffic has returned.
   *
   * @param exited aborts when the command exits. The turn then continues, as after any failure.
   * @param awaitUp for a command that may still be starting. The limit for traffic begins when it resolves.
   */
  end(exited: AbortSignal, awaitUp?: AwaitUp): void {
    const { turn } = this;
    if (turn === undefined || this.waiting !== undefined) return;
    if (this.hadTraffic && turn.isExclusive()) void this.endAfterTraffic(turn, exited, awaitUp);
    else this.release();
  }

  private async endAfterTraffic(
    turn: Turn,
    exited: AbortSignal,
    awaitUp: AwaitUp | undefined,
  ): Promise<void> {
    const waiting = (this.waiting = new AbortController());
    const signal = AbortSignal.any([waiting.signal, exited]);
    const resumeLimits = turn.pauseLimits();
    try {
      await this.untilTraffic(signal, awaitUp);
      await this.whileFailing(signal);
      signal.throwIfAborted();
      this.release();
    } catch {
      // Another restart is due, or the command has exited.
    } finally {
      resumeLimits();
      if (this.waiting === waiting) this.waiting = undefined;
    }
  }

  private async untilTraffic(cancelled: AbortSignal, awaitUp: AwaitUp | undefined): Promise<void> {
    const done = new AbortController();
    const signal = AbortSignal.any([cancelled, done.signal]);
    try {
      await Promise.race([this.context.traffic.untilRequest(signal), this.untilLimit(signal, awaitUp)]);
    } finally {
      done.abort();
    }
  }

  private async whileFailing(signal: AbortSignal): Promise<void> {
    const { traffic, wait, log } = this.context;
    for (
      let waitedMs = 0;
      waitedMs < failingLimitMs && (await traffic.isWorse());
      waitedMs += failingIntervalMs
    ) {
      if (waitedMs === 0)
        log(
          `more requests fail than before the restart; the next instance waits for up to ${failingLimitMs / 1_000} s`,
        );
      await wait(failingIntervalMs, signal);
    }
  }

  private async untilLimit(signal: AbortSignal, awaitUp: AwaitUp | undefined): Promise<void> {
    const { wait, log } = this.context;
    await awaitUp?.(signal);
    await wait(trafficLimitMs, signal);
    log(`no traffic has returned within ${trafficLimitMs / 1_000} s; the next instance may restart now`);
  }

  private release(): void {
    this.turn?.end();
    this.turn = undefined;
    this.hadTraffic = false;
  }
}
