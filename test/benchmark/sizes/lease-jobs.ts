import { etcdserverpb as pb } from '@conclave/protocol';
import { countKeys, fillKeys, inLanes, keyFolder } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';
import { oneCall } from './one-call.js';

const usualSize = 10_000;

/** The jobs of the server with many leases, or with many keys of one. */
export const leaseJobs: readonly Job[] = [
  { name: 'server: revoke of a lease with keys', usualSize, fill: fillLease, prepare: revoke },
  { name: 'server: keys of a lease', usualSize, fill: fillLease, prepare: listKeys },
  { name: 'server: list of leases', usualSize, prepare: listLeases },
];

/** The id of the lease is the size. */
async function fillLease(stage: Stage): Promise<void> {
  const { ID } = await stage.client.store.leaseGrant({ ID: BigInt(stage.size), TTL: 3_600n });
  await fillKeys(stage, { lease: ID });
}

async function revoke(stage: Stage): Promise<Work> {
  const before = await countKeys(stage, keyFolder);
  const request = pb.LeaseRevokeRequest.encode({ ID: BigInt(stage.size) });
  return oneCall(
    stage,
    'Lease/LeaseRevoke',
    request,
    async () => before - (await countKeys(stage, keyFolder)),
  );
}

function listKeys(stage: Stage): Promise<Work> {
  const request = pb.LeaseTimeToLiveRequest.encode({ ID: BigInt(stage.size), keys: true });
  const count = (answer: Uint8Array): number => pb.LeaseTimeToLiveResponse.decode(answer).keys.length;
  return oneCall(stage, 'Lease/LeaseTimeToLive', request, count);
}

/** Leases have no prefix. So this grants only those that the smaller size has not left in the member. */
async function listLeases(stage: Stage): Promise<Work> {
  const count = (answer: Uint8Array): number => pb.LeaseLeasesResponse.decode(answer).leases.length;
  const list = await oneCall(stage, 'Lease/LeaseLeases', pb.LeaseLeasesRequest.encode({}), count);
  const countExisting = await list();
  await inLanes(stage.size - (await countExisting()), 200, (at) =>
    stage.client.store.leaseGrant({ ID: 0n, TTL: BigInt(3_600 + ((at * 7_919) % 3_600)) }),
  );
  return list;
}
