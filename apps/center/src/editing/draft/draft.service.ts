import {
  CenterError,
  checkSeenValues,
  type CurrentDocument,
  type DraftDocument,
  type EditDraft,
  editsOf,
  type EffectiveConfig,
  type Int64,
  type NamespaceState,
  type PreviewSecrets,
  type SaveDraft,
  type SecretsPreview,
} from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import {
  abortedAfter,
  type Actor,
  bytesOf,
  type ChangeNote,
  ConfigModelError,
  currentKey,
  type DocumentFormat,
  type DocumentText,
  type DocumentVersion,
  draftBytesMax,
  draftKey,
  type DraftRow,
  editorsOf,
  encodeDraft,
  type NamespaceId,
  notesAfter,
  parseRef,
  refText,
  wholeDocument,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ReleaseDigests } from '../../pipeline/changes/release-digests.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { maskedDraft, withInheritedSecrets, withSecretPaths } from '../../fleet/declared/masked-documents.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { checkNotDeleted, isDeletedError, notDeleted } from '../../platform/namespace/deleted.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { mergeBases, viewableBases } from '../../platform/namespace/inheritance.js';
import { canViewReleased, checkShared } from '../../platform/namespace/sharing.js';
import {
  currentVersion,
  type InForceDocument,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { KeyedQueue } from '../../platform/runtime/keyed-queue.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import {
  baseAfterEdit,
  baseAfterSave,
  checkedChoices,
  withEdits,
  withReleasedValues,
} from './draft-conflicts.js';
import { checkBaseCount, checkLimits, checkSize } from './draft-limits.js';
import { DraftSecrets, withEncryptedPaths } from './draft-secrets.js';
import { effectiveDraft, type EffectiveDraft } from './effective-draft.js';
import { keepInheritedSecrets } from './kept-secrets.js';
import { formatOf, problemOf, publicState, shownCurrent, shownDraft } from './shown-namespace.js';
import { withVariableText } from './variable-edits.js';

/** Returns the new text, or a whole version if the format or the bases can change too. */
export type TextChange = (
  before: DocumentText & Pick<DraftRow, 'extends'> & Partial<Pick<EffectiveDraft, 'conflicts'>>,
  stored: StoredNamespace,
) => string | Promise<string | DocumentVersion>;

interface NextDraft {
  /** The release that the author saw in force; default: the current one. */
  readonly basedOn?: bigint;
  readonly unresolved?: DraftRow['unresolved'];
  readonly format: DocumentFormat;
  readonly content: string;
  readonly extends: DraftRow['extends'];
  /** The paths that the user has named. */
  readonly chosenPaths?: ReadonlySet<string>;
  readonly isRotation?: boolean | undefined;
}

type Intent = Pick<NextDraft, 'chosenPaths' | 'isRotation'>;

/**
 * The drafts of all namespaces. In each environment a namespace has one draft, which becomes its next
 * release.
 */
@Injectable()
export class DraftService {
  /** Without the queue, n concurrent edits of a draft would take up to n² attempts. */
  private readonly editQueue = new KeyedQueue();

  constructor(
    private readonly client: StoreClient,
    private readonly catalogue: Catalogue,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly digests: ReleaseDigests,
    private readonly secrets: DocumentSecrets,
    private readonly declaredSecrets: DeclaredSecrets,
    private readonly changes: Changes,
    private readonly draftSecrets: DraftSecrets,
  ) {}

  /**
   * @param seenCurrent the revision of the current document that the caller already has.
   * @throws CenterError `not-found` (rejects).
   */
  async read(principal: Principal, id: NamespaceId, seenCurrent?: Int64): Promise<NamespaceState> {
    const stored = await this.viewable(principal, id);
    const { declared, current } = stored;
    const secrets = await this.declaredSecrets.of(id);
    if (!principal.may('viewer', id)) return withSecretPaths(publicState(stored), secrets);
    const shown = await this.shown(stored);
    const state = {
      ...id,
      format: shown?.format ?? formatOf(stored),
      isPublic: declared?.public ?? false,
      current: current === undefined ? null : await this.currentDocument(id, current, seenCurrent),
      draft: shown,
    };
    return withSecretPaths(state, secrets);
  }

  private async currentDocument(
    id: NamespaceId,
    current: InForceDocument,
    seen?: Int64,
  ): Promise<CurrentDocument> {
    return current.revision.toString() === seen
      ? { ...shownCurrent(current, new Map()), content: '', isAbridged: true }
      : shownCurrent(current, await this.digests.lastChanges(id, current.row.release));
  }

