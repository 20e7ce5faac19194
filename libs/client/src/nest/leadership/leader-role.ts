import { type Observable, Subject, type Subscription } from 'rxjs';
import { pause } from '../../base/cancellation.js';
import { type Timer } from '../../base/runtime.js';
import { type ConclaveClient } from '../../client.js';
import { type LeaderInfo } from '../../concurrency/elections/election.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { LiveLeadership } from '../../concurrency/elections/live-leadership.js';
import { type ElectionState } from '../../concurrency/elections/participation.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { logFailure } from '../methods/log-failure.js';
import { type RoleOptions } from '../module/options.js';
import { logger } from '../module/logger.js';
import { RoleListener, type RoleDependencies } from './role-listener.js';
import { Candidacy } from './candidacy.js';

/** The pause after a failed participation (a missing permission, for example) or proclamation, in milliseconds. */
const failureRestMs = 5_000;

/**
 * The participation of one application in one election, from the start of the application to its end.
 *
 * Invariants: there is at most one participation at a time, and none begins after `drain`. `current` is set
 * from the state of the participation that reports the beginning of a leadership to the one that reports its
 * end.
 */
export class LeaderRole {
  private readonly candidacy: Candidacy;
  private participation: Subscription | undefined;
  private retry: Timer | undefined;
  private current: Leadership | undefined;
  private known: LeaderInfo | null = null;
  private isOver = false;
  private resigning: Promise<void> = Promise.resolve();
  private readonly listeners = new Map<object, RoleListener>();
  private readonly elected = new Subject<void>();
  /** Emits when a leadership of this application has begun. */
  readonly elected$: Observable<void> = this.elected;
  private letGo: () => void = () => undefined;
  private readonly mayGo = new Promise<void>((resolve) => {
    this.letGo = resolve;
  });

  constructor(
    private readonly client: ConclaveClient,
    readonly election: string,
    private readonly options: RoleOptions & { readonly scoping: MigrationOptions },
    private readonly surroundings: RoleDependencies,
  ) {
    const candidates = (): Promise<readonly LeaderInfo[]> =>
      client.elections.election(election, options.scoping).candidates();
    this.candidacy = new Candidacy({ client, election, clock: surroundings.clock, candidates });
  }

  /**
   * The current leadership. Undefined when this application does not lead by the clock, or is about to
   * resign.
   */
  get leadership(): Leadership | undefined {
    const { current } = this;
    return current === undefined || current.stopping.aborted || !current.isHeld() ? undefined : current;
  }

  /** Like {@link leadership}, but a resigning leader still has it for calls from its own unsettled work. */
  get leadershipOfCaller(): Leadership | undefined {
    const { current } = this;
    const isOwnWork =
      current instanceof LiveLeadership && current.isCalledFromOwnFunction() && current.isHeld();
    return isOwnWork ? current : this.leadership;
  }

  /**
   * True when the participation still counts as the leader although the deadline has passed. That happens
   * when the event loop was blocked.
   */
  get isOverdue(): boolean {
    return this.current !== undefined && !this.current.isHeld();
  }

  /** The value that the last known leader proclaims; null when no other leader is known. */
  get leader(): string | null {
    return this.known?.text ?? null;
  }

  listener(instance: object): RoleListener {
    let listener = this.listeners.get(instance);
    if (listener === undefined) {
      listener = new RoleListener(instance, this.election, this.surroundings, (title, error) =>
        this.candidacy.fail(title, error),
      );
      this.listeners.set(instance, listener);
    }
    return listener;
  }

  /** Starts to take part. */
  begin(): void {
    if (this.isOver || this.participation !== undefined) return;
    const { ttl, cooldown, releaseOnExit, advertiseUrl, scoping } = this.options;
    const election = this.client.elections.election(this.election, {
      ...scoping,
      ...(ttl === undefined ? {} : { ttl }),
      ...(releaseOnExit === undefined ? {} : { releaseOnExit }),
    });
    const { drain } = this.surroundings;
    const states = election.participate({
      ...(drain.limitsKey ? { drain: drain.ms } : {}),
      eligible$: this.candidacy.eligible$,
      ...(cooldown === undefined ? {} : { cooldown }),
      ...(typeof advertiseUrl === 'string' ? { value: advertiseUrl } : {}),
    });
    this.participation = states.subscribe({
      next: (state) => this.onState(state),
      error: (error: unknown) => this.onFailure(error),
    });
  }

  /** Leaves the queue for good, but keeps a leadership and still observes the leader. */
  withdraw(): void {
    this.candidacy.withdraw();
  }

  /**
   * Tells the work of the leader to finish. The key stays until `end`, or until the drain or the local
   * deadline is over. Running work can keep it for longer.
   */
  drain(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.retry?.cancel();
    if (this.current === undefined) return this.participation?.unsubscribe();
    const { current } = this;
    if (current instanceof LiveLeadership) {
      current.leadUntil(this.mayGo);
      this.resigning = current.stepDown();
    } else {
      current.waitUntil(Promise.race([this.mayGo, current.done]));
      this.resigning = current.resign();
    }
  }

  /** Resigns. Resolves when every handler has been called. */
  async end(): Promise<void> {
    this.drain();
    this.letGo();
    await this.resigning;
    this.participation?.unsubscribe();
    await this.handlersSettled();
  }

  private handlersSettled(): Promise<unknown> {
    return Promise.all([...this.listeners.values()].map((listener) => listener.settled()));
  }

  private onState(state: ElectionState): void {
    const leadership = 'leadership' in state ? state.leadership : undefined;
    this.known = 'leadership' in state ? null : state.leader;
    if (leadership === this.current) return;
    if (leadership === undefined) return this.endTerm();
    this.current = leadership;
    this.candidacy.follow(leadership);
    if (leadership instanceof LiveLeadership) leadership.usualDrain = this.surroundings.drain;
    if (this.surroundings.logs) this.log(leadership);
    void this.proclaim(leadership);
    for (const listener of this.listeners.values()) listener.follow(leadership);
    this.elected.next();
  }

  private endTerm(): void {
    this.current = undefined;
    this.candidacy.follow(undefined);
    this.candidacy.pauseUntil(this.handlersSettled());
  }

  private log(leadership: Leadership): void {
    logger.log(`leads '${this.election}'`);
    void leadership.done.then((how) => {
      if (how === 'resigned') logger.log(`has resigned the leadership of '${this.election}'`);
      else logger.warn(`the leadership '${this.election}' is lost: ${how}`);
    });
  }

  /** Retries while this application leads, because it can be elected before its server listens. Never rejects. */
  private async proclaim(leadership: Leadership): Promise<void> {
    const { advertiseUrl } = this.options;
    if (typeof advertiseUrl !== 'function') return;
    const { stopping } = leadership;
    let logged: string | undefined;
    while (!stopping.aborted) {
      try {
        return await leadership.proclaim(await advertiseUrl());
      } catch (error) {
        if (String(error) !== logged)
          logFailure(`the leader of '${this.election}' could not proclaim its URL; retrying`, error);
        logged = String(error);
      }
      await pause(this.surroundings.clock, failureRestMs, stopping).catch(() => undefined);
    }
  }

  private onFailure(error: unknown): void {
    this.endTerm();
    this.participation = undefined;
    if (this.isOver) return;
    logFailure(`cannot join the election '${this.election}'; retrying`, error);
    this.retry = this.surroundings.clock.setTimer(failureRestMs, () => this.begin());
  }
}
