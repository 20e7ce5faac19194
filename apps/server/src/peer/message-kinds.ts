import { type PeerMessage, type ProposalRefusal, type QueryMethod } from '../engine/replica/peer-message.js';

/**
 * A message that may travel between members. The raft message `snapshot` says that a snapshot has arrived.
 * Only the receiver itself may say that, after it has checked every byte, so this kind has no encoding.
 */
export type WireMessage = Exclude<PeerMessage, { readonly kind: 'snapshot' }>;
export type WireKind = WireMessage['kind'];

/** The numbers of the kinds in encoded messages. A number must never be given to another kind. */
export const kindNumbers: Readonly<Record<WireKind, number>> = {
  'pre-vote': 1,
  'pre-vote-reply': 2,
  vote: 3,
  'vote-reply': 4,
  append: 5,
  'append-reply': 6,
  'append-rejection': 7,
  heartbeat: 8,
  'heartbeat-reply': 9,
  'read-index': 10,
  'read-index-reply': 11,
  'read-index-refusal': 12,
  'stale-term': 13,
  'timeout-now': 14,
  committed: 15,
  propose: 32,
  'propose-refused': 33,
  query: 34,
  'query-reply': 35,
  chains: 36,
};

export const queryMethodNumbers: Readonly<Record<QueryMethod, number>> = {
  'lease-keep-alive': 1,
  'lease-time-to-live': 2,
  'member-promote': 3,
  'member-add': 4,
  'member-remove': 5,
  'member-update': 6,
  'member-state': 7,
  'members-change': 8,
};

export const refusalNumbers: Readonly<Record<ProposalRefusal['reason'], number>> = {
  'not-leader': 1,
  'too-many-uncommitted': 2,
  transferring: 3,
};

/** The number of a query that names its caller. Its caller comes before the other fields. */
export const callerQueryNumber = 37;

/** Inverts such a table. */
export function namesByNumber<T extends string>(
  numbers: Readonly<Record<T, number>>,
): ReadonlyMap<number, T> {
  return new Map((Object.entries(numbers) as [T, number][]).map(([name, number]) => [number, name]));
}

/** One of the two streams to a member. */
export type Lane = 'urgent' | 'bulk';

/**
 * The lane of a message. Messages with data of clients have a lane of their own. So small messages, on which
 * elections and reads depend, never wait behind them. `committed` has no effect if it overtakes its entry.
 */
export function laneOf(kind: WireKind): Lane {
  return kind === 'append' || kind === 'committed' || kind === 'propose' ? 'bulk' : 'urgent';
}
