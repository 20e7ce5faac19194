import { etcdserverpb as pb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { pause } from '../base/cancellation.js';
import { asConclaveError } from '../base/error-mapping.js';
import { type KvStore } from '../base/kv-store.js';
import { type Clock } from '../base/runtime.js';
import { type ListedClaim } from './claim-files.js';

const retryMs = 500;

export interface DeletionContext {
  readonly store: KvStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Deletes the keys of an ended process's claim, if they still belong to it. The lease stays, because claims without
 * the option share it. It retries through an outage, since a new cluster leader restarts the lease's TTL.
 *
 * Resolves with false if the claim is left to another process, for example for lack of permission. Never rejects.
 */
export async function deleteClaim(claim: ListedClaim, context: DeletionContext): Promise<boolean> {
  const results = await Promise.all(claim.keys.map((key) => deleteKey(key, claim, context)));
  return results.every(Boolean);
}

/** Deletes once more, because the last put of the ended process can arrive after the first deletion. */
export async function deleteLatePut(claim: ListedClaim, context: DeletionContext): Promise<void> {
  await pause(context.clock, retryMs, context.signal).catch(() => undefined);
  await deleteClaim(claim, context);
}

async function deleteKey(
  key: string,
  claim: ListedClaim,
  { store, clock, signal }: DeletionContext,
): Promise<boolean> {
  while (!signal.aborted) {
    try {
      const { header } = await store.txn(deletionOf(Buffer.from(key), claim), { signal });
      return header?.cluster_id === claim.clusterId;
    } catch (caught) {
      const error = asConclaveError(caught);
      if (!error.retryable && error.code !== 'maybe-applied') return false;
    }
    await pause(clock, retryMs, signal).catch(() => undefined);
  }
  return false;
}

function deletionOf(key: Buffer, { leaseId, revision }: ListedClaim): pb.TxnRequest {
  const equals = (target: pb.Compare_CompareTarget, value: pb.Compare['target_union']): pb.Compare => ({
    ...pb.Compare.create(),
    result: pb.Compare_CompareResult.EQUAL,
    key,
    target,
    target_union: value,
  });
  const compare = [equals(pb.Compare_CompareTarget.LEASE, { $case: 'lease', value: leaseId })];
  if (revision > 0n)
    compare.push(equals(pb.Compare_CompareTarget.CREATE, { $case: 'create_revision', value: revision }));
  const value = { ...pb.DeleteRangeRequest.create(), key };
  return { compare, success: [{ request: { $case: 'request_delete_range', value } }], failure: [] };
}
