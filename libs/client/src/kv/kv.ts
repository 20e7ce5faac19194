import { type Entry, type Revision, toEntry, toEntryOrNull } from '../base/entry.js';
import { type Key, type KeyNamespace, type Value } from '../base/key-range.js';
import { type CallOptions, type KvStore } from '../base/kv-store.js';
import { deleteRequest, putRequest, rangeRequest } from './encode.js';
import { type DeleteOptions, type PutOptions, type RangeOptions, type ReadOptions } from './operations.js';
import { pagedRange, type PageOptions } from './paged-range.js';
import { TxnBuilder } from './txn.js';

export interface RangeResult {
  /** The newest revision of the store when it answered, even if the read asked for an older one. */
  readonly revision: Revision;
  readonly entries: readonly Entry[];
  /** True when the limit has left out entries. */
  readonly more: boolean;
  /** The number of all keys in the range at that revision, whatever the limit and the filters. */
  readonly count: bigint;
  /** The member's Raft term. A change means a leader election, which gives every lease its full TTL again. */
  readonly raftTerm?: bigint;
}

export interface PutResult {
  /** The revision of this put. */
  readonly revision: Revision;
  /** The entry before this put, when `prevKv` asked for it and there was one. */
  readonly previous: Entry | null;
}

export interface DeleteResult {
  /** The revision of the store after the delete; unchanged when nothing was deleted. */
  readonly revision: Revision;
  readonly deleted: bigint;
  readonly previous: readonly Entry[];
}

/**
 * The keys and values of the store, under the client's key prefix.
 *
 * Every method rejects with a ConclaveError. Reads are linearizable unless asked otherwise and are repeated
 * on another member when one fails. Writes are never repeated blindly: when an answer is lost they reject
 * with MaybeAppliedError.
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
   * Reads a range of any size in pages, ordered by key. All pages are read at the revision of the first one,
   * or at the requested revision. The next page is requested when the loop asks for it; `timeoutMs` is the
   * limit for each page.
   *
   * @throws InvalidArgumentError at once. During the iteration: CompactedError when the revision was
   * compacted before the last page, and any other ConclaveError.
   */
  pages(key: Key, options: PageOptions = {}): AsyncIterable<readonly Entry[]> {
    const range = pagedRange(this.store, this.names, key, options);
    return mapped(range.pages(), (kvs) => kvs.map((kv) => toEntry(kv, this.names)));
  }

  /**
   * Reads a range of any size entry by entry. Behind the first page the server streams the rest, as fast as
   * the loop takes it. Servers without RangeStream are read in pages.
   *
   * @throws as {@link pages}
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

  /** Deletes one key or a range. It is no error when there was nothing to delete. */
  async delete(key: Key, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    const answer = await this.store.deleteRange(deleteRequest(this.names, key, options), options);
    return {
      revision: answer.header?.revision ?? 0n,
      deleted: answer.deleted,
      previous: answer.prev_kvs.map((kv) => toEntry(kv, this.names)),
    };
  }

  /**
   * Starts a transaction:
   * `kv.txn().if(compare.missing('k')).do(op.put('k', 'v')).else(op.get('k')).commit()`.
   */
  txn(): TxnBuilder {
    return new TxnBuilder(this.store, this.names);
  }

  /**
   * Deletes the history before this revision. With `physical` the answer comes only after the space is free.
   *
   * @throws CompactedError (rejects) when it is compacted already; code `future-revision` when it does not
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
