import { type FrozenDraft } from '@conclave/center-api';
import { compare, type Entry, op } from '@conclave/client';
import {
  currentKey,
  decodeDraft,
  draftKey,
  type DraftRow,
  encodeDraft,
  type NamespaceId,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { notDeleted } from '../../platform/namespace/deleted.js';
import { frozenPrefixOf } from '../../platform/namespace/frozen-keys.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type Restoration, restoredDraft } from './restored-draft.js';
import { frozenPrefix, namespacesOf, type RolloutRow } from './rollout-row.js';

/** One document of an aborted rollout that is not back in the draft. */
interface Pending {
  readonly at: number;
  readonly id: NamespaceId;
  readonly entry: Entry;
  /** Its name may have a new owner, who must not get the content. */
  readonly isPurged: boolean;
}

/**
 * The drafts that rollouts have taken.
 *
 * Invariant: an aborted rollout's content is in its frozen row or in the draft, because one commit moves it.
 */
@Injectable()
export class FrozenDrafts {
  /** By the revisions of both drafts. Every poll and every edit of any draft would otherwise repeat the merge. */
  private readonly problems = new LRUCache<string, string>({ max: 1_000 });

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly tombstones: Tombstones,
  ) {}

  /** One entry per document; undefined after it has been released or restored. */
  async of(row: RolloutRow): Promise<readonly (DraftRow | undefined)[]> {
    return (await this.entriesOf(row)).map((entry) => entry && decodeDraft(entry.text));
  }

  /** The IDs of the rollouts with frozen content, oldest first. */
  async ids(env: string): Promise<readonly string[]> {
    const prefix = frozenPrefixOf(env);
    const { entries } = await this.client.kv.range(prefix, { prefix: true, keysOnly: true });
    return entries.map(({ key }) => key.slice(prefix.length, key.lastIndexOf('/')));
  }

  /** What an aborted rollout has not returned yet, by the index of the document. */
  async shown(row: RolloutRow): Promise<ReadonlyMap<number, FrozenDraft>> {
    const shown = new Map<number, FrozenDraft>();
    for (const { at, id, entry, isPurged } of await this.pending(row)) {
      if (isPurged) continue;
      const { format, content } = decodeDraft(entry.text);
      const restoration = await this.restoration(id, entry, await this.client.kv.get(draftKey(id)));
      shown.set(at, { format, content, ...('problem' in restoration ? restoration : {}) });
    }
    return shown;
  }

  /** The second step of an abort: one commit per document. A document that cannot return yet stays frozen. */
  async restore(row: RolloutRow): Promise<void> {
    for (const { id, entry, isPurged } of await this.pending(row)) {
      if (isPurged) await this.writer.write(op.delete(entry.key));
      else await this.writer.retry('the draft', () => this.moveBack(id, entry.key));
    }
  }

  private async moveBack(id: NamespaceId, frozenKey: string): Promise<unknown> {
    const keys = [frozenKey, draftKey(id), currentKey(id)];
    const entries = await Promise.all(keys.map((key) => this.client.kv.get(key)));
    const [frozen, newer] = entries;
    const restoration = frozen && (await this.restoration(id, frozen, newer));
    if (restoration === null || 'problem' in restoration) return true;
    const unchanged = keys.map((key, at) => compare.modRevision(key).equals(entries[at]?.modRevision ?? 0n));
    return this.writer.commit(
      [...unchanged, ...notDeleted(id)],
      [op.delete(frozenKey), op.put(draftKey(id), encodeDraft(restoration.draft))],
    );
  }

  private async restoration(id: NamespaceId, frozen: Entry, newer: Entry | null): Promise<Restoration> {
    if ((await this.tombstones.read()).hides(id)) return { problem: 'its namespace is deleted; restore it' };
    const pair = `${frozen.key} ${frozen.modRevision} ${newer?.modRevision}`;
    const problem = this.problems.get(pair);
    if (problem !== undefined) return { problem };
    const draft = newer === null ? undefined : decodeDraft(newer.text);
    const restoration = await restoredDraft(this.client, id, decodeDraft(frozen.text), draft);
    if ('problem' in restoration) this.problems.set(pair, restoration.problem);
    return restoration;
  }

  private async pending(row: RolloutRow): Promise<readonly Pending[]> {
    if (row.end?.state !== 'aborted') return [];
    const entries = await this.entriesOf(row);
    const deletions = await this.tombstones.read();
    return namespacesOf(row).flatMap((id, at) => {
      const entry = entries[at];
      return entry === undefined
        ? []
        : [{ at, id, entry, isPurged: deletions.lastPurge(id) > row.startedAt }];
    });
  }

  private async entriesOf(row: RolloutRow): Promise<readonly (Entry | undefined)[]> {
    const prefix = frozenPrefix(row);
    const { entries } = await this.client.kv.range(prefix, { prefix: true });
    return row.documents.map((_, at) => entries.find(({ key }) => key === prefix + at));
  }
}
