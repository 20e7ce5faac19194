import { addressNumber } from '@conclave/protocol';
import { BehaviorSubject, type Observable } from 'rxjs';
import { abortable } from '../../base/cancellation.js';
import { type ConnectionState } from '../../base/connection-state.js';
import { type Failure } from '../../base/error-mapping.js';
import { ClosedError, UnavailableError } from '../../base/errors.js';
import { Stop, type StopSignal } from '../../base/stop.js';
import { canHang, isAheadOf } from '../auth/hanging-token.js';
import { TokenReplacement } from '../auth/token-replacement.js';
import { type Authorization } from '../auth/tokens.js';
import { dialAgreedCluster } from './cluster-vote.js';
import { dialRound, type DialRoundOptions } from './dial-round.js';
import {
  clusterIdOf,
  type Dialled,
  Dialer,
  type DialerOptions,
  type DialLimits,
  type LinkEvents,
} from './dialer.js';
import { type DiscoveredMembers, Endpoints } from './endpoints.js';
import { checkFailover } from './failover-check.js';
import { searchLeader } from './leader-search.js';
import { type Link } from './link.js';
import { retriedList } from './retried-list.js';
import { RoundPauses, type RoundPausesOptions } from './round-pauses.js';
import { StoreIdentity } from './store-identity.js';
import { ThawCheck } from './thaw-check.js';

export interface ClusterConnectionOptions extends DialerOptions, RoundPausesOptions {
  readonly endpoints: readonly string[] | Observable<readonly string[]>;
  /** True if endpoints without a scheme use TLS. */
  readonly hasTlsOptions: boolean;
}

/** A link that stayed in use for this long was a success, even if its member had no leader at first. */
const provenAfterMs = 1_000;

/**
 * The client's connection to the cluster: at most one link to one member at a time. It dials on first use,
 * and again whenever the link fails. Each round tries every endpoint once, in random order, with a jittered
 * pause before each round after the first.
 *
 * Invariants: `dialing` is set exactly while there is no link and the connection is wanted. A link in use
 * belongs to the cluster of `identity`.
 */
export class ClusterConnection {
  readonly identity: StoreIdentity;
  /** Opens connections to members. */
  readonly dialer: Dialer;
  readonly pauses: RoundPauses;
  private readonly endpoints: Endpoints;
  private readonly states = new BehaviorSubject<ConnectionState>({ kind: 'idle' });
  readonly state$: Observable<ConnectionState> = this.states.asObservable();
  private readonly stop = new AbortController();
  /** Aborts with a ClosedError. */
  readonly closed: StopSignal = this.stop.signal;
  private link: Link | undefined;
  private lastVersion = '';
  private connectedAt = 0;
  private dialing: Promise<Link> | undefined;
  private checking = false;
  private tokenCheck: Promise<unknown> | undefined;
  /** Lasts until the next link is in use, so that losing a link does not waste a slow login. */
  private replacement: TokenReplacement | undefined;
  /** The endpoints of the current round that have responded only to a request without the token. */
  private tokenHungAt: string[] = [];
  /** Counts the logins at such endpoints. They take turns, because one may be partitioned, or belong to another cluster. */
  private loginTurn = 0;
  /** The link for which a failover check is running. */
  private overdue: Link | undefined;
  /** Belongs to the link in use. */
  private thawCheck: ThawCheck | undefined;
  /** Ends the search for another member behind the address of the link in use. */
  private search: Stop | undefined;
  private lastError: Error = new UnavailableError('no endpoint was tried yet');
  private listChanged: (() => void) | undefined;
  private readonly events: LinkEvents = {
    lost: (link, error) => this.drop(link, error),
    overdue: (link) => void this.onOverdue(link),
    askedToMove: (link, decline, destination) => void this.onAskedToMove(link, decline, destination),
    tokenHangs: ({ endpoint }) => {
      if (!this.endpoints.isFallback(endpoint)) this.tokenHungAt.push(endpoint);
    },
  };

