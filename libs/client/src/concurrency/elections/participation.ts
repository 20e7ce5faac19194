import { Observable, type Subscriber, type Subscription } from 'rxjs';
import { pause } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { isConclaveError } from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { type Election, type LeaderInfo } from './election.js';
import { type Leadership } from './leadership.js';

/** The state of a participant in an election. `leader` is null while there is no leader. */
export type ElectionState =
  /** Not in the queue: not eligible, or cooling down after a leadership. */
  | { readonly role: 'follower'; readonly leader: LeaderInfo | null }
  | { readonly role: 'candidate'; readonly ahead: number; readonly leader: LeaderInfo | null }
  | { readonly role: 'leader'; readonly leadership: Leadership }
  /** A lease renewal is overdue. The participant still leads until the deadline. */
  | { readonly role: 'suspect'; readonly leadership: Leadership }
  /** Resigning: it still leads while it waits for any work passed to `leadership.waitUntil`. */
  | { readonly role: 'draining'; readonly leadership: Leadership };

export interface ParticipateOptions {
  /** The value that observers see. Default: the election's `value`. */
  readonly value?: Value;
  /** The pause before campaigning again, plus up to 50% jitter. Default: 1 s. */
  readonly cooldown?: Duration;
  /** Emits whether this participant may be a candidate. On false, a leader resigns. Default: always eligible. */
  readonly eligible$?: Observable<boolean>;
  /** How long the work of a resigning leader may take to finish; default 5 s. */
  readonly drain?: Duration;
}

/**
 * Milliseconds until the next campaign. Jitter keeps candidates that lost at the same moment from coming back
 * together.
 */
export function cooldownMs(cooldown: Duration | undefined, random: () => number): number {
  return durationMs(cooldown ?? '1s', 'cooldown') * (1 + random() / 2);
}

/** @throws InvalidArgumentError for a cool-down or a drain that is no duration. */
export function participation(
  election: Election,
  context: ConcurrencyContext,
  options: ParticipateOptions,
): Observable<ElectionState> {
  cooldownMs(options.cooldown, context.random);
  durationMs(options.drain ?? '5s', 'drain');
  return new Observable((subscriber) => {
    const participant = new Participant(election, context, options, subscriber);
    subscriber.add(() => participant.end());
    participant.begin();
  });
}

/**
 * The participation of one subscriber.
 *
 * Invariants: at most one campaign or leadership is under way. `turn` aborts when that one must end, either
 * for good (`over`) or because the participant is no longer eligible.
 */
class Participant {
  private readonly over = new AbortController();
  private turn = new AbortController();
  private leader: LeaderInfo | null = null;
  private state: ElectionState | undefined;
  private isEligible: boolean;
  private isRunning = false;
  /**
   * While this is true, observers may already see this candidate as the leader before `campaign` has
   * returned.
   */
  private isCampaigning = false;
  private onEligible: () => void = () => undefined;
  private readonly subscriptions: Subscription[] = [];

  constructor(
    private readonly election: Election,
    private readonly context: ConcurrencyContext,
    private readonly options: ParticipateOptions,
    private readonly subscriber: Subscriber<ElectionState>,
  ) {
    this.isEligible = options.eligible$ === undefined;
  }

  begin(): void {
    const { eligible$ } = this.options;
    this.subscriptions.push(
      this.election.observe().subscribe({
        next: (leader) => this.onLeader(leader),
        error: (error: unknown) => this.fail(error),
        complete: () => {
          if (!this.isRunning) this.subscriber.complete();
        },
      }),
    );
    if (eligible$ === undefined) return;
    this.subscriptions.push(
      eligible$.subscribe({
        next: (isEligible) => this.onEligibility(isEligible),
        error: (error: unknown) => this.fail(error),
      }),
    );
  }

  end(): void {
    this.over.abort();
    this.turn.abort();
    this.onEligible();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
  }