  /** The current release or the draft, with the values that it inherits. @throws CenterError `not-found` (rejects). */
  async effective(principal: Principal, id: NamespaceId, ofDraft = false): Promise<EffectiveConfig> {
    const stored = await this.viewable(principal, id);
    const draft = ofDraft ? await effectiveDraft(this.client, stored) : undefined;
    const document = draft ?? inForceText(stored);
    const bases = await viewableBases(this.client, principal, id.env, document.extends);
    const hiddenBases = document.extends.filter((base) => !bases.includes(base));
    const merged = await mergeBases(this.client, id.env, document, bases);
    const changes =
      draft && problemOf(draft) === undefined
        ? await this.changes.preview(principal, id.env, [{ ...draft, id }])
        : {};
    return withInheritedSecrets(this.declaredSecrets, id.env, { ...merged, hiddenBases, ...changes });
  }

  /** Other teams get a public namespace without its draft and the names of its private bases. */
  private async viewable(principal: Principal, id: NamespaceId): Promise<StoredNamespace> {
    if (!canViewReleased(principal, id, true)) principal.check('viewer', [id]);
    const stored = await readNamespace(this.client, id).catch((error: unknown) => {
      // Only those who can view a namespace learn that it was deleted.
      if (isDeletedError(error)) principal.check('viewer', [id]);
      throw error;
    });
    const { declared, current, draft } = stored;
    if (!canViewReleased(principal, id, declared?.public === true)) principal.check('viewer', [id]);
    if (declared === undefined && current === undefined && draft === undefined)
      throw noNamespace(principal, id);
    if (principal.may('viewer', id)) return stored;
    const bases = await viewableBases(this.client, principal, id.env, current?.row.extends ?? []);
    const released = current && { ...current, row: { ...current.row, extends: bases } };
    return { id, declared, current: released, draft: undefined };
  }

  /**
   * @throws CenterError `conflict` (rejects) when another user has saved since then; ConfigModelError for
   * invalid names.
   */
  async save(principal: Principal, id: NamespaceId, save: SaveDraft): Promise<DraftDocument> {
    principal.check('editor', [id]);
    checkSize(save.content);
    const stored = await this.writable(principal, id);
    checkBaseCount(save.extends, stored.current?.row.extends);
    if ((stored.draft?.revision ?? 0n).toString() !== save.seen) throw draftMoved(id);
    const before = (await effectiveDraft(this.client, stored)) ?? inForceText(stored);
    const { format = before.format, secretsFrom: env, cleartext, cleartextPaths, autoEncrypt } = save;
    checkLimits(format, save.content);
    const copied =
      env === undefined
        ? save.content
        : await this.secrets.copied(principal, { ...id, env }, stored, { format, content: save.content });
    const below = save.extends?.map(parseRef) ?? before.extends;
    if (save.extends !== undefined) await checkShared(this.client.kv, id, below, stored.current?.row.extends);
    await checkNotDeleted(
      this.client,
      below.filter((base) => !includesRef(before.extends, base)),
    );
    const inherited = await keepInheritedSecrets(this.client, principal, stored, before, {
      ...save,
      format,
      content: copied,
      bases: below,
    });
    const next = { format, content: inherited.content };
    const { content, encrypted } = await this.draftSecrets.protect({
      stored,
      before,
      next,
      bases: below,
      cleartext,
      cleartextPaths,
      autoEncrypt,
      encrypt: inherited.encrypt,
      isPromotion: save.keepSecrets === 'promotion',
    });
    const base = baseAfterSave(stored, before, next, save);
    const written = await this.write(stored, { format, content, extends: below, ...base }, principal.actor);
    const kept = inherited.kept.length === 0 ? {} : { keptSecrets: inherited.kept };
    if (written !== undefined) return { ...withEncryptedPaths(written, encrypted), ...kept };
    await checkNotDeleted(this.client, [id]);
    throw draftMoved(id);
  }

  /** What saving this text would do with its secrets. The namespace and its environment need not exist yet. */
  async previewSecrets(
    principal: Principal,
    id: NamespaceId,
    preview: PreviewSecrets,
  ): Promise<SecretsPreview> {
    principal.check('viewer', [id]);
    checkSize(preview.content);
    const stored = await readNamespace(this.client, id);
    checkBaseCount(preview.extends, stored.current?.row.extends);
    const before = (await effectiveDraft(this.client, stored)) ?? inForceText(stored);
    const { content, format = before.format, extends: named, ...choices } = preview;
    checkLimits(format, content);
    const viewable = await viewableBases(
      this.client,
      principal,
      id.env,
      named?.map(parseRef) ?? before.extends,
    );
    // The draft of the app's own base has an effect too, and only its viewers may learn of it.
    const bases = viewable.filter(
      (base) => base.app !== id.app || principal.may('viewer', { ...base, env: id.env }),
    );
    return this.draftSecrets.preview({ ...choices, stored, before, next: { format, content }, bases });
  }

