import { type ChangedValue } from '@conclave/center-api';
import {
  type ChangeNotes,
  type ConfigValue,
  differenceOf,
  type DocumentText,
  sealedTextsIn,
  type ValueChange,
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
  return differenceOf(from, to).map((change) => shownChange(change, notes));
}

export function shownChange(
  { path, before, after }: ValueChange,
  notes: ChangeNotes = new Map(),
): ChangedValue {
  const note = notes.get(path);
  const by = note === undefined ? {} : { by: note.by, at: note.at };
  if (isSecret(before) || isSecret(after)) return { path, isSecret: true, ...by };
  return {
    path,
    ...(before === undefined ? {} : { before }),
    ...(after === undefined ? {} : { after }),
    ...by,
  };
}

function isSecret(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}
