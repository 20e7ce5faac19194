import { Buffer } from 'node:buffer';
import { etcdserverpb, membershippb, ProtocolError, WireWriter } from '@conclave/protocol';
import { type RenewalDone } from '../replica/lease-renewal.js';
import { type Answerer } from '../replica/leader-link.js';
import { decodeMemberId, type QueryMethod } from '../replica/peer-message.js';
import { type QueryDone, type Question } from '../replica/queries.js';
import { type NeededAccess } from '../auth/access-check.js';
import { type Caller } from '../auth/caller.js';
import { neededForKeepAlive, neededForTimeToLive } from './lease/lease-access.js';
import { type ListingDone } from './lease/lease-listings.js';
import { asProtocolError, decodeRequest } from './decode.js';
import { addMember, promoteMember, removeMember, updateMember } from './cluster/membership.js';
import { changeMembers } from './cluster/members-change.js';
import { whenSettled } from './cluster/planned-hand-over.js';
import { type MemberComponents } from './member-components.js';

const noBody = new Uint8Array(0);

const byAdministrator = (): NeededAccess => 'administrator';

/** What the caller of each question needs. */
const neededFor: Readonly<Record<QueryMethod, (payload: Uint8Array) => NeededAccess>> = {
  'lease-keep-alive': neededForKeepAlive,
  'lease-time-to-live': neededForTimeToLive,
  'member-add': byAdministrator,
  'member-remove': byAdministrator,
  'member-update': byAdministrator,
  'member-promote': byAdministrator,
  'members-change': byAdministrator,
  // Only members ask this.
  'member-state': () => 'nothing',
};

/** Answers the questions of other members, and of this one, to the leader. */
export function leaderAnswers(parts: MemberComponents): Answerer {
  return (question, reply) => {
    const { caller, method, payload } = question;
    try {
      const refusal = parts.machine.access.refusalOf(caller, neededFor[method](payload));
      if (refusal !== undefined) return reply(refusal, undefined);
      switch (method) {
        case 'lease-keep-alive':
          return keepAlive(parts, question, reply);
        case 'lease-time-to-live':
          return timeToLive(parts, caller, payload, reply);
        case 'member-add': {
          const request = decodeRequest(etcdserverpb.MemberAddRequest, payload);
          return whenSettled(parts, reply, () => addMember(parts, caller, request, reply));
        }
        case 'member-remove': {
          const request = decodeRequest(etcdserverpb.MemberRemoveRequest, payload);
          return whenSettled(parts, reply, () => removeMember(parts, caller, request, reply));
        }
        case 'member-update':
          return updateMember(parts, caller, decodeRequest(etcdserverpb.MemberUpdateRequest, payload), reply);
        case 'member-promote':
          return promoteMember(
            parts,
            caller,
            decodeRequest(etcdserverpb.MemberPromoteRequest, payload),
            reply,
          );
        case 'members-change': {
          const request = decodeRequest(membershippb.ChangeMembersRequest, payload);
          return whenSettled(parts, reply, () => changeMembers(parts, caller, request, reply));
        }
        case 'member-state':
          parts.replica.sendSnapshot(decodeMemberId(payload));
          return reply(undefined, noBody);
      }
    } catch (error) {
      reply(asProtocolError(error), undefined);
    }
  };
}

/** The client that renews a lease. */
export type Renewer = Required<Pick<Question, 'caller' | 'isAwaited'>>;

/** Renews a lease at the leader, whichever member that is. */
export function leaderKeepAlive(
  parts: MemberComponents,
  client: Renewer,
  id: bigint,
  done: RenewalDone,
): void {
  if (parts.replica.leads) {
    return parts.renewal.renew(id, client.isAwaited, (error, ttlSeconds) => {
      if (error?.reason === 'NotLeader') askKeepAlive(parts, client, id, done);
      else done(error, ttlSeconds);
    });
  }
  askKeepAlive(parts, client, id, done);
}

function askKeepAlive(parts: MemberComponents, client: Renewer, id: bigint, done: RenewalDone): void {
  const payload = etcdserverpb.LeaseKeepAliveRequest.encode({ ID: id }).finish();
  parts.replica.link.ask({ ...client, method: 'lease-keep-alive', payload }, (error, body) => {
    if (error !== undefined || body === undefined) return done(error, 0);
    done(undefined, Number(etcdserverpb.LeaseKeepAliveResponse.decode(body).TTL));
  });
}

function keepAlive(parts: MemberComponents, { payload, isAwaited }: Question, reply: QueryDone): void {
  const { ID } = decodeRequest(etcdserverpb.LeaseKeepAliveRequest, payload);
  parts.renewal.renew(ID, isAwaited, (error, ttlSeconds) => {
    if (error !== undefined) return reply(error, undefined);
    reply(undefined, new WireWriter(32).bigint(2, ID).uint(3, ttlSeconds).take());
  });
}

/**
 * Waits for a confirmed read index first. So a former leader does not answer with times that are no longer
 * valid.
 */
function timeToLive(parts: MemberComponents, caller: Caller, payload: Uint8Array, reply: QueryDone): void {
  const { ID, keys } = decodeRequest(etcdserverpb.LeaseTimeToLiveRequest, payload);
  const listed: ListingDone = (listing) => {
    if (listing instanceof ProtocolError) return reply(listing, undefined);
    if (!parts.replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
    // Keys that the caller may not read can have been attached since the question came.
    const refusal = keys ? parts.machine.access.refusalOf(caller, neededForTimeToLive(payload)) : undefined;
    if (refusal !== undefined) return reply(refusal, undefined);
    reply(undefined, Buffer.concat([timeFields(parts, ID), listing]));
  };
  parts.replica.linearizable((error) => {
    if (error === undefined && keys) parts.listings.keys(ID, listed);
    else listed(error ?? noBody);
  });
}

/** The fields of a LeaseTimeToLiveResponse between its header and its keys. */
function timeFields({ lessor, clock }: MemberComponents, id: bigint): Uint8Array {
  const found = lessor.timeToLive(id, clock.now());
  const writer = new WireWriter().bigint(2, id);
  if (found === undefined) return writer.bigint(3, -1n).take();
  return writer.bigint(3, BigInt(found.remainingSeconds)).uint(4, found.grantedTtlSeconds).take();
}