  /**
   * Sets and removes single values in the current draft. @throws ConfigModelError `invalid-document`
   * (rejects).
   */
  async edit(principal: Principal, id: NamespaceId, edit: EditDraft): Promise<DraftDocument> {
    principal.check('editor', [id]);
    const edits = editsOf(edit);
    // Keeping cleartext where the release has a secret encrypts it, as setting it would.
    const setPaths = [...edits.keys(), ...(edit.keepDraft ?? [])];
    const { cleartext, cleartextPaths, encrypt, autoEncrypt } = edit;
    const request = { setPaths, cleartext, cleartextPaths, encrypt, autoEncrypt };
    let encrypted: readonly string[] = [];
    const change: TextChange = async (before, stored) => {
      const { keepDraft, takeRelease } = checkedChoices(edit, stored, before.conflicts ?? []);
      // A restored alias resolves other conflicts too, which must not include those that the edit keeps.
      const conflicts = (before.conflicts ?? []).filter(({ path }) => !keepDraft.includes(path));
      const resolved = withReleasedValues({ ...before, conflicts }, stored, takeRelease);
      const values = await withVariableText(id.namespace, edits, () =>
        this.withInherited(principal, id, resolved),
      );
      const next = { ...resolved, content: withEdits(resolved, conflicts, stored, values) };
      const text = await this.draftSecrets.protect({
        ...request,
        stored,
        before,
        next,
        bases: next.extends,
      });
      encrypted = text.encrypted;
      const edited = { ...next, content: text.content };
      if (edit.seenValues !== undefined) checkSeenValues(edits.keys(), edit.seenValues, before, edited);
      return edited;
    };
    const chosenPaths = new Set([...setPaths, ...(edit.takeRelease ?? [])]);
    const draft = await this.rewrite(principal, id, change, { chosenPaths });
    return withEncryptedPaths(draft, encrypted);
  }

  /** An edit must remain possible while a base cannot be merged, so this then returns the document alone. */
  private async withInherited(
    principal: Principal,
    { env }: NamespaceId,
    document: DocumentText & Pick<DraftRow, 'extends'>,
  ): Promise<DocumentText> {
    if (document.extends.length === 0) return document;
    const bases = await viewableBases(this.client, principal, env, document.extends);
    return mergeBases(this.client, env, document, bases).catch((error: unknown) => {
      if (error instanceof ConfigModelError) return document;
      throw error;
    });
  }

  /**
   * Replaces the draft's text. `change` runs again if another write comes first. Conflicts with a newer release
   * remain outside `chosenPaths`, because an unrelated edit must not decide to undo a hotfix.
   */
  async rewrite(
    principal: Principal,
    id: NamespaceId,
    change: TextChange,
    intent: Intent = {},
  ): Promise<DraftDocument> {
    principal.check('editor', [id]);
    const attempt = (): Promise<DraftDocument | undefined> => this.applyEdits(id, change, intent, principal);
    return this.editQueue.run(draftKey(id), () => this.writer.retry(`the draft of ${refText(id)}`, attempt));
  }

  private async applyEdits(
    id: NamespaceId,
    change: TextChange,
    intent: Intent,
    principal: Principal,
  ): Promise<DraftDocument | undefined> {
    const stored = await this.writable(principal, id);
    const draft = await effectiveDraft(this.client, stored);
    const before = draft ?? inForceText(stored);
    const next = await editedVersion(before, stored, change);
    const base = baseAfterEdit(stored, before, next, intent.chosenPaths);
    return this.write(stored, { ...next, ...base, ...intent }, principal.actor);
  }

  /** @param seen the revision of the draft that the user has read. */
  async discard(principal: Principal, id: NamespaceId, seen: Int64): Promise<void> {
    principal.check('editor', [id]);
    const { env, app, namespace } = id;
    const audit = audited(principal.actor, { action: 'draft-discarded', env, app, namespace });
    const revision = await this.writer.commit(
      [
        compare.modRevision(draftKey(id)).equals(BigInt(seen)),
        compare.exists(draftKey(id)),
        ...notDeleted(id),
      ],
      [op.delete(draftKey(id)), audit],
    );
    if (revision !== undefined) return;
    await checkNotDeleted(this.client, [id]);
    throw draftMoved(id);
  }

