import { type ConclaveClient, type IteratedBatch, op, type Revision } from '@conclave/client';
import { ConfigModelError, encodeNumber, scopesRoot } from '@conclave/config-model';
import { BehaviorSubject } from 'rxjs';
import { type EntityManager } from 'typeorm';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { backfillAuditRevisions } from './audit-revisions.js';
import { IndexPosition } from './entities/index-position.js';
import { type IndexDatabase } from './index-database.js';
import { clearIndex, forget, type IndexedEntry, writeRows } from './index-writes.js';
import { indexedRows, type IndexedRows, type ReadRelease } from './indexed-rows.js';

const everything = '/conclave/';
/** The prefixes of the keys that are indexed. */
const indexed = ['/conclave/config/', '/conclave/releases/', '/conclave/audit/'] as const;
/** Preflight writes and deletes these before each release, which must not wait for two index transactions. */
const checkKeys = /^\/conclave\/config\/[^/]+\/[^/]+\/_center\/(?:checks|candidates)\//;

/** Instance reports change nothing in the index. They move its position only this often, ahead of compaction. */
const unwrittenRevisionsMax = 1_000n;

type Position = Pick<IndexPosition, 'clusterId' | 'revision'>;

function isIndexed({ key }: { readonly key: string }): boolean {
  return indexed.some((prefix) => key.startsWith(prefix)) && !checkKeys.test(key);
}

/**
 * Copies the store into the database, and keeps the copy up to date.
 *
 * Every transaction first moves the position, from the value that was read to the new one. So rows and
 * position always fit together, even if the process is killed. When several centers write to one database,
 * only one of them succeeds in moving the position; the others notice that their value is outdated.
 */
export class Projector {
  /** The revision up to which the index is complete; 0n while it is being made. */
  readonly position$ = new BehaviorSubject<Revision>(0n);
  private readonly releaseOf: ReadRelease;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'watch'>,
    private readonly database: Pick<IndexDatabase, 'writing'>,
  ) {
    this.releaseOf = (id, number) => readRelease(client, id, number);
  }

  /** Follows the store until the signal aborts. Rejects with the error of the database or the store. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const position = await this.begin(signal);
      if (position !== undefined) await this.follow(position, signal);
    }
  }

  /**
   * Finds the position to continue from. That is the position of the index, if the store still has the
   * history after it. Otherwise a new index is made. Undefined when another center was faster.
   */
  private async begin(signal: AbortSignal): Promise<Position | undefined> {
    const stored = await this.database.writing.manager.findOneByOrFail(IndexPosition, { id: 1 });
    const { clusterId, revision } = await this.client.kv.txn().do(op.get(everything)).commit();
    const now = { clusterId: clusterId.toString(16), revision: encodeNumber(revision) };
    const isBehind = stored.clusterId === now.clusterId && stored.revision <= now.revision;
    const { clusterId: id, revision: at } = stored;
    if (isBehind && (await this.isKept(BigInt(at)))) {
      await backfillAuditRevisions(this.client, this.database.writing, signal);
      return this.told({ clusterId: id, revision: at });
    }
    return (await this.build(stored, now, revision)) ? this.told(now) : undefined;
  }

  private async isKept(revision: Revision): Promise<boolean> {
    try {
      await this.client.kv.get(everything, { revision });
      return true;
    } catch (error) {
      if (isCompacted(error)) return false;
      throw error;
    }
  }

  private build(from: Position, to: Position, revision: Revision): Promise<boolean> {
    return this.move(from, to, async (manager) => {
      await clearIndex(manager);
      for (const prefix of indexed) {
        for await (const entries of this.client.kv.pages(prefix, { prefix: true, revision })) {
          await writeRows(manager, await this.rowsOf(entries));
        }
      }
    });
  }

  private async follow(begin: Position, signal: AbortSignal): Promise<void> {
    let at = begin;
    const fromRevision = BigInt(at.revision) + 1n;
    // With this limit, changes that arrive during a write are merged into one batch, and written together.
    // All indexed prefixes sort before the scopes, whose lock traffic must not reach the center.
    const options = { rangeEnd: scopesRoot, fromRevision, trackKeys: false, highWaterMark: 1, signal };
    for await (const batch of this.client.watch.iterate(everything, options)) {
      if (batch.cause === 'store-replaced') return;
      const next = { ...at, revision: encodeNumber(batch.revision) };
      const isDue = batch.revision - BigInt(at.revision) >= unwrittenRevisionsMax;
      if (isDue || batch.complete || batch.changes.some(isIndexed)) {
        if (!(await this.move(at, next, (manager) => this.apply(manager, batch)))) return;
        at = next;
      }
      this.told(next);
    }
  }

  private async apply(manager: EntityManager, { changes, complete }: IteratedBatch): Promise<void> {
    const concerned = changes.filter(isIndexed);
    if (complete) await clearIndex(manager);
    else
      await forget(
        manager,
        concerned.map(({ key }) => key),
      );
    const entries = concerned.flatMap((change) =>
      change.type === 'put'
        ? [
            {
              key: change.key,
              text: new TextDecoder().decode(change.value),
              lease: change.lease ?? 0n,
              modRevision: change.modRevision,
            },
          ]
        : [],
    );
    await writeRows(manager, await this.rowsOf(entries));
  }

  private async rowsOf(entries: readonly IndexedEntry[]): Promise<readonly IndexedRows[]> {
    const rows: IndexedRows[] = [];
    // A release whose row has a lease was never in force.
    for (const entry of entries.filter(({ lease }) => lease === 0n)) {
      try {
        rows.push(await indexedRows(entry, this.releaseOf));
      } catch (error) {
        // A row that this program cannot read is left out, here as in lists.
        if (!(error instanceof ConfigModelError)) throw error;
      }
    }
    return rows;
  }

  /** Resolves to false when another center has written to the same database in the meantime. */
  private move(
    from: Position,
    to: Position,
    write: (manager: EntityManager) => Promise<void>,
  ): Promise<boolean> {
    return this.database.writing.transaction(async (manager) => {
      const { clusterId, revision } = from;
      const { affected } = await manager.update(IndexPosition, { id: 1, clusterId, revision }, to);
      if (affected !== 1) return false;
      await write(manager);
      return true;
    });
  }

  private told(position: Position): Position {
    this.position$.next(BigInt(position.revision));
    return position;
  }
}
