import { etcdserverpb, ProtocolError, WireWriter } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { decodeRequest } from '../decode.js';
import { defragmentMethod } from './defragment.js';
import { hashKvMethod, hashMethod } from './hash.js';
import { type Reply, type UnaryMethod } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { type MemberComponents } from '../member-components.js';
import { snapshotMethod } from './snapshot.js';
import { proposeAndReply, unary } from '../unary.js';
import { serverVersion, storageVersion } from '../version.js';

/**
 * The time limit for a transfer of leadership. Within it, the transfer is tried again when the consensus core
 * gives up after an election timeout.
 */
const transferWithinMs = 5_000;

/** Methods about this member itself. Learners refuse them. */
const ofVoter = { onLearner: false, inDoubt: false, needsLeader: false, access: 'administrator' } as const;

/** The Maintenance service, without Downgrade. */
export const maintenanceMethods: readonly MethodDefinition[] = [
  {
    path: '/etcdserverpb.Maintenance/Alarm',
    json: ['maintenance/alarm'],
    onLearner: false,
    inDoubt: true,
    needsLeader: (bytes) => !isAlarmList(etcdserverpb.AlarmRequest.decode(bytes)),
    access: (bytes) =>
      isAlarmList(decodeRequest(etcdserverpb.AlarmRequest, bytes)) ? 'user' : 'administrator',
    create: alarmMethod,
  },
  {
    path: '/etcdserverpb.Maintenance/Status',
    json: ['maintenance/status'],
    onLearner: true,
    inDoubt: true,
    needsLeader: false,
    access: 'user',
    create: (parts) =>
      unary((_bytes, reply) => {
        reply(undefined, parts.header.response(parts.store.currentRevision, statusBody(parts)));
      }),
  },
  {
    path: '/etcdserverpb.Maintenance/Defragment',
    json: ['maintenance/defragment'],
    ...ofVoter,
    create: defragmentMethod,
  },
  { path: '/etcdserverpb.Maintenance/Hash', json: ['maintenance/hash'], ...ofVoter, create: hashMethod },
  {
    path: '/etcdserverpb.Maintenance/HashKV',
    json: ['maintenance/hashkv'],
    ...ofVoter,
    create: hashKvMethod,
  },
  {
    path: '/etcdserverpb.Maintenance/Snapshot',
    json: ['maintenance/snapshot'],
    onLearner: true,
    inDoubt: false,
    needsLeader: false,
    access: 'administrator',
    create: snapshotMethod,
  },
  {
    path: '/etcdserverpb.Maintenance/MoveLeader',
    json: ['maintenance/transfer-leadership'],
    ...ofVoter,
    create: (parts) => unary((bytes, reply) => moveLeader(parts, bytes, reply)),
  },
];

function isAlarmList({ action }: etcdserverpb.AlarmRequest): boolean {
  return action === etcdserverpb.AlarmRequest_AlarmAction.GET;
}

function alarmMethod(parts: MemberComponents): UnaryMethod {
  return unary((bytes, reply, context) => {
    const request = decodeRequest(etcdserverpb.AlarmRequest, bytes);
    if (!isAlarmList(request)) return proposeAndReply(parts, context, CommandKind.Alarm, bytes, reply);
    const body = alarmsBody(parts, request.alarm);
    reply(undefined, parts.header.response(parts.store.currentRevision, body));
  });
}

/**
 * Moves the leadership. The response has no header, as in etcd. @throws ProtocolError NotLeader,
 * BadLeaderTransferee
 */
function moveLeader(parts: MemberComponents, bytes: Uint8Array, reply: Reply): void {
  const { targetID } = decodeRequest(etcdserverpb.MoveLeaderRequest, bytes);
  const { replica, transfer } = parts;
  if (!replica.leads) throw ProtocolError.of('NotLeader');
  if (!transfer.isVoter(targetID)) throw ProtocolError.of('BadLeaderTransferee');
  transfer.transfer(targetID, transferWithinMs, (isDone) => {
    if (isDone) reply(undefined, new Uint8Array(0));
    else reply(ProtocolError.of('Timeout'), undefined);
  });
}

/** The raised alarms of one kind. NONE means all kinds. */
function alarmsBody(parts: MemberComponents, kind: etcdserverpb.AlarmType): Uint8Array {
  const writer = new WireWriter();
  for (const { memberId: memberID, alarm } of parts.machine.cluster.alarms) {
    if (kind !== etcdserverpb.AlarmType.NONE && kind !== alarm) continue;
    writer.message(2, etcdserverpb.AlarmMember.encode({ memberID, alarm }).finish());
  }
  return writer.take();
}

/**
 * The fields of a StatusResponse after its header. They come from this member alone, so Status needs no
 * quorum.
 */
function statusBody(parts: MemberComponents): Uint8Array {
  const { raft, errors } = { raft: parts.replica.status, errors: statusErrors(parts) };
  const { fileBytes, usedBytes } = parts.backend.stats;
  const writer = new WireWriter()
    .string(2, serverVersion)
    .uint(3, fileBytes)
    // SDKs prefer a member that reports a leader when they connect.
    .bigint(4, parts.service.cause === undefined ? raft.leader : 0n)
    .uint(5, raft.commit)
    .uint(6, raft.term)
    .uint(7, parts.backend.applied.index);
  for (const error of errors) writer.string(8, error);
  return writer
    .uint(9, usedBytes)
    .bool(10, parts.replica.isLearner)
    .string(11, storageVersion)
    .uint(12, Math.max(0, parts.limits.quotaBackendBytes))
    .take();
}

function statusErrors(parts: MemberComponents): string[] {
  const errors = parts.machine.cluster.alarms.map(
    ({ memberId, alarm }) => `memberID:${memberId} alarm:${etcdserverpb.AlarmType[alarm]} `,
  );
  if (parts.damage.explanation !== undefined) errors.unshift(parts.damage.explanation);
  const { explanation } = parts.service;
  if (explanation !== undefined) errors.unshift(explanation);
  if (parts.replica.leader === 0n) errors.unshift(ProtocolError.of('NoLeader').message);
  return errors;
}
