import { type DraftDocument, type NamespaceState } from '@conclave/center-api';
import {
  beginningsOf,
  type ConfigValue,
  type DocumentFormat,
  isSameOrAbsent,
  plainPath,
  valuesOf,
} from '@conclave/config-model';

export interface OverwrittenEdit {
  readonly path: string;
  /** As in the draft, so a secret is encrypted. Undefined for a removal. */
  readonly value: ConfigValue | undefined;
  /** The other user who set the present value. Undefined if that is unknown, or was this user elsewhere. */
  readonly author: string | undefined;
}

interface OwnEdit extends Omit<OverwrittenEdit, 'author'> {
  /** The last revision of the draft that had the value, with that draft's base and format. */
  readonly revision: bigint;
  readonly basedOn: bigint;
  readonly format: DocumentFormat;
  /** The time of the edit, which a key rotation keeps. */
  readonly at: number | undefined;
  /** True if this tab has saved it. Only then does an edit under the same name overwrite it. */
  readonly isFromThisTab: boolean;
  readonly overwrite?: Pick<OverwrittenEdit, 'author'>;
}

/** A user's unreleased edits in one draft, kept to notice when another save overwrites them. */
export class OwnEdits {
  overwritten: readonly OverwrittenEdit[] = [];
  private readonly edits = new Map<string, OwnEdit>();

  /** Records a write of this tab. @param paths the paths that it has changed; undefined for all. */
  wrote(draft: DraftDocument, paths: Iterable<string> | undefined): void {
    if (valuesOf(draft) === undefined) return;
    const named = paths && new Set([...paths].map(plainPath));
    const isWritten = (path: string): boolean =>
      named === undefined ||
      [plainPath(path), ...beginningsOf(plainPath(path))].some((each) => named.has(each));
    for (const path of this.edits.keys()) if (isWritten(path)) this.edits.delete(path);
    for (const edit of editsBy(draft.savedBy.name, draft))
      if (isWritten(edit.path)) this.edits.set(edit.path, { ...edit, isFromThisTab: true });
    this.publish();
  }

  observe(state: NamespaceState, user: string): void {
    if (this.edits.size > 0) this.compare(state, user);
    for (const edit of state.draft === null ? [] : editsBy(user, state.draft)) {
      const known = this.edits.get(edit.path);
      if (known === undefined || (known.overwrite === undefined && known.revision < edit.revision))
        this.edits.set(edit.path, { ...edit, isFromThisTab: known?.isFromThisTab ?? false });
    }
    this.publish();
  }

  forget(path: string): void {
    this.edits.delete(path);
    this.publish();
  }

  private compare({ draft, current, format }: NamespaceState, user: string): void {
    const released = (current && valuesOf(current)) ?? new Map<string, ConfigValue>();
    const values = draft === null ? released : valuesOf(draft);
    if (values === undefined) return;
    const notes = new Map(draft?.changes.map((change) => [change.path, change]));
    for (const edit of this.edits.values()) {
      const { path, value, revision } = edit;
      if (draft !== null && BigInt(draft.revision) <= revision) continue;
      const isReleasedSince = current !== null && BigInt(current.revision) > revision;
      const note = notes.get(path) ?? (isReleasedSince ? current.lastChanges[path] : undefined);
      const author = note?.by?.name;
      if (isSameOrAbsent(value, values.get(path)) && !isSameOrAbsent(value, released.get(path))) {
        this.edits.set(path, { ...edit, overwrite: undefined });
        continue;
      }
      const isKept =
        isSameOrAbsent(value, released.get(path)) ||
        format !== edit.format ||
        (author === user && note?.at === edit.at);
      // After several releases, one of them may have had the value. A discarded draft has no last writer.
      const isUnknown = isReleasedSince && BigInt(current.release) > edit.basedOn + 1n;
      const writer = isUnknown ? undefined : (author ?? draft?.savedBy.name);
      const isOverwritten =
        writer === user ? edit.isFromThisTab : writer !== undefined || edit.overwrite !== undefined;
      if (isKept || !isOverwritten) this.edits.delete(path);
      else this.edits.set(path, { ...edit, overwrite: { author: author === user ? undefined : author } });
    }
  }

  private publish(): void {
    this.overwritten = [...this.edits.values()].flatMap(({ path, value, overwrite }) =>
      overwrite === undefined ? [] : [{ path, value, author: overwrite.author }],
    );
  }
}

function editsBy(user: string, draft: DraftDocument): readonly Omit<OwnEdit, 'isFromThisTab'>[] {
  const own = draft.changes.filter(({ by }) => by?.name === user);
  const values = own.length === 0 ? undefined : valuesOf(draft);
  const version = { revision: BigInt(draft.revision), basedOn: BigInt(draft.basedOn), format: draft.format };
  return own.map(({ path, at }) => ({ path, value: values?.get(path), at, ...version }));
}
