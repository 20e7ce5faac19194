import { mvccpb } from '@conclave/protocol';
import { type Buffer } from 'node:buffer';
import { type LeaseId, type Revision } from '../base/entry.js';
import { type KeyNamespace } from '../base/key-range.js';

/**
 * Why a batch is delivered.
 *
 * - `change`: the store reported changes.
 * - `initial`: the state at the start of the subscription.
 * - `resync`: the history was compacted before it could be delivered, so the SDK listed the keys to find the changes.
 * - `store-replaced`: the endpoints now serve another store. The changes lead from the old content to the new.
 */
export type BatchCause = 'change' | 'initial' | 'resync' | 'store-replaced';

/** A change of one key. Values are bytes unless a codec was given. */
export type KeyChange<T = Uint8Array> =
  | {
      readonly type: 'put';
      /** The key, without the client's key prefix. */
      readonly key: string;
      readonly keyBytes: Uint8Array;
      readonly value: T;
      /** The value before the change, if `prevKv` was set and the store still had it. */
      readonly prev?: T;
      /** True when this put created the key. */
      readonly created: boolean;
      readonly createRevision: Revision;
      readonly modRevision: Revision;
      readonly version: bigint;
      readonly lease?: LeaseId;
    }
  | { readonly type: 'delete'; readonly key: string; readonly keyBytes: Uint8Array; readonly prev?: T };

/** All changes of one revision in the watched range. A revision is never split over two batches. */
export interface RevisionBatch<T = Uint8Array> {
  readonly revision: Revision;
  readonly cause: BatchCause;
  /** The changes. Empty in a progress notification, for an empty range, and after a `resync` that found no difference. */
  readonly changes: readonly KeyChange<T>[];
  /** True if the batch lists every key of the range that exists at this revision. Never with a `filter` that omits puts. */
  readonly complete: boolean;
}

export function putChange(
  kv: mvccpb.KeyValue,
  created: boolean,
  names: KeyNamespace,
  prev?: Uint8Array,
): KeyChange {
  const keyBytes = names.strip(kv.key);
  const change: Writable<Extract<KeyChange, { type: 'put' }>> = {
    type: 'put',
    key: keyBytes.toString(),
    keyBytes,
    value: kv.value,
    created,
    createRevision: kv.create_revision,
    modRevision: kv.mod_revision,
    version: kv.version,
  };
  // Assigning is cheaper than spreading, and a first state consists of thousands of these objects.
  if (prev !== undefined) change.prev = prev;
  if (kv.lease !== 0n) change.lease = kv.lease;
  return change;
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

export function deleteChange(key: Buffer, names: KeyNamespace, prev?: Uint8Array): KeyChange {
  const keyBytes = names.strip(key);
  return {
    type: 'delete',
    key: keyBytes.toString(),
    keyBytes,
    ...(prev === undefined ? {} : { prev }),
  };
}

/** Converts an event of the store into a change. Returns undefined for an event without a key. */
export function changeOf(event: mvccpb.Event, names: KeyNamespace): KeyChange | undefined {
  const { kv, prev_kv } = event;
  if (kv === undefined) return undefined;
  if (event.type === mvccpb.Event_EventType.DELETE) return deleteChange(kv.key, names, prev_kv?.value);
  return putChange(kv, kv.create_revision === kv.mod_revision, names, prev_kv?.value);
}
