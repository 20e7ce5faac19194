import { etcdserverpb } from '@conclave/protocol';
import { type QueryMethod } from '../../replica/peer-message.js';
import { nobody } from '../../auth/caller.js';
import { decodeRequest } from '../decode.js';
import { type UnaryMethod } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { withLearnerFirst } from './learner-first.js';
import { checkChanges } from './members-change.js';
import { withQuorumGuard } from './update-guard.js';
import { type MemberComponents } from '../member-components.js';
import { unary } from '../unary.js';

/** The leader decides on membership changes, whichever member gets the request. */
const change = { onLearner: false, inDoubt: false, needsLeader: true, access: 'administrator' } as const;

/**
 * The Cluster service, and this project's own service for several changes at once. The headers of their
 * responses have no revision.
 */
export const clusterMethods: readonly MethodDefinition[] = [
  {
    path: '/etcdserverpb.Cluster/MemberList',
    json: ['cluster/member/list'],
    onLearner: false,
    inDoubt: false,
    // Operators find the other members with it.
    outOfService: 'any caller',
    needsLeader: (bytes) => etcdserverpb.MemberListRequest.decode(bytes).linearizable,
    access: 'user',
    create: listMethod,
  },
  {
    path: '/etcdserverpb.Cluster/MemberAdd',
    json: ['cluster/member/add'],
    ...change,
    create: (parts) => withLearnerFirst(parts, changeMethod('member-add')(parts)),
  },
  {
    path: '/etcdserverpb.Cluster/MemberRemove',
    json: ['cluster/member/remove'],
    ...change,
    create: changeMethod('member-remove'),
  },
  {
    path: '/etcdserverpb.Cluster/MemberUpdate',
    json: ['cluster/member/update'],
    ...change,
    create: (parts) => withQuorumGuard(parts, changeMethod('member-update')(parts)),
  },
  {
    path: '/etcdserverpb.Cluster/MemberPromote',
    json: ['cluster/member/promote'],
    ...change,
    create: changeMethod('member-promote'),
  },
  {
    path: '/conclave.v1.Membership/ChangeMembers',
    json: [],
    ...change,
    create: changeMethod('members-change', checkChanges),
  },
];

function listMethod(parts: MemberComponents): UnaryMethod {
  return unary((bytes, reply) => {
    const request = decodeRequest(etcdserverpb.MemberListRequest, bytes);
    const answer = (): void =>
      reply(undefined, parts.header.response(0, parts.machine.membership.listBody(2)));
    if (!request.linearizable) return answer();
    parts.replica.linearizable((error) => (error === undefined ? answer() : reply(error, undefined)));
  });
}

function changeMethod(
  method: QueryMethod,
  check: (bytes: Uint8Array) => void = () => undefined,
): (parts: MemberComponents) => UnaryMethod {
  return (parts) =>
    unary((bytes, reply, context) => {
      check(bytes);
      context.wasPassedOn = true;
      // Copied, because the request may have to wait for a leader and its bytes are valid only during this
      // call.
      const question = { caller: context.caller ?? nobody, method, payload: Uint8Array.from(bytes) };
      parts.replica.link.ask(question, (error, body) => {
        if (error !== undefined || body === undefined) reply(error, undefined);
        else reply(undefined, parts.header.response(0, body));
      });
    });
}
