import { type mvccpb } from '@conclave/protocol';
import { type KeyNamespace } from '../base/key-range.js';
import { forEachInSteps, type Steps } from '../base/sliced-work.js';
import { KnownKeys } from './known-keys.js';
import { type KeyChange, putChange } from './revision-batch.js';

/** A list as puts and as known keys. Both are made in one pass, while the rest of the list is still arriving. */
export class ListedChanges {
  readonly changes: KeyChange[] = [];
  readonly keys: KnownKeys | undefined;

  constructor(
    private readonly names: KeyNamespace,
    trackKeys: boolean,
  ) {
    if (trackKeys) this.keys = KnownKeys.named([]);
  }

  add(kvs: readonly mvccpb.KeyValue[]): Steps {
    return forEachInSteps(kvs, (kv) => {
      const change = putChange(kv, true, this.names);
      this.changes.push(change);
      this.keys?.add(kv, change.key);
    });
  }
}