  constructor(private readonly options: ClusterConnectionOptions) {
    this.identity = new StoreIdentity(options.warn);
    this.dialer = new Dialer(options);
    this.pauses = new RoundPauses(options);
    const list = retriedList(options.endpoints, options.runtime.clock, options.warn);
    this.endpoints = new Endpoints(list, options.hasTlsOptions, options.runtime.random, () =>
      this.onListChanged(),
    );
  }

  /** Emits the endpoints in use now, then after each change. */
  get endpoints$(): Observable<readonly string[]> {
    return this.endpoints.list$;
  }

  /** Sets the current members of the cluster. A link to any other member is given up. */
  discover(members: DiscoveredMembers): void {
    if (!this.stop.signal.aborted) this.endpoints.discover(members);
  }

  /** Sets the members to try after the given endpoints have failed. */
  fallBackTo({ allUrls }: DiscoveredMembers): void {
    if (!this.stop.signal.aborted) this.endpoints.fallBackTo(allUrls);
  }

  /** The version of the last member in use that has reported its status; empty if none has. */
  get version(): string {
    return this.lastVersion;
  }

  /** The error of the last attempt to connect. */
  get failure(): Error {
    return this.lastError;
  }

  /** Returns the link in use, or waits for the next one. @throws ClosedError, CancelledError (rejects). */
  acquire(signal?: StopSignal): Promise<Link> {
    if (this.stop.signal.aborted) return Promise.reject(new ClosedError());
    if (this.link !== undefined) return Promise.resolve(this.link);
    if (this.dialing === undefined) {
      // The subscribers that dialing notifies may make calls, so the promise must exist before it begins.
      let begin: (dialing: Promise<Link>) => void = () => undefined;
      this.dialing = new Promise((resolve) => (begin = resolve));
      // Callers that wait get this error through their own promise. Without a caller it is no unhandled
      // rejection.
      this.dialing.catch(() => undefined);
      begin(this.dial());
    }
    return abortable(this.dialing, signal);
  }

  /** The link in use now, if there is one. */
  current(): Link | undefined {
    return this.link;
  }

  /** Every endpoint once, the connected one first. A closed connection has none. */
  knownEndpoints(): readonly string[] {
    if (this.stop.signal.aborted) return [];
    const connected = this.link === undefined ? [] : [this.link.endpoint];
    return [...new Set([...connected, ...this.endpoints.all])];
  }

  /** Defined while the link is being verified after a freeze. Resolves when calls can be sent again. */
  verification(): Promise<void> | undefined {
    return this.thawCheck?.pending();
  }

  /** Acts on a failed call or stream, according to what the failure says about the member of its link. */
  report(link: Link, failure: Failure): void {
    if (link !== this.link) return;
    switch (failure.member) {
      case 'fine':
        return;
      case 'lost':
        return this.drop(link, failure.error);
      case 'unable':
        return this.seekOtherMember(link, failure.error);
      case 'silent':
        return this.check(link);
    }
  }

  /**
   * Requests a sign of life from the member of the link, and drops the link if there is none. A member without a leader
   * responds, but lets calls time out, so a client without a stream would not notice it otherwise.
   */
  check(link: Link): void {
    if (link !== this.link || this.checking) return;
    this.checking = true;
    void this.checkToken(link);
    this.dialer
      .probe(link)
      .then(
        async (status) => {
          const hasLeader = status === undefined ? await this.dialer.hasLeader(link) : status.leader !== 0n;
          if (!hasLeader) this.seekOtherMember(link, new UnavailableError(`${link.endpoint} has no leader`));
        },
        (error: Error) => this.drop(link, error),
      )
      .finally(() => {
        this.checking = false;
      });
  }

  /**
   * Replaces the token if it is the reason why a request gets no response. Connecting checks that too, but a proxy keeps
   * the connection while the store is restored. A failed probe says nothing about the token, so the link stays. Never rejects.
   */
  async checkToken(link: Link | undefined = this.link): Promise<void> {
    if (link === undefined || link !== this.link || !canHang(this.options.tokens.now())) return;
    this.tokenCheck ??= this.replaceTokenIfHanging(link)
      .catch(() => undefined)
      .finally(() => (this.tokenCheck = undefined));
    await this.tokenCheck;
  }