  private async writable(principal: Principal, id: NamespaceId): Promise<StoredNamespace> {
    const stored = await readNamespace(this.client, id);
    if (stored.current === undefined && stored.draft === undefined) {
      await this.catalogue.require({ kind: 'env', env: id.env }, principal);
      if (stored.declared === undefined) throw noNamespace(principal, id);
    }
    return stored;
  }

  /** Returns undefined when another user has saved or released since `stored` was read. */
  private async write(
    stored: StoredNamespace,
    next: NextDraft,
    by: Actor,
  ): Promise<DraftDocument | undefined> {
    const { id, current, draft } = stored;
    checkSize(next.content);
    const savedAt = this.clock.wall();
    const inForce = current && { format: current.row.format, content: current.content };
    const note = { by, at: savedAt };
    const noted: DraftRow = {
      format: next.format,
      extends: next.extends,
      content: next.content,
      basedOn: next.basedOn ?? current?.row.release ?? 0n,
      unresolved: next.unresolved,
      changes: notesAfter(
        inForce,
        draft?.row,
        next,
        next.isRotation === true ? { ...note, isRotation: true } : note,
      ),
      savedAt,
      savedBy: by,
      earlierEditors: editorsOf(draft?.row).filter((name) => name !== by.name),
      aborted: abortedAfter(currentVersion(stored), draft?.row, next, next.chosenPaths ?? new Set()),
    };
    const key = draftKey(id);
    const { row, value } = fittedRow(key, noted, note);
    const keysUnchanged = await this.secrets.checkDraft(stored, next);
    const revision = await this.writer.commit(
      [
        compare.modRevision(key).equals(draft?.revision ?? 0n),
        compare.modRevision(currentKey(id)).equals(current?.revision ?? 0n),
        ...notDeleted(id),
        ...keysUnchanged,
      ],
      [op.put(key, value)],
    );
    if (revision === undefined) return undefined;
    const shown = await this.shown({ ...stored, draft: { row, revision } });
    return shown === null ? undefined : maskedDraft(shown, await this.declaredSecrets.of(id));
  }

  private async shown(stored: StoredNamespace): Promise<DraftDocument | null> {
    const draft = await effectiveDraft(this.client, stored);
    return draft === undefined || stored.draft === undefined
      ? null
      : shownDraft(stored, stored.draft.row, draft);
  }
}

/** @throws ConfigModelError, or CenterError when the draft was already invalid. */
async function editedVersion(
  before: NextDraft,
  stored: StoredNamespace,
  change: TextChange,
): Promise<DocumentVersion> {
  try {
    const changed = await change(before, stored);
    return typeof changed === 'string'
      ? { format: before.format, content: changed, extends: before.extends }
      : changed;
  } catch (error) {
    const problem = problemOf(before);
    if (problem === undefined || !(error instanceof ConfigModelError)) throw error;
    const message = `the draft is invalid (${problem}); nothing was changed; correct its text first`;
    throw new CenterError({ code: 'invalid', message }, { cause: error });
  }
}

function inForceText(stored: StoredNamespace): NextDraft {
  return {
    // A draft can have another format than the release.
    format: stored.current?.row.format ?? formatOf(stored),
    content: stored.current?.content ?? '',
    extends: stored.current?.row.extends ?? [],
  };
}

/** Notes per path can be several times larger than the document. One note for the whole draft replaces them then. */
export function fittedRow(key: string, noted: DraftRow, note: ChangeNote): { row: DraftRow; value: string } {
  for (const row of [noted, { ...noted, changes: new Map([[wholeDocument, note]]) }]) {
    const value = encodeDraft(row);
    if (bytesOf([{ key, value }]) <= draftBytesMax) return { row, value };
  }
  const message = `with its control characters escaped, the document exceeds the limit of ${draftBytesMax} stored bytes; nothing was saved; split it into several namespaces`;
  throw new CenterError({ code: 'invalid', message, field: 'content' });
}

function noNamespace(principal: Principal, { env, app, namespace }: NamespaceId): CenterError {
  const mayCreate = principal.may('admin', { env: '*', app, namespace: '*' });
  const message = `there is no namespace '${app}/${namespace}' in '${env}'; ${mayCreate ? 'create it first' : 'check the name'}`;
  return new CenterError({ code: 'not-found', message, field: 'namespace' });
}

function draftMoved({ app, namespace }: NamespaceId): CenterError {
  const message = `the draft of ${app}/${namespace} changed after you loaded it; nothing was saved; reload it`;
  return new CenterError({ code: 'conflict', message });
}
