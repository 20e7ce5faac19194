import { type mvccpb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { type KeyNamespace } from './key-range.js';

/**
 * A revision: a position in the history of the store. Every committed change has its own revision, and
 * revisions only grow.
 */
export type Revision = bigint & { readonly __brand?: 'Revision' };

/** The 64-bit ID of a lease, assigned by the store. */
export type LeaseId = bigint & { readonly __brand?: 'LeaseId' };

/** A key with its value, revisions and lease, as of the revision of the response that contains it. */
export class Entry {
  /**
   * The key without the client's key prefix. Bytes that are not UTF-8 appear as U+FFFD; use `keyBytes` for
   * those.
   */
  readonly key: string;

  constructor(
    readonly keyBytes: Uint8Array,
    readonly value: Uint8Array,
    /** The revision at which the key was created, or recreated after a delete. */
    readonly createRevision: Revision,
    /** The revision of the last put. */
    readonly modRevision: Revision,
    /** The number of puts since the key was created, starting at 1n. */
    readonly version: bigint,
    /** The lease that the key is attached to, or 0n if there is none. */
    readonly lease: LeaseId,
  ) {
    this.key = Buffer.from(keyBytes.buffer, keyBytes.byteOffset, keyBytes.byteLength).toString('utf8');
  }

  /** The value as UTF-8 text. */
  get text(): string {
    return Buffer.from(this.value.buffer, this.value.byteOffset, this.value.byteLength).toString('utf8');
  }

  /** The value parsed as JSON. @throws SyntaxError when the value is not JSON. */
  json(): unknown {
    return JSON.parse(this.text);
  }
}

export function toEntry(kv: mvccpb.KeyValue, names: KeyNamespace): Entry {
  return new Entry(names.strip(kv.key), kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease);
}

export function toEntryOrNull(kv: mvccpb.KeyValue | undefined, names: KeyNamespace): Entry | null {
  return kv === undefined ? null : toEntry(kv, names);
}
