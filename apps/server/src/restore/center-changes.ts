import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { type MvccStore } from '../engine/mvcc/mvcc-store.js';
import { type CompletedRestore } from '../engine/replica/restore-completion.js';

type Store = Pick<MvccStore, 'range'>;

/** Matches the prefix of a namespace's gray rows that the center wrote: the rules of rollouts and trials begin with `trial:`. */
const grayPrefix = /^\/conclave\/config\/[\w.%-]+\/[\w.%-]+\/[a-z0-9%][\w.%-]*\/gray\/trial%3A/;

/**
 * The transaction that records a restore in the audit log, ends all console logins, and deletes the gray rows of
 * rollouts and trials, which users may have aborted since. The center ends a rollout whose gray rows are missing.
 * It changes nothing in a store without config center data.
 *
 * The rows are those of @conclave/config-model. They are written out here, because a member does not load
 * that library.
 */
export function centerChanges({ at, backupAt }: CompletedRestore, store: Store): Uint8Array {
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
      ...['/conclave/sessions/', ...grayPrefixes(store)].map((path) => ({
        request: { $case: 'request_delete_range' as const, value: prefix(path) },
      })),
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

/** True when the config center has stored a catalogue or a release. Locks alone do not count. */
export function hasCenterData(store: Store): boolean {
  return ['/conclave/meta/', '/conclave/config/'].some((path) => keysUnder(store, path, 1).length > 0);
}

function grayPrefixes(store: Store): ReadonlySet<string> {
  return new Set(keysUnder(store, '/conclave/config/').flatMap((key) => grayPrefix.exec(key)?.[0] ?? []));
}

function keysUnder(store: Store, path: string, limit = 0): readonly string[] {
  const bounds = { from: path, to: endOf(path), single: false };
  return store.range({ bounds, limit, keysOnly: true, uncounted: true }).kvs.map(({ key }) => key);
}

/** The first key after all keys with an ASCII prefix. */
function endOf(path: string): string {
  return path.slice(0, -1) + String.fromCharCode(path.charCodeAt(path.length - 1) + 1);
}

function prefix(path: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(path), range_end: Buffer.from(endOf(path)) };
}
