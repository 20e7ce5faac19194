import { Buffer } from 'node:buffer';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type ExitCall, txnPath } from './exit-thread.js';

/** How a process ends: after a stop signal, by itself with exit code 0, or in any other way. */
export type Ending = 'stopping' | 'finished' | 'crashed';

/** What is needed to report the end of an instance. It refers to no client, so it can outlive one. */
export interface LastReport {
  readonly key: string;
  /** It may have been revoked, or never granted. */
  readonly lease: bigint;
  /** The row to mark at a clean exit; absent if the stop is already reported. */
  readonly openRow: string | undefined;
  /** The row to mark at a death; absent if that is already reported. */
  readonly activeRow: string | undefined;
  /** On the monotonic clock; undefined if no row was ever sent. */
  readonly sentAt: number | undefined;
}

/** The exit codes with which launchers and handlers pass on SIGINT and SIGTERM. */
const signalCodes: readonly number[] = [130, 143];
/** Removes the row if the process ends between two calls. */
const leaseSeconds = 5n;

export function endingOf(code: number, isSignalled: boolean): Ending {
  if (isSignalled || signalCodes.includes(code)) return 'stopping';
  return code === 0 ? 'finished' : 'crashed';
}

/** A crashed row has no `stopping`, which announces a clean stop. */
export function marked(row: string, ending: Ending): string {
  const stopping = ending !== 'crashed' || undefined;
  return JSON.stringify({ ...(JSON.parse(row) as object), stopping, finished: undefined, [ending]: true });
}

/** The calls that mark the row and then delete it. They can be repeated, and never change a successor's row. */
export function exitCalls(last: LastReport, ending: Ending): readonly ExitCall[] {
  const marking = markingCalls(last, ending);
  if (marking.length === 0) return [];
  const message = pb.LeaseRevokeRequest.encode({ ID: last.lease }).finish();
  return [...marking, { path: '/etcdserverpb.Lease/LeaseRevoke', message, mayFail: true }];
}

/** Like {@link exitCalls}, but keeps the row. A death restores a row that is already deleted. */
export function markingCalls(last: LastReport, ending: Ending): readonly ExitCall[] {
  const row = ending === 'crashed' ? last.activeRow : last.openRow;
  if (row === undefined) return [];
  const { lease } = last;
  const value = marked(row, ending);
  const ifOwn = putIf({ $case: 'lease', value: lease }, pb.Compare_CompareTarget.LEASE, last, value);
  if (ending !== 'crashed') return [txnCall(ifOwn)];
  const ifMissing = putIf({ $case: 'version', value: 0n }, pb.Compare_CompareTarget.VERSION, last, value);
  const message = pb.LeaseGrantRequest.encode({ ID: lease, TTL: leaseSeconds }).finish();
  return [
    { path: '/etcdserverpb.Lease/LeaseGrant', message, mayFail: true },
    txnCall({ ...ifOwn, failure: [{ request: { $case: 'request_txn', value: ifMissing } }] }),
  ];
}

function putIf(
  expected: pb.Compare['target_union'],
  target: pb.Compare_CompareTarget,
  last: LastReport,
  row: string,
): pb.TxnRequest {
  const key = Buffer.from(last.key);
  const result = pb.Compare_CompareResult.EQUAL;
  const put: pb.PutRequest = {
    key,
    value: Buffer.from(row),
    lease: last.lease,
    prev_kv: false,
    ignore_value: false,
    ignore_lease: false,
  };
  return {
    compare: [{ key, range_end: Buffer.alloc(0), result, target, target_union: expected }],
    success: [{ request: { $case: 'request_put', value: put } }],
    failure: [],
  };
}

function txnCall(txn: pb.TxnRequest): ExitCall {
  return { path: txnPath, message: pb.TxnRequest.encode(txn).finish() };
}
