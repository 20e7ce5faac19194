import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { type CompletedRestore } from '../engine/replica/restore-completion.js';

/**
 * The transaction that records a restore in the audit log and ends all console logins. It changes nothing in
 * a store without config center data.
 *
 * The rows are those of @conclave/config-model. They are written out here, because a member does not load
 * that library.
 */
export function centerChanges({ at, backupAt }: CompletedRestore): Uint8Array {
  const comment =
    backupAt === undefined
      ? 'Recovered from a single member. Changes that it had not received were lost.'
      : `Restored from the backup of ${new Date(backupAt).toISOString()}. Later changes were undone.`;
  const by = { kind: 'program', name: 'conclave', verified: true };
  const value = Buffer.from(JSON.stringify({ version: 1, at, by, action: 'restored', comment, backupAt }));
  const time = String(at).padStart(20, '0');
  const { Compare_CompareResult: Result, Compare_CompareTarget: Target, TxnRequest } = etcdserverpb;
  const request = TxnRequest.fromPartial({
    compare: [
      {
        ...prefix('/conclave/'),
        target: Target.VERSION,
        result: Result.GREATER,
        target_union: { $case: 'version', value: 0n },
      },
    ],
    success: [
      { request: { $case: 'request_delete_range', value: prefix('/conclave/sessions/') } },
      {
        request: {
          $case: 'request_put',
          value: { key: Buffer.from(`/conclave/audit/${time}-00000000`), value },
        },
      },
      // Release history outlives the audit log's retention.
      { request: { $case: 'request_put', value: { key: Buffer.from(`/conclave/restores/${time}`), value } } },
    ],
  });
  return TxnRequest.encode(request).finish();
}

/** The range of the keys below a path that ends with a slash. */
function prefix(path: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(path), range_end: Buffer.from(`${path.slice(0, -1)}0`) };
}
