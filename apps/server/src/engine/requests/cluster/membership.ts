import { etcdserverpb, joined, ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { type MembershipKind } from '../../apply/membership.js';
import { type Caller } from '../../auth/caller.js';
import { sha1Prefix } from '../../platform/sha1.js';
import { type QueryDone } from '../../replica/queries.js';
import { normalisedUrls } from './peer-urls.js';
import { handOverFirst } from './planned-hand-over.js';
import { type MemberComponents } from '../member-components.js';

/** A learner can be promoted when it has this share of the leader's log, as in etcd. */
const readyShare = 0.9;

/**
 * Adds a member; runs on the leader. It refuses changes that would endanger the quorum (etcd's strict
 * reconfiguration check, which is always on), and then proposes the change. The rules are checked again when
 * the entry is applied.
 *
 * @throws ProtocolError MemberBadURLs, PeerURLExist, MemberExist, TooManyLearners, MemberNotEnoughStarted,
 * Unhealthy
 */
export function addMember(
  parts: MemberComponents,
  caller: Caller,
  request: etcdserverpb.MemberAddRequest,
  reply: QueryDone,
): void {
  if (!parts.replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
  const peerURLs = normalisedUrls(request.peerURLs);
  const ID = addedMemberId(peerURLs, parts.clock.wall());
  const member = etcdserverpb.Member.fromPartial({ ID, peerURLs, isLearner: request.isLearner });
  const { membership } = parts.machine;
  membership.check(CommandKind.MemberAdd, member);
  const { maxLearners = 1 } = parts.limits;
  if (request.isLearner && membership.learners >= maxLearners) throw ProtocolError.of('TooManyLearners');
  if (!request.isLearner && !isReadyToAdd(parts)) throw ProtocolError.of('MemberNotEnoughStarted');
  observeHealth(parts);
  if (!votersOf(parts).every((voter) => isConnected(parts, voter.ID))) throw ProtocolError.of('Unhealthy');
  propose(parts, caller, CommandKind.MemberAdd, member, reply);
}

/** @throws ProtocolError MemberNotFound, MemberNotEnoughStarted, Unhealthy */
export function removeMember(
  parts: MemberComponents,
  caller: Caller,
  { ID }: etcdserverpb.MemberRemoveRequest,
  reply: QueryDone,
): void {
  if (!parts.replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
  const member = etcdserverpb.Member.fromPartial({ ID });
  parts.machine.membership.check(CommandKind.MemberRemove, member);
  if (parts.machine.cluster.member(ID)?.isLearner === false) checkRemovalOfVoter(parts, ID);
  const remove = (): void => propose(parts, caller, CommandKind.MemberRemove, member, reply);
  if (ID === parts.identity.memberId) handOverFirst(parts, reply, remove);
  else remove();
}

/** @throws ProtocolError MemberBadURLs, MemberNotFound, PeerURLExist */
export function updateMember(
  parts: MemberComponents,
  caller: Caller,
  request: etcdserverpb.MemberUpdateRequest,
  reply: QueryDone,
): void {
  if (!parts.replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
  const update = { ID: request.ID, peerURLs: normalisedUrls(request.peerURLs) };
  parts.machine.membership.checkUpdate(update);
  const payload = etcdserverpb.MemberUpdateRequest.encode(update).finish();
  parts.replica.propose(caller, CommandKind.MemberUpdate, payload, (error, result) =>
    reply(error, result && joined(result.body)),
  );
}

/** @throws ProtocolError MemberNotFound, MemberNotLearner, LearnerNotReady, MemberNotEnoughStarted */
export function promoteMember(
  parts: MemberComponents,
  caller: Caller,
  { ID }: etcdserverpb.MemberPromoteRequest,
  reply: QueryDone,
): void {
  if (!parts.replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
  const member = etcdserverpb.Member.fromPartial({ ID });
  parts.machine.membership.check(CommandKind.MemberPromote, member);
  if (!isLearnerReady(parts, ID)) throw ProtocolError.of('LearnerNotReady');
  const voters = votersOf(parts);
  // The learner counts as started, because it is in sync.
  if (!isQuorum(startedOf(voters).length + 1, voters.length + 1))
    throw ProtocolError.of('MemberNotEnoughStarted');
  propose(parts, caller, CommandKind.MemberPromote, member, reply);
}

/** True when a learner has nearly all of the leader's log and is connected. */
export function isLearnerReady(parts: MemberComponents, id: bigint): boolean {
  const { progress, lastIndex } = parts.replica.status;
  const learner = progress.find(({ member }) => member === id);
  return learner !== undefined && learner.recentActive && learner.match >= lastIndex * readyShare;
}

function propose(
  parts: MemberComponents,
  caller: Caller,
  kind: MembershipKind,
  member: etcdserverpb.Member,
  reply: QueryDone,
): void {
  parts.replica.proposeChange(caller, { kind, member }, (error, result) =>
    reply(error, result && joined(result.body)),
  );
}

/**
 * The id of a member that joins a running cluster. As in etcd, it is a hash of its peer URLs and the time in
 * seconds.
 */
export function addedMemberId(peerUrls: readonly string[], wallMs: number): bigint {
  return sha1Prefix([...peerUrls].sort().join('') + String(Math.floor(wallMs / 1000)));
}

export function votersOf(parts: MemberComponents): readonly etcdserverpb.Member[] {
  return parts.machine.cluster.members.filter(({ isLearner }) => !isLearner);
}

/** A member counts as started when it has published its name. */
export function startedOf(members: readonly etcdserverpb.Member[]): readonly etcdserverpb.Member[] {
  return members.filter(({ name }) => name !== '');
}

export function isQuorum(count: number, of: number): boolean {
  return count >= Math.floor(of / 2) + 1;
}

/**
 * A second member can always be added to a single one. That is how the data of a lone survivor is replicated
 * again.
 */
function isReadyToAdd(parts: MemberComponents): boolean {
  const voters = votersOf(parts);
  const started = startedOf(voters).length;
  if (started === 1 && voters.length === 1) return true;
  return isQuorum(started, voters.length + 1);
}

/** Includes messages that arrived since the last tick. */
function observeHealth({ health, replica, clock }: MemberComponents): void {
  health.observe(replica.status.progress, clock.now());
}

export function isConnected(parts: MemberComponents, id: bigint): boolean {
  return id === parts.identity.memberId || parts.health.isConnected(id, parts.clock.now());
}

function checkRemovalOfVoter(parts: MemberComponents, id: bigint): void {
  const voters = votersOf(parts);
  const others = voters.filter((voter) => voter.ID !== id);
  if (!isQuorum(startedOf(others).length, others.length)) throw ProtocolError.of('MemberNotEnoughStarted');
  observeHealth(parts);
  // A member that is down does not count for the present quorum, so it can be removed.
  if (id !== parts.identity.memberId && !parts.health.isActive(id, parts.clock.now())) return;
  const connected = voters.filter((voter) => isConnected(parts, voter.ID)).length;
  if (connected - 1 < 1 + Math.floor((voters.length - 1) / 2)) throw ProtocolError.of('Unhealthy');
}
