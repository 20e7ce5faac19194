import { type Found } from '@conclave/center-api';
import {
  type ConfigValue,
  type DraftRow,
  mapSealed,
  type NamespaceId,
  secretMask,
  valuesOf,
} from '@conclave/config-model';
import { searchableText } from '../index/indexed-rows.js';
import { type ValueMatcher, type ValueText } from './value-matcher.js';

export interface SearchedDraft {
  readonly id: NamespaceId;
  readonly row: DraftRow;
}

/** A row stays the same object until its draft is saved, so each version is parsed once. */
const valuesByRow = new WeakMap<DraftRow, readonly ValueText[]>();

/** Searches the values that drafts add or change. Drafts are not indexed, because they change while a user types. */
export async function* draftValues(
  drafts: readonly SearchedDraft[],
  matcher: ValueMatcher,
): AsyncGenerator<Found> {
  for (const draft of drafts) {
    for (const value of valuesByRow.getOrInsertComputed(draft.row, () => changedValues(draft))) {
      const found = matcher.hasWords(value) ? await matcher.found(value) : undefined;
      if (found !== undefined) yield { ...found, isDraft: true };
    }
  }
}

/** A draft with a syntax error has no values, because nothing shows which parts of its text are secret. */
function changedValues({ id, row }: SearchedDraft): readonly ValueText[] {
  return [...(valuesOf(row) ?? [])]
    .filter(([path]) => row.changes.has(path))
    .map(([path, value]) => ({ ...id, path, text: textOf(value) }));
}

function textOf(value: ConfigValue): string {
  return searchableText(Array.isArray(value) ? mapSealed(value, () => secretMask) : value);
}
