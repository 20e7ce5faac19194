import { type etcdserverpb } from '@conclave/protocol';
import { abortable, pause, pauseWithoutStalls } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { type Dialer } from './dialer.js';
import { type Link } from './link.js';

/** A member that responds within this time causes no connection to another member. */
const graceMs = 500;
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
}

/**
 * Resolves with true when the link's member is silent and another member reports a newer term with another
 * leader. Silence alone proves nothing: the member, the network or this process may only be slow. Never rejects.
 */
export async function hasFailedOver(link: Link, options: FailoverCheckOptions): Promise<boolean> {
  const { clock, dialer } = options;
  const stop = new AbortController();
  const { signal } = stop;
  // Any outcome ends the check: a response, the time limit, or the closing of the link.
  const end = (): void => stop.abort();
  dialer.probe(link, limitMs).then(end, end);

  const isSupersededBy = supersession(link);
  const poll = async (other: Link): Promise<boolean> => {
    for (let polls = 0; polls < pollsPerMember && !signal.aborted; polls += 1) {
      if (isSupersededBy(await abortable(dialer.authorizedStatus(other), signal))) return true;
      await pause(clock, pollMs, signal);
    }
    return false;
  };

  let untried: string[] = [];
  for (;;) {
    await pauseWithoutStalls(clock, graceMs, signal).catch(() => undefined);
    if (signal.aborted) return false;
    if (untried.length === 0) untried = [...options.others()];
    const endpoint = untried.shift();
    if (endpoint === undefined) return false;
    if (await dialer.withLink(endpoint, poll).catch(() => false)) return !signal.aborted;
  }
}

/**
 * An idle client can have missed an election that its member survived. It then abandons calls only for an election
 * that it observes during the check.
 */
function supersession(link: Link): (status: etcdserverpb.StatusResponse | undefined) => boolean {
  let isRecent = link.headerAgeMs <= termValidMs;
  let firstTerm: bigint | undefined;
  return (status) => {
    if (status === undefined) return false;
    firstTerm ??= status.raftTerm;
    isRecent ||= status.raftTerm > firstTerm || status.leader === 0n;
    return (isRecent || !link.hasPendingCalls) && supersedes(status, link.header);
  };
}

function supersedes(
  status: etcdserverpb.StatusResponse,
  known: etcdserverpb.ResponseHeader | undefined,
): boolean {
  if (known === undefined || status.header?.cluster_id !== known.cluster_id) return false;
  // Two addresses can lead to the same member.
  if (status.header.member_id === known.member_id) return false;
  return status.raftTerm > known.raft_term && status.leader !== 0n && status.leader !== known.member_id;
}
