import { type ConfigValue, parseRef, refText, valuesOf } from '@conclave/config-model';
import {
  type ChangedSetting,
  type DraftDocument,
  type EditDraft,
  type NamespaceState,
  type SaveDraft,
} from './namespace.js';

export { type ChangedSetting };

type Documents = Pick<NamespaceState, 'current' | 'draft'>;

export function changedSettings({ current, draft }: Documents): readonly ChangedSetting[] {
  return draft === null ? [] : settingsBetween(current, draft);
}

type Settings = Pick<DraftDocument, 'format' | 'extends'>;

/** The settings that differ between two documents. A missing document has the format of the other one. */
export function settingsBetween(from: Settings | null, to: Settings | null): readonly ChangedSetting[] {
  const formatOf = (own: Settings | null): string => (own ?? from ?? to)?.format ?? '';
  const settings: readonly ChangedSetting[] = [
    { setting: 'format', before: formatOf(from), after: formatOf(to) },
    { setting: 'extends', before: listOf(from?.extends), after: listOf(to?.extends) },
  ];
  return settings.filter(({ before, after }) => before !== after);
}

function listOf(refs: readonly string[] = []): string {
  return refs.map((ref) => refText(parseRef(ref))).join(', ');
}

/**
 * The number of changes that a release of the draft would make; 0 when the draft equals the document in
 * force. Changed comments and order count as one change.
 */
export function changeCount({ current, draft }: Documents): number {
  if (draft === null) return 0;
  const count = draft.changes.length + changedSettings({ current, draft }).length;
  return count === 0 && draft.content !== (current?.content ?? '') ? 1 : count;
}

/**
 * The fields for saving a whole text, so that the conflicts that its author has not decided remain. Naming only the
 * current release would resolve them all in favor of the draft, and a draft that cannot be parsed does not have that release merged in.
 */
export function baseForSave({ draft, current }: Documents): Pick<SaveDraft, 'basedOn' | 'seenRelease'> {
  const release = current?.release ?? '0';
  if (draft?.problem !== undefined && valuesOf(draft) === undefined) return { basedOn: draft.basedOn };
  return draft?.conflicts === undefined
    ? { basedOn: release }
    : { basedOn: draft.basedOn, seenRelease: release };
}

/** An edit in the form that `editDocument` takes. A path that is both removed and set is set. */
export function editsOf({ set, remove }: EditDraft): ReadonlyMap<string, ConfigValue | undefined> {
  const removals = (remove ?? []).map((path) => [path, undefined] as const);
  return new Map<string, ConfigValue | undefined>([...removals, ...Object.entries(set ?? {})]);
}
