import { etcdserverpb, ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { nobody } from '../../auth/caller.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type Question } from '../../replica/queries.js';
import { decodeRequest } from '../decode.js';
import { type Reply, type UnaryMethod } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { neededForKeepAlive, neededForTimeToLive } from './lease-access.js';
import { keepAliveMethod } from './lease-keep-alive.js';
import { type MemberComponents } from '../member-components.js';
import { type SpaceQuota } from '../space/space-quota.js';
import { proposeAndReply, unary } from '../unary.js';

/** The longest TTL of a lease in seconds. */
const maxTtlSeconds = 9_000_000_000n;

/** All methods for leases need the leader, which measures their time. */
const byLeader = { onLearner: false, inDoubt: false, needsLeader: true } as const;

/** The Lease service (etcd v3, "Lease"). */
export const leaseMethods: readonly MethodDefinition[] = [
  {
    path: '/etcdserverpb.Lease/LeaseGrant',
    json: ['lease/grant'],
    ...byLeader,
    access: 'user',
    create: grantMethod,
  },
  {
    path: '/etcdserverpb.Lease/LeaseRevoke',
    json: ['lease/revoke', 'kv/lease/revoke'],
    ...byLeader,
    access: (bytes) => new TouchedKeys().lease(decodeRequest(etcdserverpb.LeaseRevokeRequest, bytes).ID),
    create: (parts) =>
      unary((bytes, reply, context) => {
        const { ID } = decodeRequest(etcdserverpb.LeaseRevokeRequest, bytes);
        parts.store.view.damage.checkKeys(() => parts.lessor.keysOf(ID));
        proposeAndReply(parts, context, CommandKind.LeaseRevoke, bytes, reply);
      }),
  },
  {
    path: '/etcdserverpb.Lease/LeaseTimeToLive',
    json: ['lease/timetolive', 'kv/lease/timetolive'],
    ...byLeader,
    access: neededForTimeToLive,
    create: (parts) =>
      unary((bytes, reply, { caller = nobody }) => {
        decodeRequest(etcdserverpb.LeaseTimeToLiveRequest, bytes);
        const payload = Uint8Array.from(bytes);
        askTimeToLive(parts, { caller, method: 'lease-time-to-live', payload }, reply);
      }),
  },
  {
    path: '/etcdserverpb.Lease/LeaseLeases',
    json: ['lease/leases', 'kv/lease/leases'],
    ...byLeader,
    access: 'user',
    create: (parts) => unary((_bytes, reply) => listLeases(parts, reply)),
  },
  {
    path: '/etcdserverpb.Lease/LeaseKeepAlive',
    json: ['lease/keepalive'],
    ...byLeader,
    access: neededForKeepAlive,
    create: keepAliveMethod,
  },
];

export function grantMethod(parts: MemberComponents, quota: SpaceQuota): UnaryMethod {
  return unary((bytes, reply, context) => {
    const request = decodeRequest(etcdserverpb.LeaseGrantRequest, bytes);
    const grant = normalisedGrant(parts, request);
    proposeAndReply(parts, context, CommandKind.LeaseGrant, grant, quota.admit(context, 'lease', reply));
  });
}

/**
 * Asks the leader, which measures the time of leases. The header has this member's own revision, which must
 * not be older than the request. Otherwise the caller could see the revision decrease. So a member that does
 * not lead also brings itself up to date meanwhile.
 */
function askTimeToLive(parts: MemberComponents, question: Question, reply: Reply): void {
  const { replica, header, store } = parts;
  let waitsFor = 2;
  let answer: Uint8Array | undefined;
  const ended = (error: ProtocolError | undefined): void => {
    if (waitsFor === 0) return;
    waitsFor = error === undefined ? waitsFor - 1 : 0;
    if (error !== undefined) return reply(error, undefined);
    if (waitsFor === 0 && answer !== undefined)
      reply(undefined, header.response(store.currentRevision, answer));
  };
  // A leader answers only after its own confirmed read index.
  if (replica.leads) waitsFor = 1;
  else replica.linearizable(ended);
  replica.link.ask(question, (error, body) => {
    answer = body;
    ended(error);
  });
}

/**
 * The grant as it is proposed, with the id and the TTL that every member will use. A TTL below the minimum is
 * raised to it. Id 0 is replaced by a free positive one.
 *
 * @throws ProtocolError LeaseTTLTooLarge
 */
function normalisedGrant(parts: MemberComponents, request: etcdserverpb.LeaseGrantRequest): Uint8Array {
  if (request.TTL > maxTtlSeconds) throw ProtocolError.of('LeaseTTLTooLarge');
  const minimum = BigInt(parts.limits.minLeaseTtlSeconds);
  const ttl = request.TTL < minimum ? minimum : request.TTL;
  let ID = request.ID;
  while (ID === 0n || (request.ID === 0n && parts.lessor.has(ID))) ID = parts.random.uint64() >> 1n;
  return etcdserverpb.LeaseGrantRequest.encode({ TTL: ttl, ID }).finish();
}

function listLeases(parts: MemberComponents, reply: Reply): void {
  parts.replica.linearizable((error) => {
    if (error !== undefined) return reply(error, undefined);
    parts.listings.leases((listing) => {
      if (listing instanceof ProtocolError) reply(listing, undefined);
      else reply(undefined, parts.header.before(parts.store.currentRevision, listing));
    });
  });
}
