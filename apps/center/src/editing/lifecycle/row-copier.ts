import { CenterError, type CloneWarning } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import {
  type Actor,
  type CatalogueObject,
  ConfigModelError,
  currentKey,
  decodeNamespace,
  type DocumentText,
  draftKey,
  encodeCatalogueRow,
  isWithin,
  type NamespaceId,
  namespaceKey,
  type NamespaceRef,
  notesAfter,
  objectPlace,
  parseCenterKey,
  parseKey,
  refText,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { currentText, DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { type Principal } from '../../platform/access/principal.js';
import { notDeleted } from '../../platform/namespace/deleted.js';
import { isSharedWith } from '../../platform/namespace/sharing.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { fittedRow } from '../draft/draft.service.js';
import { uncopiedSecrets, withoutSecrets } from './cloned-secrets.js';

interface Cloning {
  readonly source: CatalogueObject;
  readonly target: CatalogueObject;
  readonly copiesSecrets: boolean;
}

export interface Copied {
  readonly outcome?: 'draft' | 'skipped';
  readonly warnings?: readonly CloneWarning[];
}

/** Copies one row of a clone. It never overwrites anything. */
@Injectable()
export class RowCopier {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly tombstones: Tombstones,
    private readonly clock: CenterClock,
    private readonly secrets: DocumentSecrets,
  ) {}

  /** @param key the key of a current release, or of a row that declares a namespace. */
  async copy(key: string, cloning: Cloning, principal: Principal): Promise<Copied> {
    const parsed = parseKey(key) ?? parseCenterKey(key);
    const deletions = await this.tombstones.read();
    if (parsed?.kind === 'namespace' && !deletions.hides(parsed.ref))
      await this.declare(parsed.ref, cloning, principal.actor);
    if (parsed?.kind !== 'current' || deletions.hides(parsed.id)) return {};
    try {
      return await this.draft(parsed.id, cloning, principal);
    } catch (error) {
      const isBadRow =
        error instanceof ConfigModelError || (error instanceof CenterError && error.code === 'invalid');
      if (!isBadRow) throw error;
      return { warnings: [{ ...moved(parsed.id, cloning), kind: 'not-copied' }] };
    }
  }

  /** The copy is private, because sharing is its new owner's decision. */
  private async declare(from: NamespaceRef, cloning: Cloning, by: Actor): Promise<void> {
    const entry = await this.client.kv.get(namespaceKey(from));
    if (entry === null) return;
    const { format, description } = decodeNamespace(entry.text);
    const row = { createdAt: this.clock.wall(), createdBy: by, format, description, public: false };
    const to = moved(from, cloning);
    const revision = await this.writer.commit(
      [compare.missing(namespaceKey(to)), ...notDeleted(to)],
      [op.put(namespaceKey(to), encodeCatalogueRow(row))],
    );
    if (revision !== undefined) this.tombstones.wrote(revision);
  }

  private async draft(from: NamespaceId, cloning: Cloning, principal: Principal): Promise<Copied> {
    const by = principal.actor;
    const { current } = await readNamespace(this.client, from);
    if (current === undefined) return {};
    const to = moved(from, cloning);
    const bases = current.row.extends.map((base) =>
      isWithin(cloning.source, base) ? moved(base, cloning) : base,
    );
    const allowed = await this.extendable(to, bases);
    const original = { format: current.row.format, content: current.content };
    const content = cloning.copiesSecrets
      ? await this.secrets.cloned(principal, from, to, original)
      : withoutSecrets(original);
    const text = { ...original, content };
    const note = { by, at: this.clock.wall() };
    const changes = notesAfter(undefined, undefined, text, note);
    const row = { ...text, extends: allowed, basedOn: 0n, changes, savedAt: note.at, savedBy: by };
    const revision = await this.writer.commit(
      [compare.missing(draftKey(to)), compare.missing(currentKey(to)), ...notDeleted(to)],
      [op.put(draftKey(to), fittedRow(draftKey(to), row, note).value)],
    );
    const warnings = bases
      .filter((base) => !allowed.includes(base))
      .map((base): CloneWarning => ({ ...to, kind: 'link-removed', base: refText(base) }));
    const copy = revision === undefined ? await this.existing(to) : text;
    const paths = uncopiedSecrets(original, copy);
    if (paths.length > 0) warnings.push({ ...to, kind: 'encrypted', paths });
    // An interrupted run has lost its warnings, so a repeated one gives them again.
    return { outcome: revision !== undefined ? 'draft' : 'skipped', warnings };
  }

  private async existing(id: NamespaceId): Promise<DocumentText | undefined> {
    const stored = await readNamespace(this.client, id);
    return stored.draft?.row ?? currentText(stored);
  }

  /** Every link of a clone is new, so a private link that the source may keep is not copied. */
  private async extendable(
    id: NamespaceId,
    bases: readonly NamespaceRef[],
  ): Promise<readonly NamespaceRef[]> {
    const deletions = await this.tombstones.read();
    const isShared = await Promise.all(
      bases.map((base) => isSharedWith(this.client.kv, { ...base, env: id.env }, id.app)),
    );
    return bases.filter((base, at) => isShared[at] === true && !deletions.hides(base));
  }
}

/** The place in the clone that corresponds to one in the source. */
function moved<T extends NamespaceRef>(place: T, { target }: Cloning): T {
  return { ...place, ...objectPlace(target) };
}
