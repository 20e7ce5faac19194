import { type mvccpb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { type KeyNamespace } from '../base/key-range.js';
import { forEachInSteps, type Steps } from '../base/sliced-work.js';
import { deleteChange, type KeyChange, putChange } from './revision-batch.js';

/** The differences between a listed range and the known keys. */
export interface Differences {
  /** The number of changes up to the position of the watch that the server did not deliver. */
  readonly lost: number;
  /** The number of keys that differ, but may have changed after that position. */
  readonly later: number;
}

/**
 * The keys that exist in the watched range at the last delivered revision, each with the revision of its last
 * change. A comparison with a list reveals changes that the watch did not deliver: a known key that is
 * missing in the list, or has another revision. It costs memory for the names, not for the values.
 */
export class KnownKeys {
  /**
   * The revisions by name. A name has one character per byte, so that keys that are not UTF-8 stay distinct.
   * 0n means that the revision is not known.
   */
  private constructor(
    private readonly versions: Map<string, bigint>,
    /** True if the range may have keys from before the watch began, which are missing here. */
    readonly isPartial = false,
  ) {}

  /** Creates the set for a watch that could not list the keys before its first revision. */
  static partial(): KnownKeys {
    return new KnownKeys(new Map(), true);
  }

  /** Makes the set from names alone, without revisions. */
  static named(keys: Iterable<Uint8Array>): KnownKeys {
    const versions = new Map<string, bigint>();
    for (const key of keys) versions.set(Buffer.from(key).toString('latin1'), 0n);
    return new KnownKeys(versions);
  }

  static *listed(kvs: Iterable<mvccpb.KeyValue>): Steps<KnownKeys> {
    const known = KnownKeys.named([]);
    yield* forEachInSteps(kvs, (kv) => known.add(kv));
    return known;
  }

  copy(): KnownKeys {
    return new KnownKeys(new Map(this.versions), this.isPartial);
  }

  /** @param text the key as UTF-8. Mostly it equals the name, and saves making and keeping another string. */
  add({ key, mod_revision }: mvccpb.KeyValue, text?: string): void {
    const isAscii = text?.length === key.length && !text.includes('\uFFFD');
    this.versions.set(isAscii ? text : key.toString('latin1'), mod_revision);
  }

  /** Applies an event, and returns the name of its key. */
  apply(event: { readonly deleted: boolean; readonly key: Buffer; readonly revision: bigint }): string {
    const name = event.key.toString('latin1');
    if (event.deleted) this.versions.delete(name);
    else this.versions.set(name, event.revision);
    return name;
  }

  /**
   * The changes that lead from the known keys at `delivered` to the listed ones, deletes first: a delete for
   * every known key that is gone, and a put for every key with another revision. With `everything`, all
   * listed keys count as changed.
   */
  *changesTo(
    listed: readonly mvccpb.KeyValue[],
    delivered: bigint,
    everything: boolean,
    names: KeyNamespace,
  ): Steps<KeyChange[]> {
    const present = new Set<string>();
    const puts: KeyChange[] = [];
    yield* forEachInSteps(listed, (kv) => {
      const name = kv.key.toString('latin1');
      present.add(name);
      const known = this.versions.get(name);
      if (!everything && isSameVersion(known, kv.mod_revision, delivered)) return;
      puts.push(putChange(kv, known === undefined || kv.create_revision > delivered, names));
    });
    const deletes: KeyChange[] = [];
    yield* forEachInSteps(this.versions.keys(), (name) => {
      if (!present.has(name)) deletes.push(deleteChange(Buffer.from(name, 'latin1'), names));
    });
    return deletes.concat(puts);
  }

  /**
   * Compares the known keys with a list that was read at `readAt`, and counts the changes that the events up
   * to `position` have missed. Keys in `touched` have changed since then and are skipped.
   */
  *differences(
    listed: readonly mvccpb.KeyValue[],
    position: bigint,
    readAt: bigint,
    touched: ReadonlySet<string>,
  ): Steps<Differences> {
    let lost = 0;
    let later = 0;
    const present = new Set<string>();
    yield* forEachInSteps(listed, (kv) => {
      const name = kv.key.toString('latin1');
      present.add(name);
      if (touched.has(name) || isSameVersion(this.versions.get(name), kv.mod_revision, position)) return;
      if (kv.mod_revision <= position) lost += 1;
      else later += 1;
    });
    yield* forEachInSteps(this.versions.keys(), (name) => {
      if (present.has(name) || touched.has(name)) return;
      // The list was read at the position of the watch or before, so the key cannot have been deleted later.
      if (readAt <= position) lost += 1;
      else later += 1;
    });
    return { lost, later };
  }
}

/** When only the name of a key is known, its revision is assumed to be one that existed at `position`. */
function isSameVersion(known: bigint | undefined, listed: bigint, position: bigint): boolean {
  if (known === undefined) return false;
  return known === 0n ? listed <= position : known === listed;
}
