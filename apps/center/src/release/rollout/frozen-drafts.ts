import { type FrozenDraft } from '@conclave/center-api';
import { compare, type Comparison, type Entry, op } from '@conclave/client';
import {
  currentKey,
  decodeDraft,
  editorsOf,
  draftKey,
  encodeDraft,
  formatRef,
  type NamespaceId,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { isSecretsDisabled } from '../../pipeline/keys/master-keyring.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { checkNotDeleted, notDeleted } from '../../platform/namespace/deleted.js';
import { frozenPrefixOf } from '../../platform/namespace/frozen-keys.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type Restoration, restoredDraft } from './restored-draft.js';
import { frozenPrefix, namespacesOf, type RolloutRow } from './rollout-row.js';
import { RolloutRows } from './rollout-rows.js';

const outlook = 'the aborted changes then return to the draft';

/** One document of an aborted rollout that is not back in the draft. */
interface Pending {
  readonly at: number;
  readonly id: NamespaceId;
  readonly entry: Entry;
  /** From one view of the catalogue. A purged name may have a new owner, who must not get the content. */
  readonly namespace: 'present' | 'deleted' | 'purged';
}

interface ReadRow {
  readonly key: string;
  readonly revision: bigint;
  readonly text: string | undefined;
}

/**
 * The drafts that rollouts have taken.
 *
 * Invariant: an aborted rollout's content is in its frozen row or in the draft, because one commit moves it.
 * Invariant: the frozen rows of a namespace return newest first, because the draft takes precedence in each merge.
 */
@Injectable()
export class FrozenDrafts {
  /** By the revisions of both drafts and the release. Every poll and every edit of any draft would otherwise repeat the merge. */
  private readonly problems = new LRUCache<string, string>({ max: 1_000 });

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly tombstones: Tombstones,
    private readonly secrets: DocumentSecrets,
    private readonly rollouts: RolloutRows,
  ) {}

  /** The content of a rollout; undefined after it has been released or restored. */
  async documents(row: RolloutRow): Promise<readonly DocumentToRelease[] | undefined> {
    const entries = await this.entriesOf(row);
    if (entries.includes(undefined)) return undefined;
    return namespacesOf(row).map((id, at) => {
      const draft = decodeDraft(entries[at]!.text);
      const { format, content, extends: bases, changes } = draft;
      return {
        id,
        format,
        content,
        extends: bases,
        changes,
        editors: editorsOf(draft),
        seenCurrent: BigInt(row.documents[at]!.seenCurrent),
      };
    });
  }

  /** The IDs of the rollouts with frozen content, oldest first. */
  async ids(env: string): Promise<readonly string[]> {
    const prefix = frozenPrefixOf(env);
    const { entries } = await this.client.kv.range(prefix, { prefix: true, keysOnly: true });
    return entries.map(({ key }) => idOf(prefix, key));
  }

  /** What an aborted rollout has not returned yet, by the index of the document. */
  async shown(row: RolloutRow): Promise<ReadonlyMap<number, FrozenDraft>> {
    const shown = new Map<number, FrozenDraft>();
    for (const { at, id, entry, namespace } of await this.pending(row)) {
      if (namespace === 'purged') continue;
      const { format, content } = decodeDraft(entry.text);
      const problem =
        namespace === 'deleted'
          ? 'its namespace is deleted; restore it'
          : (await this.turn(id, entry)).problem;
      const restoration =
        problem === undefined ? await this.restoration(row, id, await this.read(id, entry.key)) : { problem };
      const isBlocked = restoration !== undefined && 'problem' in restoration;
      shown.set(at, {
        format,
        content,
        ...(isBlocked ? { problem: `${restoration.problem}; ${outlook}` } : {}),
      });
    }
    return shown;
  }

  /** The second step of an abort: one commit per document. A document that cannot return yet stays frozen. */
  async restore(row: RolloutRow): Promise<void> {
    for (const { id, entry, namespace } of await this.pending(row)) {
      if (namespace === 'purged') await this.writer.write(op.delete(entry.key));
      if (namespace === 'present') await this.writer.retry('the draft', () => this.moveBack(row, id, entry));
    }
  }

  private async moveBack(row: RolloutRow, id: NamespaceId, frozen: Entry): Promise<unknown> {
    await checkNotDeleted(this.client, [id]);
    const { problem, noNewRollout } = await this.turn(id, frozen);
    if (problem !== undefined) return true;
    const rows = await this.read(id, frozen.key);
    const restoration = await this.restoration(row, id, rows);
    if (restoration === undefined || 'problem' in restoration) return true;
    const unchanged = rows.map(({ key, revision }) => compare.modRevision(key).equals(revision));
    return this.writer.commit(
      [...unchanged, noNewRollout, ...notDeleted(id)],
      [op.delete(frozen.key), op.put(draftKey(id), encodeDraft(restoration.draft))],
    );
  }

  /** Has a problem while a later rollout holds content of the same namespace. */
  private async turn(
    id: NamespaceId,
    frozen: Entry,
  ): Promise<{ problem?: string; noNewRollout: Comparison }> {
    const prefix = frozenPrefixOf(id.env);
    const { entries, revision } = await this.client.kv.range(prefix, { prefix: true, keysOnly: true });
    const noNewRollout = compare.createRevision(prefix, { prefix: true }).lessThan(revision + 1n);
    for (const { key } of entries.filter((each) => each.createRevision > frozen.createRevision)) {
      const later = (await this.rollouts.get({ env: id.env, id: idOf(prefix, key) }))?.row;
      const held = later?.documents[Number(key.slice(key.lastIndexOf('/') + 1))];
      if (later !== undefined && held !== undefined && formatRef(held) === formatRef(id))
        return { problem: `rollout ${later.id} holds newer changes; let it end first`, noNewRollout };
    }
    return { noNewRollout };
  }

  /** The frozen row, the draft and the current release. */
  private read(id: NamespaceId, frozenKey: string): Promise<readonly ReadRow[]> {
    const rows = [frozenKey, draftKey(id), currentKey(id)].map(async (key) => {
      const entry = await this.client.kv.get(key);
      return { key, revision: entry?.modRevision ?? 0n, text: entry?.text };
    });
    return Promise.all(rows);
  }

  /** Undefined when the content has already returned. */
  private async restoration(
    row: RolloutRow,
    id: NamespaceId,
    rows: readonly ReadRow[],
  ): Promise<Restoration | undefined> {
    const version = rows.map(({ key, revision }) => `${key}@${revision}`).join();
    const problem = this.problems.get(version);
    if (problem !== undefined) return { problem };
    const [frozen, newer] = rows
      .slice(0, 2)
      .map(({ text }) => (text === undefined ? undefined : decodeDraft(text)));
    if (frozen === undefined) return undefined;
    try {
      const restoration = await restoredDraft(
        { client: this.client, secrets: this.secrets },
        id,
        frozen,
        newer,
        row.id,
      );
      if ('problem' in restoration) this.problems.set(version, restoration.problem);
      return restoration;
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
      return { problem: 'merging its secrets needs the keyring; repair it, then abort the rollout again' };
    }
  }

  private async pending(row: RolloutRow): Promise<readonly Pending[]> {
    if (row.end?.state !== 'aborted') return [];
    const entries = await this.entriesOf(row);
    const deletions = await this.tombstones.read();
    return namespacesOf(row).flatMap((id, at) => {
      const entry = entries[at];
      const state = deletions.hides(id) ? 'deleted' : 'present';
      const namespace = deletions.lastPurge(id) > row.startedAt ? 'purged' : state;
      return entry === undefined ? [] : [{ at, id, entry, namespace }];
    });
  }

  private async entriesOf(row: RolloutRow): Promise<readonly (Entry | undefined)[]> {
    const prefix = frozenPrefix(row);
    const { entries } = await this.client.kv.range(prefix, { prefix: true });
    return row.documents.map((_, at) => entries.find(({ key }) => key === prefix + at));
  }
}

function idOf(prefix: string, frozenKey: string): string {
  return frozenKey.slice(prefix.length, frozenKey.lastIndexOf('/'));
}