  /**
   * Logs in over a new link, and finds out which member it leads to. The failover check needs that, and a member
   * rejects the first probe of a client without a token. Never rejects: if this probe fails, the next response names
   * the member.
   */
  async introduce(link: Link): Promise<void> {
    const { tokens } = this.options;
    await tokens.introduce(link);
    if (link === this.link && link.header === undefined && tokens.now()?.token)
      await this.dialer.probe(link).catch(() => undefined);
  }

  /** Gives up the link and looks for another member. Unary calls that run on the link may finish. */
  drop(link: Link, error: Error): void {
    if (link !== this.link) return;
    this.setLink(undefined);
    // Clients often connect during an election. Otherwise each failover would double the pause of the next.
    if (this.options.runtime.clock.monotonic() - this.connectedAt >= provenAfterMs) this.pauses.reset();
    this.endpoints.failed(link.endpoint);
    this.suspend(error);
    link.retire();
    if (!this.stop.signal.aborted) void this.acquire().catch(() => undefined);
  }

  close(): void {
    if (this.stop.signal.aborted) return;
    this.stop.abort(new ClosedError());
    this.endpoints.stop();
    this.options.tls.stop();
    this.listChanged?.();
    this.setLink(undefined);
    this.replacement?.stop();
    this.dialer.close();
    this.states.next({ kind: 'closed' });
    this.states.complete();
    this.identity.close();
  }

  /** After a restore it reconnects, as without a proxy. That reopens the streams, and repeats the reads that hang. */
  private async replaceTokenIfHanging(link: Link): Promise<void> {
    const { tokens } = this.options;
    const used = tokens.now();
    const status = await this.dialer.probeToken(link);
    const seemsToHang = status === 'hanging' || isAheadOf(status, used);
    if (!seemsToHang || used === undefined || used !== tokens.now() || link !== this.link) return;
    const result = await this.tokenReplacement().replace(used, link);
    if (result === 'unproven') return;
    // A restore also brings back earlier passwords. Without the token, calls report that instead of timing out.
    if (result === 'rejected') tokens.discard(used);
    this.drop(link, new UnavailableError(`${link.endpoint} no longer accepts the login token`));
    link.abandonRepeatable();
  }

  private tokenReplacement(): TokenReplacement {
    const { tokens, runtime, warn } = this.options;
    return (this.replacement ??= new TokenReplacement({ tokens, clock: runtime.clock, warn }));
  }

  private async onOverdue(link: Link): Promise<void> {
    void this.checkToken(link);
    if (link !== this.link || link === this.overdue || this.endpoints.size < 2) return;
    this.overdue = link;
    const failover = await checkFailover(link, {
      clock: this.options.runtime.clock,
      dialer: this.dialer,
      others: () => this.alternativesTo(link),
      dial: (endpoint, signal) => this.dialOne(endpoint, { timeoutMs: this.options.dialTimeoutMs, signal }),
    });
    if (this.overdue === link) this.overdue = undefined;
    if (failover === undefined) return;
    const isSuperseded = failover.verdict === 'superseded';
    const reason = isSuperseded ? 'and the cluster has a new leader' : 'while another member is';
    this.replace(
      link,
      failover.witness,
      new UnavailableError(`${link.endpoint} is not responding, ${reason}`),
    );
    // Running calls would otherwise wait for their timeout. A member that is only silent may still answer a write.
    if (isSuperseded) link.close();
    else link.abandonRepeatable();
  }

  /** The link stays in use if no other member is usable. After a failed login there, the next call logs in again. */
  private async onAskedToMove(link: Link, decline: () => void, destination?: number): Promise<void> {
    const rank = (endpoint: string): number => Number(addressNumber(endpoint) !== destination);
    const next = await this.bestOf([...this.alternativesTo(link)].sort((a, b) => rank(a) - rank(b)));
    if (next?.kind !== 'usable') {
      next?.link.close();
      return decline();
    }
    await this.options.tokens.introduce(next.link);
    this.replace(link, next);
  }

  private seekOtherMember(link: Link, error: Error): void {
    if (link !== this.link) return;
    if (this.endpoints.size > 1) this.drop(link, error);
    else void this.searchBehindAddress(link, error);
  }

