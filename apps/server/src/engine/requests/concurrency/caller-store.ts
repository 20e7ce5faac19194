import { Buffer } from 'node:buffer';
import { etcdserverpb, joined, type ProtocolError } from '@conclave/protocol';
import { rangeBody } from '../../apply/response-body.js';
import { type RangeQuery } from '../../mvcc/range-query.js';
import { deleteRangeMethod, txnMethod } from '../kv/kv.js';
import { readRange } from '../kv/range.js';
import { type RangeTurns } from '../kv/range-turns.js';
import { grantMethod } from '../lease/lease.js';
import { type SpaceQuota } from '../space/space-quota.js';
import { type MemberComponents } from '../member-components.js';
import { type Reply, type RequestCaller } from '../method.js';

/**
 * The KV and Lease operations of which locks and elections consist. Writes pass the validation and the quota of those
 * services and are proposed in the caller's name. All methods reject with a ProtocolError.
 */
export class CallerStore {
  constructor(
    readonly parts: MemberComponents,
    private readonly quota: SpaceQuota,
    private readonly turns: RangeTurns,
  ) {}

  async txn(context: RequestCaller, txn: etcdserverpb.TxnRequest): Promise<etcdserverpb.TxnResponse> {
    const request = etcdserverpb.TxnRequest.encode(txn).finish();
    const method = txnMethod(this.parts, this.quota, this.turns);
    return etcdserverpb.TxnResponse.decode(await replied((reply) => method.call(request, context, reply)));
  }

  async delete(context: RequestCaller, key: Buffer): Promise<etcdserverpb.DeleteRangeResponse> {
    const { DeleteRangeRequest, DeleteRangeResponse } = etcdserverpb;
    const request = DeleteRangeRequest.encode(DeleteRangeRequest.fromPartial({ key })).finish();
    const method = deleteRangeMethod(this.parts);
    return DeleteRangeResponse.decode(await replied((reply) => method.call(request, context, reply)));
  }

  async grant(context: RequestCaller, ttlSeconds: bigint): Promise<bigint> {
    const request = etcdserverpb.LeaseGrantRequest.encode({ TTL: ttlSeconds, ID: 0n }).finish();
    const method = grantMethod(this.parts, this.quota);
    const response = await replied((reply) => method.call(request, context, reply));
    return etcdserverpb.LeaseGrantResponse.decode(response).ID;
  }

  /** Resolves when this member has applied everything that was committed before the call. */
  catchUp(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.parts.replica.linearizable((error) => (error === undefined ? resolve() : reject(error)));
    });
  }

  /**
   * Reads this member's state, in turn with other ranges. It checks no permission. It sets `context.onCancel`, and
   * never settles once that was called.
   */
  async range(context: RequestCaller, query: RangeQuery): Promise<etcdserverpb.RangeResponse> {
    const { parts, turns } = this;
    const response = await replied((reply) => {
      const begin = turns.admit(context, query.bounds.from.length, reply, (respond, isCancelled) =>
        readRange(parts, query, isCancelled, (error, result) =>
          respond(error, result && rangeBody(result, [parts.header.field(result.revision)])),
        ),
      );
      begin();
    });
    return etcdserverpb.RangeResponse.decode(response);
  }

  header(revision: number): etcdserverpb.ResponseHeader {
    const { identity, replica } = this.parts;
    return {
      cluster_id: identity.clusterId,
      member_id: identity.memberId,
      revision: BigInt(revision),
      raft_term: BigInt(replica.term),
    };
  }
}

/** The response is copied, because it may refer to the store's memory. */
function replied(call: (reply: Reply) => void): Promise<Buffer> {
  return new Promise((resolve, reject: (error: ProtocolError) => void) => {
    call((error, response) =>
      error === undefined ? resolve(Buffer.from(joined(response ?? []))) : reject(error),
    );
  });
}
