import {
  compare,
  type Comparison,
  type ConclaveClient,
  type Entry,
  op,
  type Revision,
} from '@conclave/client';
import { append } from '../../platform/namespace/link-graph.js';

/**
 * Reads rows for a decision and remembers them, so that the commit can require that none has changed.
 *
 * Invariant: no read is older than `oldest`.
 */
export class ReadSet {
  private readonly reads = new Map<string, Promise<Entry | null>>();
  private readonly revisions = new Map<string, Revision>();
  private readonly prefixes = new Set<string>();
  private oldest: Revision | undefined;

  constructor(private readonly client: Pick<ConclaveClient, 'kv'>) {}

  /** Reads each key once, so all checks see the same row. */
  get(key: string): Promise<Entry | null> {
    const read = this.reads.get(key) ?? this.read(key);
    this.reads.set(key, read);
    return read;
  }

  /**
   * Adds a row that was read elsewhere, at the revision `readAt`.
   *
   * @returns the revision of the row that the commit will compare.
   */
  include(key: string, modRevision: Revision, readAt: Revision): Revision {
    this.readAt(readAt);
    if (!this.revisions.has(key)) this.revisions.set(key, modRevision);
    return this.revisions.get(key)!;
  }

  /** Any later write under the prefix fails the commit. A range comparison cannot detect a deletion. */
  async range(prefix: string): Promise<readonly Entry[]> {
    const { entries, revision } = await this.client.kv.range(prefix, { prefix: true });
    this.readAt(revision);
    this.prefixes.add(prefix);
    return entries;
  }

  /**
   * One comparison per key. If that exceeds `limit`, the largest families of keys get one range comparison each,
   * which also fails for unrelated writes and costs a retry then.
   */
  conditions(limit: number): readonly Comparison[] {
    const prefixes = new Set(this.prefixes);
    const families = new Map<string, string[]>();
    for (const key of this.revisions.keys()) {
      const family = /^(?:[^/]*\/){1,4}/.exec(key)?.[0] ?? key;
      append(families, family, key);
    }
    const exact = [...families].sort(([, a], [, b]) => a.length - b.length);
    const count = (): number => exact.reduce((sum, [, keys]) => sum + keys.length, prefixes.size);
    while (count() > limit && exact.length > 0) prefixes.add(exact.pop()![0]);
    const next = (this.oldest ?? 0n) + 1n;
    return [
      ...[...prefixes].map((prefix) => compare.modRevision(prefix, { prefix: true }).lessThan(next)),
      ...exact.flatMap(([, keys]) =>
        keys.map((key) => compare.modRevision(key).equals(this.revisions.get(key)!)),
      ),
    ];
  }

  private async read(key: string): Promise<Entry | null> {
    const {
      results: [result],
      revision,
    } = await this.client.kv.txn().do(op.get(key)).commit();
    const entry = (result?.kind === 'range' ? result.entries[0] : undefined) ?? null;
    this.include(key, entry?.modRevision ?? 0n, revision);
    return entry;
  }

  private readAt(revision: Revision): void {
    if (this.oldest === undefined || revision < this.oldest) this.oldest = revision;
  }
}