  private async searchBehindAddress(link: Link, error: Error): Promise<void> {
    if (this.search !== undefined) return;
    const signal = (this.search = new Stop());
    const dial = (): Promise<Dialled | undefined> => this.bestOf([link.endpoint], signal);
    const next = await searchLeader(link, { ...this.options, dialer: this.dialer, signal, dial });
    if (this.search === signal) this.search = undefined;
    if (next === undefined) return;
    this.replace(link, next, error);
    link.abandonRepeatable();
  }

  private setLink(link: Link | undefined): void {
    this.search?.abort();
    this.search = undefined;
    this.link = link;
    this.thawCheck?.stop();
    this.thawCheck = link && this.thawCheckOf(link);
  }

  private thawCheckOf(link: Link): ThawCheck {
    return new ThawCheck(link, {
      clock: this.options.runtime.clock,
      dialer: this.dialer,
      dial: (signal) => this.bestOf([link.endpoint, ...this.alternativesTo(link)], signal),
      replace: (next) => {
        this.replace(link, next);
        link.abandonRepeatable();
      },
    });
  }

  private alternativesTo(link: Link): readonly string[] {
    return link === this.link ? this.endpoints.round().filter((endpoint) => endpoint !== link.endpoint) : [];
  }

  /** Switches to a member that is connected already. Without an error, the client was never suspended. */
  private replace(link: Link, next: Dialled, error?: Error): void {
    if (link !== this.link) return next.link.close();
    this.endpoints.failed(link.endpoint);
    if (error !== undefined) this.suspend(error);
    // A subscriber may have closed the client.
    if (this.stop.signal.aborted) next.link.close();
    else this.use(next);
    link.retire();
  }

  private suspend(error: Error): void {
    this.lastError = error;
    this.states.next({ kind: 'suspended', since: this.options.runtime.clock.wall(), lastError: error });
  }

  private async dial(): Promise<Link> {
    this.endpoints.start();
    const suspended = this.states.value.kind === 'suspended';
    for (let round = 0; ; round += 1) {
      // After a lost link the client pauses even before the first round, because all clients of a member lose
      // it at the same moment.
      if (round > 0 || suspended) await this.waitForRound(suspended);
      if (this.stop.signal.aborted) throw new ClosedError();
      if (!suspended)
        this.states.next({ kind: 'connecting', attempt: round + 1, ...this.failureAfter(round) });
      if (this.endpoints.size === 0) await this.waitForList();
      const connected = await this.tryRound();
      if (connected !== undefined) return this.use(connected);
    }
  }

  private async waitForRound(suspended: boolean): Promise<void> {
    const { clock } = this.options.runtime;
    const delayMs = this.pauses.next();
    if (!suspended) {
      const attempt = this.pauses.attempt + 1;
      const nextRetryAt = clock.wall() + delayMs;
      this.states.next({ kind: 'connecting', attempt, nextRetryAt, lastError: this.lastError });
    }
    await this.pauses.wait(delayMs, this.stop.signal);
  }

  private failureAfter(rounds: number): { readonly lastError?: Error } {
    return rounds === 0 ? {} : { lastError: this.lastError };
  }

  private waitForList(): Promise<void> {
    return new Promise((resolve) => {
      this.listChanged = resolve;
      if (this.stop.signal.aborted) resolve();
    });
  }

  /** Tries every endpoint once. A member without a leader, or without a vote, is taken only when there is no better one. */
  private async tryRound(): Promise<Dialled | undefined> {
    this.tokenHungAt = [];
    const used = this.options.tokens.now();
    const best = await this.chooseMember();
    // The login of an earlier round may have ended during this one.
    if (best === undefined && used !== undefined && used === this.options.tokens.now())
      this.logInWhereTokenHung(used);
    // The list of endpoints may have changed during the round.
    if (best !== undefined && this.knownEndpoints().includes(best.link.endpoint)) return best;
    best?.link.close();
    if (this.stop.signal.aborted) throw new ClosedError();
    return undefined;
  }

