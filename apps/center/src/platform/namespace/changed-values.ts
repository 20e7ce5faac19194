import { type ChangedValue, type LeafChange, shownChange } from '@conclave/center-api';
import {
  type ChangeNotes,
  type ConfigValue,
  differenceOf,
  type DocumentText,
  type FoundSecret,
  plainPath,
  valuesOf,
} from '@conclave/config-model';

/**
 * The differences between two documents, for display. The values of secrets are left out. A text that cannot
 * be parsed counts as empty.
 */
export function changedValues(
  before: DocumentText | undefined,
  after: DocumentText,
  notes: ChangeNotes = new Map(),
): readonly ChangedValue[] {
  const from = (before && valuesOf(before)) ?? new Map<string, ConfigValue>();
  const to = valuesOf(after) ?? new Map<string, ConfigValue>();
  return differenceOf(from, to).map((change) => {
    const note = notes.get(change.path);
    return { ...shownChange(change), ...(note === undefined ? {} : { by: note.by, at: note.at }) };
  });
}

/** Like {@link changedValues} for a draft and the release that it is merged with. Its notes show key rotations. */
export function draftedValues(
  current: DocumentText | undefined,
  draft: DocumentText,
  notes: ChangeNotes = new Map(),
): readonly ChangedValue[] {
  const rotated = <Leaf extends LeafChange>(leaf: Leaf): Leaf =>
    leaf.secretChange === 'changed' ? { ...leaf, secretChange: 'reencrypted' } : leaf;
  return changedValues(current, draft, notes).map((change) => {
    if (notes.get(change.path)?.isRotation !== true) return change;
    return change.items === undefined ? rotated(change) : { ...change, items: change.items.map(rotated) };
  });
}

/** Removes the values of stored changes at paths that have become secret. Undefined when there are no such values. */
export function withoutCleartext<Change extends { readonly path: string }>(
  changes: readonly Change[],
  secrets: readonly FoundSecret[],
): readonly Change[] | undefined {
  const paths = new Set(secrets.map(({ path }) => plainPath(path)));
  const isSecret = (path: string): boolean =>
    paths.has(path) || [...paths].some((secret) => path.startsWith(`${secret}.`));
  const isExposed = (change: Change): boolean =>
    isSecret(plainPath(change.path)) && ('before' in change || 'after' in change);
  if (!changes.some(isExposed)) return undefined;
  return changes.map((change) =>
    isExposed(change) ? { ...change, before: undefined, after: undefined, isSecret: true } : change,
  );
}
