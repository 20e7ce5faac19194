import { type etcdserverpb } from '@conclave/protocol';
import { abortable, pause, pauseWithoutStalls } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { type StopSignal } from '../../base/stop.js';
import { type Dialled, type Dialer, type MemberView } from './dialer.js';
import { type Link } from './link.js';

/** A member that responds within this time causes no connection to another member. */
const graceMs = 500;
/** A member is silent when it sends nothing for this long after a probe. */
const silentMs = 1_250;
const pollMs = 250;
/** The next member is tried after this many polls, because this one may be partitioned too. */
const pollsPerMember = 8;
/** After this time the default keepalive is about to close the connection anyway. */
const limitMs = 10_000;
/** A client with a default lease hears its member's term more often, even counting the delay of a probe. */
const termValidMs = 10_000;

export interface FailoverCheckOptions {
  readonly clock: Clock;
  readonly dialer: Dialer;
  /** The addresses of the other members, in the order in which to try them. */
  readonly others: () => readonly string[];
  /** Resolves with undefined after a failure. Never rejects. */
  readonly dial: (endpoint: string, signal: StopSignal) => Promise<Dialled | undefined>;
}

export interface Failover {
  /**
   * `superseded`: the cluster has elected another leader without the member. `silent`: the member does not respond,
   * while the cluster works under another leader.
   */
  readonly verdict: 'superseded' | 'silent';
  /** The member that said so. The caller owns its link. */
  readonly witness: Dialled;
}

type Judge = (status: MemberView | undefined) => Failover['verdict'] | undefined;

/**
 * Decides whether to leave a member whose response is overdue. Silence alone proves nothing, because the network or
 * this process may be slow: another member must respond meanwhile. Never rejects.
 */
export async function checkFailover(
  link: Link,
  options: FailoverCheckOptions,
): Promise<Failover | undefined> {
  const { clock, dialer } = options;
  const stop = new AbortController();
  const { signal } = stop;
  // Any outcome ends the check: a response, the time limit, or the closing of the link.
  const end = (): void => stop.abort();
  dialer.probe(link, limitMs).then(end, end);

  const isSupersededBy = supersession(link);
  const isSilent = silence(link, clock, signal);
  const judge: Judge = (status) => {
    if (isSupersededBy(status)) return 'superseded';
    return isSilent() && worksWithout(status, link.header) ? 'silent' : undefined;
  };

  let untried: string[] = [];
  for (;;) {
    await pauseWithoutStalls(clock, graceMs, signal).catch(() => undefined);
    if (signal.aborted) return undefined;
    if (untried.length === 0) untried = [...options.others()];
    const endpoint = untried.shift();
    if (endpoint === undefined) return undefined;
    const witness = await options.dial(endpoint, signal);
    if (witness === undefined) continue;
    // A witness that fails proves nothing. The next one is tried, and the pending calls report their own errors.
    const verdict = await poll(witness, judge, options, signal).catch(() => undefined);
    if (verdict !== undefined && !signal.aborted) return { verdict, witness };
    witness.link.close();
  }
}

async function poll(
  { link, kind, status: first }: Dialled,
  judge: Judge,
  { clock, dialer }: FailoverCheckOptions,
  signal: AbortSignal,
): Promise<Failover['verdict'] | undefined> {
  // A client cannot stay with these.
  if (kind === 'learner' || kind === 'foreign') return undefined;
  for (let polls = 0; polls < pollsPerMember; polls += 1) {
    const known = polls === 0 ? first : undefined;
    const verdict = judge(known ?? (await abortable(dialer.viewOf(link), signal)));
    if (verdict !== undefined) return verdict;
    await pause(clock, pollMs, signal);
  }
  return undefined;
}

/** The result tells whether nothing at all has arrived on the link during a whole period, or since. */
function silence(link: Link, clock: Clock, signal: AbortSignal): () => boolean {
  let silentAfter: number | undefined;
  const observe = async (): Promise<void> => {
    for (;;) {
      const { received } = link;
      await pauseWithoutStalls(clock, silentMs, signal);
      silentAfter = received;
    }
  };
  // It rejects only when the check ends.
  observe().catch(() => undefined);
  return () => link.received === silentAfter;
}

/**
 * An idle client can have missed an election that its member survived. It then abandons calls only for an election
 * that it observes during the check.
 */
function supersession(link: Link): (status: MemberView | undefined) => boolean {
  let isRecent = link.headerAgeMs <= termValidMs;
  let firstTerm: bigint | undefined;
  return (status) => {
    // A leader that is not named may be the same member, which can still complete the calls.
    if (status?.leader === undefined) return false;
    firstTerm ??= status.raftTerm;
    isRecent ||= status.raftTerm > firstTerm || status.leader === 0n;
    const isNewer = status.raftTerm > (link.header?.raft_term ?? 0n);
    return (isRecent || !link.hasPendingCalls) && isNewer && worksWithout(status, link.header);
  };
}

/** True when the status is from another member of the same cluster, which has a leader, and does not name the known member as that. */
function worksWithout(
  status: MemberView | undefined,
  known: etcdserverpb.ResponseHeader | undefined,
): boolean {
  if (known === undefined || status?.header?.cluster_id !== known.cluster_id) return false;
  // Two addresses can lead to the same member.
  if (status.header.member_id === known.member_id) return false;
  return status.leader !== 0n && status.leader !== known.member_id;
}