  /**
   * Several endpoints vote on the first cluster. The store counts as replaced only if no member of the known cluster has
   * responded in a whole round, and most of the given endpoints belong to one other cluster.
   */
  private async chooseMember(): Promise<Dialled | undefined> {
    const { endpoints } = this;
    if (!endpoints.hasSeveralGiven) return this.bestOf(endpoints.round());
    const knowsCluster = this.identity.clusterId !== 0n;
    if (knowsCluster) {
      const best = await this.bestOf(endpoints.round());
      if (best?.kind !== 'foreign') return best;
      best.link.close();
    }
    return dialAgreedCluster(endpoints.voters(), {
      ...this.roundOptions(this.stop.signal),
      needsMajority: knowsCluster,
      onUndecided: (error) => (this.lastError = error),
    });
  }

  /**
   * Gets a token for a later round. This is the last resort, because that member's cluster is unknown. For the same
   * reason, the client keeps its token if the member rejects the password.
   */
  private logInWhereTokenHung(used: Authorization): void {
    if (this.tokenHungAt.length === 0 || this.stop.signal.aborted) return;
    const replacement = this.tokenReplacement();
    if (replacement.isRunning) return;
    const endpoint = this.tokenHungAt[this.loginTurn % this.tokenHungAt.length]!;
    this.loginTurn += 1;
    // Only opening the link can fail here. The next round then fails in the same way, and reports that.
    this.dialer.withLink(endpoint, (link) => replacement.replace(used, link)).catch(() => undefined);
  }

  private bestOf(
    endpoints: readonly string[],
    signal: StopSignal = this.stop.signal,
  ): Promise<Dialled | undefined> {
    return dialRound(endpoints, this.roundOptions(signal));
  }

  private roundOptions(signal: StopSignal): DialRoundOptions {
    const { runtime, dialTimeoutMs } = this.options;
    return {
      clock: runtime.clock,
      dialTimeoutMs,
      signal,
      dial: (endpoint, limits) => this.dialOne(endpoint, limits),
      onSlow: (endpoint) => {
        if (this.endpoints.isFallback(endpoint)) return;
        this.lastError = new UnavailableError(`${endpoint} did not respond within ${dialTimeoutMs} ms`);
      },
    };
  }

  /** A fallback address may lead elsewhere from here, so it neither replaces the store nor explains an outage. */
  private async dialOne(endpoint: string, limits: DialLimits): Promise<Dialled | undefined> {
    const isFallback = this.endpoints.isFallback(endpoint);
    try {
      const dialled = await this.dialer.dial(endpoint, this.identity, this.events, limits);
      if (!isFallback || dialled.kind !== 'foreign') return dialled;
      dialled.link.close();
    } catch (error) {
      if (!limits.signal.aborted && !isFallback) this.lastError = error as Error;
    }
    return undefined;
  }

  private use(dialled: Dialled): Link {
    const { link, status, kind } = dialled;
    const clusterId = clusterIdOf(dialled);
    this.setLink(link);
    this.replacement?.stop();
    this.replacement = undefined;
    this.connectedAt = this.options.runtime.clock.monotonic();
    this.lastVersion = status?.version ?? this.lastVersion;
    this.dialing = undefined;
    // A connection to a member without a leader is not yet a success, so the pauses before the next rounds go
    // on growing.
    if (kind === 'usable') this.pauses.reset();
    if (kind === 'foreign') this.identity.adopt(clusterId, 0n);
    // The revision in a status is that of the member itself, which may lag. So it may raise the newest
    // revision seen, but a lower one means nothing.
    else this.identity.admit(status?.header, { ...this.identity.mark(), revision: 0n });
    this.states.next({
      kind: 'connected',
      endpoint: link.endpoint,
      clusterId,
      revision: status?.header?.revision ?? 0n,
      raftTerm: status?.raftTerm ?? 0n,
    });
    return link;
  }

  private onListChanged(): void {
    this.listChanged?.();
    this.listChanged = undefined;
    const link = this.link;
    if (link !== undefined && !this.endpoints.includes(link.endpoint, link.header?.member_id)) {
      this.drop(link, new UnavailableError(`${link.endpoint} is no longer in the list of endpoints`));
    }
  }
}