  private onLeader(leader: LeaderInfo | null): void {
    const { state } = this;
    const isNews = leader?.term !== this.leader?.term || leader?.revision !== this.leader?.revision;
    this.leader = leader;
    if (state === undefined) this.become({ role: 'follower', leader });
    else if (state.role === 'candidate' && isNews) this.become({ ...state, leader });
    else if (state.role === 'follower' && isNews && !this.isCampaigning) this.become({ ...state, leader });
    if (this.isRunning || this.over.signal.aborted) return;
    // The current leader is known now, so the first state is correct and the campaign can begin.
    this.isRunning = true;
    this.run().catch((error: unknown) => this.fail(error));
  }

  private onEligibility(isEligible: boolean): void {
    this.isEligible = isEligible;
    if (isEligible) this.onEligible();
    else this.turn.abort();
  }

  private async run(): Promise<void> {
    while (!this.over.signal.aborted) {
      await this.untilEligible();
      this.turn = new AbortController();
      if (this.over.signal.aborted) return;
      const leadership = await this.campaign();
      if (leadership === undefined) {
        this.become({ role: 'follower', leader: this.leader });
        continue;
      }
      await this.lead(leadership);
      await pause(this.context.clock, this.rest(), this.over.signal).catch(() => undefined);
    }
  }

  private untilEligible(): Promise<void> {
    if (this.isEligible || this.over.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      this.onEligible = resolve;
    });
  }

  /** Campaigns once. Returns undefined when the turn ended before the election was won. */
  private async campaign(): Promise<Leadership | undefined> {
    const { signal } = this.turn;
    const { value } = this.options;
    const onQueued = (ahead: number): void => {
      if (!signal.aborted) this.become({ role: 'candidate', ahead, leader: this.leader });
    };
    this.isCampaigning = true;
    try {
      return await this.election.campaign({ ...(value === undefined ? {} : { value }), signal, onQueued });
    } catch (error) {
      if (signal.aborted) return undefined;
      throw error;
    } finally {
      this.isCampaigning = false;
    }
  }

  /** Leads until the leadership is over, and its key is deleted or about to be. */
  private async lead(leadership: Leadership): Promise<void> {
    const over = this.tellOf(leadership);
    await Promise.race([over, aborted(this.turn.signal)]);
    const { drain } = this.options;
    await leadership.resign(drain === undefined ? {} : { drain });
    await over;
  }

  /**
   * Emits the states of a leadership. The end is emitted before the request that deletes the key is sent, so
   * no other participant can see the next leadership earlier.
   */
  private tellOf(leadership: Leadership): Promise<void> {
    const { stopping } = leadership;
    const onStopping = (): void => {
      if (leadership.isHeld()) this.become({ role: 'draining', leadership });
    };
    stopping.addEventListener('abort', onStopping, { once: true });
    return new Promise((resolve) => {
      leadership.validity$.subscribe({
        next: (validity) => {
          if (validity.kind === 'lost' || stopping.aborted) return;
          const role = validity.kind === 'held' ? 'leader' : 'suspect';
          if (this.state?.role !== role) this.become({ role, leadership });
        },
        complete: () => {
          stopping.removeEventListener('abort', onStopping);
          if (this.leader?.term === leadership.term) this.leader = null;
          this.become({ role: 'follower', leader: this.leader });
          resolve();
        },
      });
    });
  }

  private rest(): number {
    return cooldownMs(this.options.cooldown, this.context.random);
  }

  private become(state: ElectionState): void {
    this.state = state;
    this.subscriber.next(state);
  }

  private fail(error: unknown): void {
    if (this.over.signal.aborted) return;
    if (isConclaveError(error) && error.code === 'closed') this.subscriber.complete();
    else this.subscriber.error(error);
  }
}

/**
 * Resolves when the signal aborts. The listener is never removed, which is fine for signals that live no
 * longer than one leadership.
 */
function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
