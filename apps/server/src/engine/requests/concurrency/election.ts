import { GrpcStatus, ProtocolError, v3electionpb } from '@conclave/protocol';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { decodeRequest } from '../decode.js';
import { type RequestCaller } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { Acquisition, type AcquisitionKind, neededToAcquire } from './acquisition.js';
import { CallerStore } from './caller-store.js';
import { Observation } from './observation.js';
import { createdAt, deleteOp, putOp, Queue } from './queue.js';
import { byVoters, queueMethod, replyWith } from './queue-method.js';

// etcd's clients match these messages. They have no status code of their own there.
const notLeader = ProtocolError.unnamed(GrpcStatus.Unknown, 'election: not leader');
const noLeader = ProtocolError.unnamed(GrpcStatus.Unknown, 'election: no leader');
const missingLeaderKey = ProtocolError.unnamed(GrpcStatus.Unknown, '"leader" field must be provided');

const expired = ProtocolError.unnamed(GrpcStatus.Unknown, 'election: session is expired');

/** etcd's Election service. */
export const electionMethods: readonly MethodDefinition[] = [
  {
    path: '/v3electionpb.Election/Campaign',
    json: ['election/campaign'],
    ...queueMethod(v3electionpb.CampaignRequest, neededToAcquire, (store, request, context, reply) =>
      new Acquisition(store, request, campaignFor(request), context, reply).start(),
    ),
  },
  {
    path: '/v3electionpb.Election/Proclaim',
    json: ['election/proclaim'],
    ...queueMethod(
      v3electionpb.ProclaimRequest,
      (request) => neededToChange(leaderOf(request), leaderOf(request).lease),
      (store, request, context, reply) => replyWith(reply, proclaim(store, request, context)),
    ),
  },
  {
    path: '/v3electionpb.Election/Leader',
    json: ['election/leader'],
    ...queueMethod(
      v3electionpb.LeaderRequest,
      ({ name }) => new Queue(name).neededToRead(),
      (store, request, context, reply) => replyWith(reply, currentLeader(store, request, context)),
    ),
  },
  {
    path: '/v3electionpb.Election/Observe',
    json: ['election/observe'],
    ...byVoters,
    access: (bytes) => new Queue(decodeRequest(v3electionpb.LeaderRequest, bytes).name).neededToRead(),
    create(parts, quota, turns) {
      const store = new CallerStore(parts, quota, turns);
      return { kind: 'stream', open: (context, responses) => new Observation(store, context, responses) };
    },
  },
  {
    path: '/v3electionpb.Election/Resign',
    json: ['election/resign'],
    ...queueMethod(
      v3electionpb.ResignRequest,
      (request) => neededToChange(leaderOf(request), 0n),
      (store, request, context, reply) => replyWith(reply, resign(store, request, context)),
    ),
  },
];

function campaignFor({ name }: v3electionpb.CampaignRequest): AcquisitionKind {
  return {
    expired,
    response: (header, { key, created, lease }) =>
      v3electionpb.CampaignResponse.encode({ header, leader: { name, key, rev: created, lease } }).finish(),
  };
}

/** @throws ProtocolError when the request has no leader key. */
function leaderOf({ leader }: v3electionpb.ResignRequest): v3electionpb.LeaderKey {
  if (leader === undefined) throw missingLeaderKey;
  return leader;
}

function neededToChange({ key }: v3electionpb.LeaderKey, lease: bigint): TouchedKeys {
  // The comparison of the create revision reads the key, as `prevKv` does.
  return new TouchedKeys().put({ key: key.toString('latin1'), lease, prevKv: true });
}

async function proclaim(
  store: CallerStore,
  request: v3electionpb.ProclaimRequest,
  context: RequestCaller,
): Promise<Uint8Array> {
  const { key, rev, lease } = leaderOf(request);
  // Create revision 0 matches an absent key, which the put would create without a campaign.
  if (rev === 0n && key.length > 0) throw notLeader;
  const put = putOp({ key, value: request.value, lease, ignore_lease: lease === 0n });
  const txn = { compare: [createdAt(key, rev)], success: [put], failure: [] };
  const { header, succeeded } = await store.txn(context, txn);
  if (!succeeded) throw notLeader;
  return v3electionpb.ProclaimResponse.encode({ header }).finish();
}

async function resign(
  store: CallerStore,
  request: v3electionpb.ResignRequest,
  context: RequestCaller,
): Promise<Uint8Array> {
  const { key, rev } = leaderOf(request);
  const txn = { compare: [createdAt(key, rev)], success: [deleteOp(key)], failure: [] };
  const { header } = await store.txn(context, txn);
  return v3electionpb.ResignResponse.encode({ header }).finish();
}

async function currentLeader(
  store: CallerStore,
  { name }: v3electionpb.LeaderRequest,
  context: RequestCaller,
): Promise<Uint8Array> {
  await store.catchUp();
  const { header, kvs } = await store.range(context, new Queue(name).holder);
  if (kvs.length === 0) throw noLeader;
  return v3electionpb.LeaderResponse.encode({ header, kv: kvs[0] }).finish();
}
