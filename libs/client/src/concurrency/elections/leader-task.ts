import { abortable, cancellationOf, pause, settledWithin } from '../../base/cancellation.js';
import { durationMs } from '../../base/duration.js';
import { LeadershipLostError, type LossReason } from '../../base/errors.js';
import { whenAborted } from '../../base/stop.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { type Election } from './election.js';
import { type Leadership } from './leadership.js';
import { cooldownMs, type ParticipateOptions } from './participation.js';

export interface RunAsLeaderOptions extends Omit<ParticipateOptions, 'eligible$'> {
  /**
   * Stops participating: `leadership.stopping` aborts, the function may finish, then the key is deleted.
   * Default: none.
   */
  readonly signal?: AbortSignal;
  /**
   * After a loss, `restart` campaigns again once the function settles. `throw` rejects with
   * `LeadershipLostError` once it settles or `drain` expires. `exit` exits with code 1 unless it settles
   * within `margin`, after which another leader may exist. Default: `restart`.
   */
  readonly onLost?: 'restart' | 'throw' | 'exit';
}

type Outcome = { readonly kind: 'returned' } | { readonly kind: 'threw'; readonly error: unknown };

/** A function that runs while this process leads. Invariant: it runs at most once at a time. */
export class LeaderTask {
  private readonly drainMs: number;

  constructor(
    private readonly election: Election,
    private readonly context: ConcurrencyContext,
    private readonly fn: (leadership: Leadership) => Promise<void>,
    private readonly options: RunAsLeaderOptions,
    private readonly marginMs: number,
  ) {
    this.drainMs = durationMs(options.drain ?? '5s', 'drain');
    cooldownMs(options.cooldown, context.random);
  }

  /**
   * Campaigns and runs the function, until it returns or throws while it leads, the signal aborts, or a loss
   * ends it.
   */
  async run(): Promise<void> {
    const { value, signal } = this.options;
    for (;;) {
      const leadership = await this.election.campaign({
        ...(value === undefined ? {} : { value }),
        ...(signal === undefined ? {} : { signal }),
      });
      const { clock, random, closing } = this.context;
      if ((await this.lead(leadership)) || closing.aborted) return;
      await abortable(pause(clock, cooldownMs(this.options.cooldown, random), closing), signal);
    }
  }

  /**
   * Runs the function for one leadership. Returns true when the function is done, false when it should lead
   * again.
   */
  private async lead(leadership: Leadership): Promise<boolean> {
    const work = leadership.runWithin(() => Promise.resolve().then(() => this.fn(leadership)));
    const outcome: Promise<Outcome> = work.then(
      () => ({ kind: 'returned' }),
      (error: unknown) => ({ kind: 'threw', error }),
    );
    leadership.waitUntil(outcome);
    const end = await Promise.race([outcome, leadership.done, this.aborted(leadership)]);
    if (end === 'aborted') return this.cancelled(leadership, outcome);
    // The clock decides: a function that returns after a long stall may have outlived its leadership.
    const isHeld = leadership.isHeld();
    if (typeof end === 'object') {
      const wasAsked = leadership.stopping.aborted;
      if (isHeld) await leadership.resign();
      if (end.kind === 'threw' && (isHeld || wasAsked)) throw end.error;
      // The leadership was resigned while the function ran. The function runs again at the next election.
      if (isHeld) return !wasAsked;
    }
    const how = await leadership.done;
    if (how === 'resigned') return this.settledBeforeNext(outcome);
    // The lost session is revoked only when its leaderships have resigned and their functions have settled.
    void leadership.resign();
    return this.lost(how, outcome);
  }

  private aborted(leadership: Leadership): Promise<'aborted'> {
    const { signal } = this.options;
    return new Promise((resolve) => {
      if (signal === undefined) return;
      const onAbort = (): void => resolve('aborted');
      if (signal.aborted) return onAbort();
      void leadership.done.then(whenAborted(signal, onAbort));
    });
  }

  private async cancelled(leadership: Leadership, outcome: Promise<Outcome>): Promise<never> {
    await leadership.resign({ drain: this.drainMs });
    const end = await Promise.race([outcome, Promise.resolve(undefined)]);
    if (end?.kind === 'threw') throw end.error;
    throw cancellationOf(this.options.signal ?? AbortSignal.abort());
  }

  private async lost(reason: LossReason, outcome: Promise<Outcome>): Promise<false> {
    const { onLost = 'restart' } = this.options;
    const { clock, host } = this.context;
    const error = new LeadershipLostError(
      `the leadership is lost (${reason}) while its function ran`,
      reason,
    );
    switch (onLost) {
      case 'restart':
        // A client that closes has already waited for the function.
        return this.context.closing.aborted ? false : this.settledBeforeNext(outcome);
      case 'throw':
        await settledWithin(clock, this.drainMs, outcome);
        throw error;
      case 'exit': {
        let settled = false;
        void outcome.then(() => (settled = true));
        await settledWithin(clock, this.marginMs, outcome);
        if (!settled) host.exit(1);
        throw error;
      }
    }
  }

  /**
   * Waits until the function has settled, before it may lead again. An error that it throws after the end of
   * its leadership is passed on.
   */
  private async settledBeforeNext(outcome: Promise<Outcome>): Promise<false> {
    try {
      await abortable(outcome, this.options.signal);
      return false;
    } catch (error) {
      await settledWithin(this.context.clock, this.drainMs, outcome);
      throw error;
    }
  }
}
