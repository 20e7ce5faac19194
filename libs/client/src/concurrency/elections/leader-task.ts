import { abortable, cancellationOf, settledWithin } from '../../base/cancellation.js';
import { LeadershipLostError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { type ConcurrencyContext } from '../claims/context.js';
import {
  Campaign,
  type CampaignSettings,
  campaignSettings,
  type Candidate,
  type Sequel,
  type Term,
  type TermEnd,
} from './campaign.js';
import { type Election } from './election.js';
import { type Leadership } from './leadership.js';
import { type LiveLeadership } from './live-leadership.js';
import { type ParticipateOptions } from './participation.js';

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

/** How one call of the function has ended. */
type Outcome =
  /** It has returned as the leader, and was not asked to stop. */
  | { readonly kind: 'completed' }
  /** It has returned after `stopping` aborted. */
  | { readonly kind: 'stopped' }
  /** An error after the leadership's deadline or loss is mostly a result of that. */
  | { readonly kind: 'threw'; readonly error: unknown; readonly isAfterLoss: boolean }
  /** It has thrown the loss error of its own leadership. */
  | { readonly kind: 'lost'; readonly error: LeadershipLostError };

/** The warning for a leader's function that has thrown the loss error of its own leadership. */
export function interruptionWarning(title: string, name: string, error: Error): ClientWarning {
  return {
    code: 'leader-interrupted',
    message: `${title} has ended with a loss error, so this process stops leading '${name}': ${error.message}`,
    name,
  };
}

/** A function that runs while this process leads. Invariant: it runs at most once at a time. */
export class LeaderTask implements Candidate {
  private readonly settings: CampaignSettings;

  constructor(
    private readonly election: Election,
    private readonly context: ConcurrencyContext,
    private readonly fn: (leadership: Leadership) => Promise<void>,
    private readonly options: RunAsLeaderOptions,
  ) {
    this.settings = campaignSettings(options);
  }

  /**
   * Campaigns and runs the function, until it returns or throws while it leads, the signal aborts, or a loss
   * ends it.
   */
  run(): Promise<void> {
    return new Campaign(this.election, this.context, this.settings, this, this.options.signal).run();
  }

  lead(leadership: LiveLeadership): Term {
    const finished = leadership.perform(() => this.call(leadership));
    return { finished, conclude: (resigned, end) => this.conclude(leadership, finished, resigned, end) };
  }

  /** The clock decides: a function that ends after a long stall may have outlived its leadership. */
  private async call(leadership: LiveLeadership): Promise<Outcome> {
    try {
      await this.fn(leadership);
      return { kind: leadership.isHeld() && !leadership.stopping.aborted ? 'completed' : 'stopped' };
    } catch (error) {
      if (!leadership.isOwnLoss(error)) return { kind: 'threw', error, isAfterLoss: !leadership.isHeld() };
      this.context.host.warn(interruptionWarning('the function of runAsLeader', this.election.name, error));
      return { kind: 'lost', error };
    }
  }

  private async conclude(
    leadership: LiveLeadership,
    finished: Promise<Outcome>,
    resigned: Promise<void>,
    end: TermEnd,
  ): Promise<Sequel> {
    if (end === 'cancelled') return this.cancelled(leadership, finished, resigned);
    const outcome = await ifSettled(finished);
    const loss: unknown = leadership.signal.reason;
    if (outcome?.kind === 'threw' && !outcome.isAfterLoss) {
      await resigned;
      throw outcome.error;
    }
    if (loss instanceof LeadershipLostError && outcome?.kind !== 'completed') {
      const message = `the leadership is lost (${loss.lossReason}) while its function ran`;
      return this.followOnLost(leadership, new LeadershipLostError(message, loss.lossReason), finished);
    }
    await resigned;
    if (outcome?.kind === 'lost') return this.followOnLost(leadership, outcome.error, finished);
    // After a resignation while the function ran, it runs again at the next election.
    return outcome?.kind === 'completed' ? 'end' : 'again';
  }

  private async cancelled(
    leadership: LiveLeadership,
    finished: Promise<Outcome>,
    resigned: Promise<void>,
  ): Promise<never> {
    const { signal = AbortSignal.abort(), onLost = 'restart' } = this.options;
    const ending = await leadership.done;
    // `closed` is the end of a drain that the application has requested.
    if (onLost === 'exit' && ending !== 'resigned' && ending !== 'closed')
      await this.exitUnlessSettled(leadership, finished);
    await resigned;
    const outcome = await ifSettled(finished);
    if (outcome?.kind === 'threw' || (outcome?.kind === 'lost' && onLost !== 'restart')) throw outcome.error;
    throw cancellationOf(signal);
  }

  private async followOnLost(
    leadership: LiveLeadership,
    error: LeadershipLostError,
    finished: Promise<Outcome>,
  ): Promise<Sequel> {
    const { onLost = 'restart' } = this.options;
    const { clock, closing } = this.context;
    switch (onLost) {
      case 'restart':
        // A client that closes has already waited for the function.
        if (!closing.aborted) await this.settledBeforeNext(finished);
        return 'again';
      case 'throw':
        await settledWithin(clock, this.settings.drain.ms, finished);
        throw error;
      case 'exit':
        await this.exitUnlessSettled(leadership, finished);
        throw error;
    }
  }

  private async exitUnlessSettled(leadership: LiveLeadership, finished: Promise<Outcome>): Promise<void> {
    const { clock, host } = this.context;
    await settledWithin(clock, leadership.marginMs, finished);
    if ((await ifSettled(finished)) === undefined) host.exit(1);
  }

  /** Waits until the function has settled, before it may lead again. After an abort or a close, it waits at most for the drain. */
  private async settledBeforeNext(finished: Promise<Outcome>): Promise<void> {
    try {
      const untilClosed = abortable(finished, this.context.closing).catch(() =>
        settledWithin(this.context.clock, this.settings.drain.ms, finished),
      );
      await abortable(untilClosed, this.options.signal);
    } catch (error) {
      await settledWithin(this.context.clock, this.settings.drain.ms, finished);
      throw error;
    }
  }
}

/** Undefined while the function runs. */
function ifSettled(finished: Promise<Outcome>): Promise<Outcome | undefined> {
  return Promise.race([finished, Promise.resolve(undefined)]);
}
