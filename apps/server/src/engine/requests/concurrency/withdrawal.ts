import { type Buffer } from 'node:buffer';
import { etcdserverpb, type ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { ownMember } from '../../auth/caller.js';
import { type MemberComponents } from '../member-components.js';
import { createdAt, deleteOp, type Queue } from './queue.js';

const retryMs = 500;

/** The key of a call in its queue. */
export interface QueueEntry {
  readonly key: Buffer;
  readonly lease: bigint;
  readonly created: bigint;
  /** The revision at which this call wrote the key. It is above `created` if an earlier call had the same lease. */
  readonly written: bigint;
}

/**
 * Deletes the key of a call that failed, and retries while the key exists and the member runs. The member deletes it in
 * its own name, because the caller may have lost the permission.
 */
export async function withdraw(parts: MemberComponents, queue: Queue, entry: QueueEntry): Promise<void> {
  const { replica, store, clock } = parts;
  const payload = etcdserverpb.TxnRequest.encode(withdrawalOf(queue, entry)).finish();
  const isUnchanged = (): boolean => store.head(entry.key.toString('latin1'))?.mod === Number(entry.written);
  while (replica.refusal === undefined && isUnchanged()) {
    const error = await new Promise<ProtocolError | undefined>((resolve) =>
      replica.propose(ownMember, CommandKind.Txn, payload, resolve),
    );
    if (error === undefined || replica.refusal !== undefined) return;
    await new Promise<void>((resolve) => void clock.after(retryMs, resolve));
  }
}

/**
 * Calls with the same lease share a key, for example a call and its retry at another member. A withdrawal must not
 * release a lock that the other call was granted. So it spares a key that a later call has written, and a key of an
 * earlier call that is first in the queue.
 */
function withdrawalOf(queue: Queue, { key, created, written }: QueueEntry): etcdserverpb.TxnRequest {
  const { Compare, Compare_CompareResult, Compare_CompareTarget } = etcdserverpb;
  const isUnchanged = Compare.fromPartial({
    key,
    target: Compare_CompareTarget.MOD,
    target_union: { $case: 'mod_revision', value: written },
  });
  if (created === written) return { compare: [isUnchanged], success: [deleteOp(key)], failure: [] };
  const isFirst = { ...createdAt(key, created - 1n), ...queue.span, result: Compare_CompareResult.GREATER };
  const value = { compare: [isFirst], success: [], failure: [deleteOp(key)] };
  return { compare: [isUnchanged], success: [{ request: { $case: 'request_txn', value } }], failure: [] };
}
