import { pause, throwIfCancelled } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { type Value } from '../../base/key-range.js';
import { whenAborted } from '../../base/stop.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { type Election } from './election.js';
import { defaultDrain, type Drain, givenDrain, type LiveLeadership } from './live-leadership.js';

export interface CampaignSettings {
  readonly value: Value | undefined;
  readonly cooldownMs: number;
  readonly drain: Drain;
}

/** @throws InvalidArgumentError for a cooldown or a drain that is no duration. */
export function campaignSettings(options: {
  readonly value?: Value;
  readonly cooldown?: Duration;
  readonly drain?: Duration;
}): CampaignSettings {
  return {
    value: options.value,
    drain: givenDrain(options.drain) ?? defaultDrain,
    cooldownMs: durationMs(options.cooldown ?? '1s', 'cooldown'),
  };
}

/** Why a term ends: its work has `finished`, its leadership is `over`, or the candidate has `cancelled` it. */
export type TermEnd = 'finished' | 'over' | 'cancelled';

/** What follows a term. */
export type Sequel = 'again' | 'end';

/** What a candidate does with one leadership. */
export interface Term {
  /** Resolves when the candidate has no more use for the leadership. */
  readonly finished: Promise<unknown>;
  /** Called once the resignation has begun. A rejection ends the campaign with that error. */
  conclude(resigned: Promise<void>, end: TermEnd): Promise<Sequel>;
}

/** The part of a campaign in which `runAsLeader` and `participate` differ. */
export interface Candidate {
  onQueued?(ahead: number): void;
  /** The candidate has left the queue without having led. */
  onWithdrawn?(): void;
  lead(leadership: LiveLeadership): Term;
}

type State =
  /** Waits until the candidate is eligible. */
  | { readonly name: 'standby' }
  | { readonly name: 'campaigning' }
  | { readonly name: 'leading'; readonly leadership: LiveLeadership }
  | {
      readonly name: 'resigning';
      readonly leadership: LiveLeadership;
      readonly term: Term;
      readonly end: TermEnd;
    }
  | { readonly name: 'cooldown' }
  | { readonly name: 'ended' };

/**
 * The loop of a candidate: standby → campaigning → leading → resigning → cooldown, and then standby again.
 *
 * Invariants: it has at most one claim at a time. Each state has its own `interruption`, which only
 * {@link review} aborts. Every leadership is resigned, also after a loss, because a lost session is
 * revoked only then.
 */
export class Campaign {
  private state: State = { name: 'standby' };
  private isEligible = true;
  private interruption = new AbortController();

  /** @param signal ends the campaign. A leader resigns first. */
  constructor(
    private readonly election: Election,
    private readonly context: ConcurrencyContext,
    private readonly settings: CampaignSettings,
    private readonly candidate: Candidate,
    private readonly signal: AbortSignal | undefined,
  ) {}

  get isCampaigning(): boolean {
    return this.state.name === 'campaigning';
  }

  setEligible(isEligible: boolean): void {
    this.isEligible = isEligible;
    this.review();
  }

  /**
   * Resolves when the candidate ends the campaign, or when a leader's client has closed.
   *
   * @throws (rejects) CancelledError when the signal aborts; ClosedError when a follower's client closes; the errors of
   * the election and of the candidate.
   */
  async run(): Promise<void> {
    const listeners = [this.signal, this.context.closing].map((signal) =>
      whenAborted(signal, () => this.review()),
    );
    try {
      while (this.state.name !== 'ended') {
        this.interruption = new AbortController();
        this.review();
        this.state = await this.step(this.state, this.interruption.signal);
      }
    } finally {
      for (const forget of listeners) forget();
    }
  }

  /**
   * Interrupts the current state if the latest inputs end it. It runs when a state begins and when an input changes, so
   * no change is missed. A closing client ends claims and leaderships by itself.
   */
  private review(): void {
    const { signal, interruption, isEligible } = this;
    const { closing } = this.context;
    const { name } = this.state;
    const hasClaim = name === 'campaigning' || name === 'leading';
    if (signal?.aborted === true) interruption.abort(signal.reason);
    else if (closing.aborted && !hasClaim) interruption.abort(closing.reason);
    else if (isEligible ? name === 'standby' : hasClaim) interruption.abort();
  }

  private step(state: Exclude<State, { name: 'ended' }>, interruption: AbortSignal): Promise<State> {
    switch (state.name) {
      case 'standby':
        return this.standBy(interruption);
      case 'campaigning':
        return this.campaign(interruption);
      case 'leading':
        return this.lead(state.leadership, interruption);
      case 'resigning':
        return this.resign(state.leadership, state.term, state.end);
      case 'cooldown':
        return this.coolDown(interruption);
    }
  }

  private async standBy(interruption: AbortSignal): Promise<State> {
    await aborted(interruption);
    throwIfCancelled(this.signal);
    throwIfCancelled(this.context.closing);
    return { name: this.isEligible ? 'campaigning' : 'standby' };
  }

  private async campaign(signal: AbortSignal): Promise<State> {
    const { candidate } = this;
    const { value } = this.settings;
    const onQueued = (ahead: number): void => {
      if (!signal.aborted) candidate.onQueued?.(ahead);
    };
    try {
      // Positions cost a watch on the whole queue, so they are requested only for a candidate that uses them.
      const leadership = await this.election.campaign({
        value,
        signal,
        onQueued: candidate.onQueued && onQueued,
      });
      return { name: 'leading', leadership: leadership as LiveLeadership };
    } catch (error) {
      if (!signal.aborted) throw error;
      return this.withdrawn();
    }
  }

  private async lead(leadership: LiveLeadership, interruption: AbortSignal): Promise<State> {
    leadership.usualDrain = this.settings.drain;
    // The inputs can have changed while the election's response was on its way.
    if (interruption.aborted || this.context.closing.aborted) {
      void leadership.stepDown();
      return this.withdrawn();
    }
    const term = this.candidate.lead(leadership);
    const end = await Promise.race([
      term.finished.then((): TermEnd => 'finished'),
      leadership.done.then((): TermEnd => 'over'),
      aborted(interruption).then((): TermEnd => 'cancelled'),
    ]);
    return { name: 'resigning', leadership, term, end };
  }

  private withdrawn(): State {
    this.candidate.onWithdrawn?.();
    return { name: 'standby' };
  }

  private async resign(leadership: LiveLeadership, term: Term, end: TermEnd): Promise<State> {
    // An ineligible leader may be unable to end its work, so even a default drain limits its key.
    const isIneligible = end === 'cancelled' && this.signal?.aborted !== true && leadership.isHeld();
    const drain = isIneligible ? leadership.usualDrain.ms : undefined;
    const sequel = await term.conclude(leadership.stepDown({ drain }), end);
    return { name: sequel === 'end' || this.context.closing.aborted ? 'ended' : 'cooldown' };
  }

  /** Jitter keeps candidates that lost at the same moment from coming back together. */
  private async coolDown(interruption: AbortSignal): Promise<State> {
    const { clock, random } = this.context;
    await pause(clock, this.settings.cooldownMs * (1 + random() / 2), interruption);
    return { name: 'standby' };
  }
}

/** Resolves when the signal aborts. The listener is never removed, because the signal lives only for one state. */
function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
