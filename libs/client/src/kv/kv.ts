import { type Entry, type Revision, toEntry, toEntryOrNull } from '../base/entry.js';
import { type Key, type KeyNamespace, type Value } from '../base/key-range.js';
import { type CallOptions, type KvStore } from '../base/kv-store.js';
import { deleteRequest, putRequest, rangeRequest } from './encode.js';
import { type DeleteOptions, type PutOptions, type RangeOptions, type ReadOptions } from './operations.js';
import { pagedRange, type PageOptions } from './paged-range.js';
import { TxnBuilder } from './txn.js';

export interface RangeResult {
  /** The store's revision when it responded, even if the read requested an older one. */
  readonly revision: Revision;
  readonly entries: readonly Entry[];
  /** True if `limit` cut off further entries. */
  readonly more: boolean;
  /** The number of keys in the range at that revision, regardless of the limit and filters. */
  readonly count: bigint;
  /** The member's Raft term. A change means a leader election, which gives every lease its full TTL again. */
  readonly raftTerm?: bigint;
}

export interface PutResult {
  /** The revision of this put. */
  readonly revision: Revision;
  /** The entry before this put, if `prevKv` was set and the key existed. */
  readonly previous: Entry | null;
}

export interface DeleteResult {
  /** The revision of the store after the delete; unchanged when nothing was deleted. */
  readonly revision: Revision;
  readonly deleted: bigint;
  readonly previous: readonly Entry[];
}

/**
 * Reads and writes keys under the client's key prefix: `client.kv`.
 *
 * Every method rejects with a ConclaveError. Reads are linearizable by default, and are retried on another member if
 * one fails. A write is retried only if it is known not to have been applied. If its response is lost, it rejects with
 * MaybeAppliedError.
 */
export class Kv {
  constructor(
    private readonly store: KvStore,
    private readonly names: KeyNamespace,
  ) {}

  /** Returns the entry of one key, or null when the key does not exist. */
  async get(key: Key, options: ReadOptions & CallOptions = {}): Promise<Entry | null> {
    const { entries } = await this.range(key, options);
    return entries[0] ?? null;
  }

  /** Returns the entries of a range, at one revision. */
  async range(key: Key, options: RangeOptions & CallOptions = {}): Promise<RangeResult> {
    const answer = await this.store.range(rangeRequest(this.names, key, options), options);
    return {
      revision: answer.header?.revision ?? 0n,
      entries: answer.kvs.map((kv) => toEntry(kv, this.names)),
      more: answer.more,
      count: answer.count,
      raftTerm: answer.header?.raft_term ?? 0n,
    };
  }

  /**
   * Reads a range of any size in pages, ordered by key. All pages are read at the revision of the first one, or at the
   * requested revision. The next page is requested when the loop needs it; `timeoutMs` is the limit for each page.
   *
   * @throws InvalidArgumentError at once. During the iteration: CompactedError when the revision was compacted before
   * the last page, and any other ConclaveError.
   */
  pages(key: Key, options: PageOptions = {}): AsyncIterable<readonly Entry[]> {
    const range = pagedRange(this.store, this.names, key, options);
    return mapped(range.pages(), (kvs) => kvs.map((kv) => toEntry(kv, this.names)));
  }

  /**
   * Reads a range of any size, entry by entry. After the first page, the server streams the rest as fast as the loop
   * consumes it. Servers without RangeStream are read in pages.
   *
   * @throws the errors of {@link pages}.
   */
  stream(key: Key, options: PageOptions = {}): AsyncIterable<Entry> {
    const range = pagedRange(this.store, this.names, key, options);
    return flattened(range.pieces(), (kv) => toEntry(kv, this.names));
  }

  async put(key: Key, value: Value, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    const answer = await this.store.put(putRequest(this.names, key, value, options), options);
    return {
      revision: answer.header?.revision ?? 0n,
      previous: toEntryOrNull(answer.prev_kv, this.names),
    };
  }

  /** Deletes one key or a range. It also succeeds if no key matches. */
  async delete(key: Key, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    const answer = await this.store.deleteRange(deleteRequest(this.names, key, options), options);
    return {
      revision: answer.header?.revision ?? 0n,
      deleted: answer.deleted,
      previous: answer.prev_kvs.map((kv) => toEntry(kv, this.names)),
    };
  }

  /**
   * Starts an atomic transaction. Add conditions with `if` and operations with `do` and `else`, then call `commit`.
   *
   * @example
   * ```ts
   * import { compare, createClient, op } from '@conclave/client';
   *
   * await using client = createClient();
   *
   * // Reserve a username, unless it is taken.
   * const { succeeded } = await client.kv
   *   .txn()
   *   .if(compare.missing('usernames/ann'))
   *   .do(op.put('usernames/ann', '42'), op.put('users/42/name', 'ann'))
   *   .commit();
   * console.log(succeeded ? 'reserved' : 'already taken');
   * ```
   */
  txn(): TxnBuilder {
    return new TxnBuilder(this.store, this.names);
  }

  /**
   * Deletes the history before this revision. With `physical`, it resolves only after the space is freed.
   *
   * @throws CompactedError (rejects) when the revision is already compacted; code `future-revision` when it does not
   * exist yet.
   */
  async compact(
    revision: Revision,
    options: { readonly physical?: boolean } & CallOptions = {},
  ): Promise<void> {
    await this.store.compact({ revision, physical: options.physical ?? false }, options);
  }
}

/** The result has a single source, so it can be iterated only once. */
async function* mapped<S, T>(source: AsyncIterable<S>, change: (item: S) => T): AsyncGenerator<T, void> {
  for await (const item of source) yield change(item);
}

async function* flattened<S, T>(
  source: AsyncIterable<readonly S[]>,
  change: (item: S) => T,
): AsyncGenerator<T, void> {
  for await (const items of source) for (const item of items) yield change(item);
}
