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
import { LRUCache } from 'lru-cache';

type Parsed = DocumentText & { readonly values: ReturnType<typeof valuesOf> };

/** Parsing is most of a comparison's cost, and one page compares a draft, the current release and two others. */
const recent = new LRUCache<string, Parsed>({ max: 4 });

export function recentValuesOf({ format, content }: DocumentText): Parsed['values'] {
  const known = recent.get(content);
  if (known?.format === format) return known.values;
  const values = valuesOf({ format, content });
  recent.set(content, { format, content, values });
  return values;
}

/**
 * The differences between two documents, for display. The values of secrets are left out. A text that cannot
 * be parsed counts as empty.
 */
export function changedValues(
  before: DocumentText | undefined,
  after: DocumentText,
  notes: ChangeNotes = new Map(),
): readonly ChangedValue[] {
  const from = (before && recentValuesOf(before)) ?? new Map<string, ConfigValue>();
  const to = recentValuesOf(after) ?? new Map<string, ConfigValue>();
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
