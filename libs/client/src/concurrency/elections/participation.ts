import { Observable, type Subscriber } from 'rxjs';
import { type Duration } from '../../base/duration.js';
import { isConclaveError } from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { inMicrotask } from '../../base/runtime.js';
import { whenAborted } from '../../base/stop.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { Campaign, type CampaignSettings, campaignSettings, type Candidate, type Term } from './campaign.js';
import { type Election, type LeaderInfo } from './election.js';
import { type Leadership } from './leadership.js';
import { isSameLeader } from './same-leader.js';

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
  /**
   * How long the work of a resigning leader may take, before the next candidate leads. Default: `signal` aborts after 5 s,
   * but the next candidate waits for the work, unless the leader has become ineligible.
   */
  readonly drain?: Duration;
}

/** @throws InvalidArgumentError for a cool-down or a drain that is no duration. */
export function participation(
  election: Election,
  context: ConcurrencyContext,
  options: ParticipateOptions,
): Observable<ElectionState> {
  const settings = campaignSettings(options);
  return new Observable((subscriber) =>
    new Participant(election, context, settings, subscriber).begin(options),
  );
}

/** Reports the states of one subscriber's campaign, with the leader that it observes. */
class Participant implements Candidate {
  private readonly unsubscribed = new AbortController();
  private readonly campaign: Campaign;
  private leader: LeaderInfo | null = null;
  /** Undefined until the leader is known. */
  private state: ElectionState | undefined;

  constructor(
    private readonly election: Election,
    private readonly context: ConcurrencyContext,
    settings: CampaignSettings,
    private readonly subscriber: Subscriber<ElectionState>,
  ) {
    this.campaign = new Campaign(election, context, settings, this, this.unsubscribed.signal);
  }

  begin({ eligible$ }: ParticipateOptions): void {
    const { subscriber, campaign } = this;
    const { closing } = this.context;
    if (closing.aborted) return subscriber.complete();
    const error = (reason: unknown): void => this.fail(reason);
    // Once the campaign runs, it decides when the participation completes, because a leader drains first.
    const complete = (): void => {
      if (this.state === undefined) subscriber.complete();
    };
    subscriber.add(() => this.unsubscribed.abort());
    subscriber.add(whenAborted(closing, complete));
    if (eligible$ !== undefined) campaign.setEligible(false);
    subscriber.add(eligible$?.subscribe({ next: (isEligible) => campaign.setEligible(isEligible), error }));
    subscriber.add(
      this.election.observe().subscribe({ next: (leader) => this.onLeader(leader), error, complete }),
    );
  }

  onQueued(ahead: number): void {
    this.become({ role: 'candidate', ahead, leader: this.leader });
  }

  onWithdrawn(): void {
    this.become({ role: 'follower', leader: this.leader });
  }

  lead(leadership: Leadership): Term {
    return {
      finished: this.tellOf(leadership),
      conclude: (resigned) => resigned.then(() => 'again'),
    };
  }

  private onLeader(leader: LeaderInfo | null): void {
    const { state } = this;
    const isNews = !isSameLeader(leader, this.leader);
    this.leader = leader;
    if (state === undefined) {
      this.become({ role: 'follower', leader });
      // The current leader is known now, so the first state is correct and the campaign can begin.
      this.campaign.run().then(
        () => this.subscriber.complete(),
        (error: unknown) => this.fail(error),
      );
    } else if (isNews && state.role === 'candidate') this.become({ ...state, leader });
    // During a campaign, observers may see this candidate as the leader before it has its leadership.
    else if (isNews && state.role === 'follower' && !this.campaign.isCampaigning)
      this.become({ ...state, leader });
  }

  /**
   * Emits the states of a leadership. The end is emitted before the request that deletes the key is sent, so
   * no other participant can see the next leadership earlier.
   */
  private tellOf(leadership: Leadership): Promise<void> {
    const { stopping } = leadership;
    const reportDrain = (): void => {
      if (leadership.isHeld()) this.become({ role: 'draining', leadership });
    };
    // At `close()`, a leadership without work ends right after this event, so it has no drain to report.
    const onStopping = (): void => (this.context.closing.aborted ? inMicrotask(reportDrain) : reportDrain());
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

  private become(state: ElectionState): void {
    this.state = state;
    this.subscriber.next(state);
  }

  private fail(error: unknown): void {
    if (this.subscriber.closed) return;
    if (isConclaveError(error) && error.code === 'closed') this.subscriber.complete();
    else this.subscriber.error(error);
  }
}
