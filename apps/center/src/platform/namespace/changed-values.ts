import { type ChangedValue, shownChange } from '@conclave/center-api';
import {
  type ChangeNotes,
  type ConfigValue,
  differenceOf,
  type DocumentText,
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
