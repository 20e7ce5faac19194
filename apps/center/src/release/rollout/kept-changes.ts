import { type ChangedValue } from '@conclave/center-api';
import { byteLength, secretsOf } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { withoutCleartext } from '../../platform/namespace/changed-values.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type RolloutDocument, type RolloutRow } from './rollout-row.js';

/** For all documents together. Every checkpoint writes the row again, and the size of an abort must be bounded. */
const keptBytesMax = 4 * 1024;

/** The changes in a rollout's row, which still show what has failed after a user has corrected or discarded the draft. */
@Injectable()
export class KeptChanges {
  constructor(
    private readonly changes: Changes,
    private readonly declared: DeclaredSecrets,
    private readonly tombstones: Tombstones,
  ) {}

  /**
   * Adds the changes that fit to a new rollout.
   *
   * @param drafts in the order of its documents.
   */
  async addTo(
    row: RolloutRow,
    drafts: readonly { readonly stored: StoredNamespace; readonly document: DocumentToRelease }[],
  ): Promise<RolloutRow> {
    const documents: RolloutDocument[] = [];
    let room = keptBytesMax;
    for (const [at, { stored, document }] of drafts.entries()) {
      const planned = row.documents[at]!;
      const { changes } = await this.changes.ofDocument(currentVersion(stored), document);
      const kept: ChangedValue[] = [];
      // An item's old value may be the cleartext of a secret, which a purge would not find.
      for (const { items: _items, ...change } of changes) {
        const bytes = byteLength(JSON.stringify(change));
        if (bytes > room || !planned.paths.includes(change.path)) continue;
        kept.push(change);
        room -= bytes;
      }
      documents.push({ ...planned, changes: kept });
    }
    return { ...row, documents };
  }

  /** The kept changes of one namespace, without the values at paths that have become secret since. */
  async shown(
    { documents, startedAt }: RolloutRow,
    stored: StoredNamespace,
  ): Promise<readonly ChangedValue[]> {
    const { id, draft } = stored;
    // A purged name may have a new owner.
    if ((await this.tombstones.read()).lastPurge(id) > startedAt) return [];
    const kept = documents.find((each) => includesRef([each], id))?.changes ?? [];
    const { changes } = await this.declared.masked(id, { changes: kept });
    const secrets = [currentVersion(stored), draft?.row].flatMap(secretsOf);
    return withoutCleartext(changes, secrets) ?? changes;
  }
}
